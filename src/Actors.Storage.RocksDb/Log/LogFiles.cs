using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace Actors.Storage;

/// <summary>The folder of a write-ahead log: a file for each segment, and the small text file <c>start</c>.</summary>
internal sealed class LogFiles(string folder) : ILogFiles
{
    private const string Ending = ".log";

    private string StartFile => Path.Combine(folder, "start");

    public LogStart? Start => File.Exists(StartFile) ? Parse(File.ReadAllText(StartFile)) : null;

    public long Bytes => Directory.EnumerateFiles(folder, "*" + Ending).Sum(path => new FileInfo(path).Length);

    public void SetStart(LogStart start)
    {
        Durable.CreateDirectory(folder);
        Durable.ReplaceFile(StartFile, Encode(start));
    }

    public static byte[] Encode(LogStart start) => ChecksummedText.Encode(FormattableString.Invariant($"first {start.First}\nfrom {start.From}\n"));

    public IReadOnlyList<ILogFile> Open() => [.. Directory.EnumerateFiles(folder, "*" + Ending).Select(path => new LogFile(path))];

    public ILogFile Create()
    {
        var number = 1;
        while (File.Exists(PathOf(number)))
            number++;
        Durable.WriteFile(PathOf(number), []);
        Durable.SyncDirectory(folder);
        return new LogFile(PathOf(number));
    }

    private string PathOf(int number) => Path.Combine(folder, number.ToString("d4", CultureInfo.InvariantCulture) + Ending);

    private LogStart Parse(string content)
    {
        if (ChecksummedText.Decode(content)?.Split(' ', '\n', ':') is not [_, var first, _, var segment, var offset, _])
            throw new InvalidDataException($"{StartFile} is damaged: its checksum does not match its text");
        return new LogStart(Number(first), new LogPlace(Number(segment), Number(offset)));

        static uint Number(string text) => uint.Parse(text, CultureInfo.InvariantCulture);
    }
}

/// <summary>A file that is written over again and again. Each write is durable when it returns, which takes less time than a write and a sync.</summary>
internal sealed class LogFile(string path) : ILogFile
{
    private const int SmallRecord = 64 << 10;

    private static readonly byte[] Zeros = new byte[1 << 20];

    private readonly SafeFileHandle _handle = Durable.OpenSynced(path);

    public string Name => path;

    public long Length { get; private set; } = new FileInfo(path).Length;

    public int PageBytes => Environment.SystemPageSize;

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        // A write that changes the length of a file must also wait for the file system's own log. So small records are written over zeros.
        if (bytes.Length <= SmallRecord && offset + bytes.Length > Length)
        {
            var zeros = Zeros.AsSpan(0, (int)Math.Clamp(Length, SmallRecord, Zeros.Length));
            RandomAccess.Write(_handle, zeros, Length);
            Length += zeros.Length;
        }

        RandomAccess.Write(_handle, bytes, offset);
        Length = Math.Max(Length, offset + bytes.Length);
    }

    public int Read(long offset, Span<byte> bytes)
    {
        var count = 0;
        for (int read; count < bytes.Length && (read = RandomAccess.Read(_handle, bytes[count..], offset + count)) > 0;)
            count += read;
        return count;
    }

    public void Dispose() => _handle.Dispose();
}
