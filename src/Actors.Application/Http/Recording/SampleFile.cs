using Microsoft.Win32.SafeHandles;

namespace Actors.Hosting.Http.Recording;

/// <summary>
/// The samples of the last 15 minutes in a file of 238 kB. They survive a crash of the process. A second always has the same place in the
/// file, so each sample replaces the one of 15 minutes before.
/// </summary>
/// <remarks>The file is never synced: after a crash of the machine the samples may be gone, and nothing else depends on them. Another process may read it at any time.</remarks>
internal sealed class SampleFile(string path) : IDisposable
{
    /// <summary>How many seconds are kept.</summary>
    public const int Seconds = 15 * 60;

    private readonly SafeFileHandle? _file = Open(path);

    /// <summary>Where the recording of a node with this data folder is.</summary>
    public static string PathIn(string dataDirectory) => Path.Combine(dataDirectory, "recording");

    /// <summary>Adds a sample. On a full or broken disk it is left out.</summary>
    public void Add(Sample sample)
    {
        Span<byte> bytes = stackalloc byte[Sample.Bytes];
        sample.WriteTo(bytes);
        try
        {
            if (_file is not null)
                RandomAccess.Write(_file, bytes, sample.Second % Seconds * Sample.Bytes);
        }
        catch (IOException)
        {
            // The recording has a gap.
        }
    }

    /// <summary>
    /// The samples after the second <paramref name="after"/> that are not older than 15 minutes at <paramref name="now"/>, in order. Empty
    /// when there is no file.
    /// </summary>
    public static IReadOnlyList<Sample> Read(string path, long after, long now)
    {
        after = Math.Max(after, now - Seconds);
        try
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            var samples = new List<Sample>();
            // A watcher asks for the last few seconds most of the time.
            var bytes = new byte[Sample.Bytes];
            for (var second = after + 1; second <= now; second++)
            {
                if (RandomAccess.Read(file, bytes, second % Seconds * Sample.Bytes) == bytes.Length && Sample.Read(bytes) is var sample && sample.Second == second)
                    samples.Add(sample);
            }

            return samples;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    public void Dispose() => _file?.Dispose();

    private static SafeFileHandle? Open(string path)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            return File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
