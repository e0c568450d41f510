using System.Text.Json;
using Actors.Hosting.Http.Platform;

namespace Actors.Hosting.Http;

/// <summary>What the built-in writer of <c>actors up</c> has done. <c>up</c> keeps it in a file beside its own, where the nodes read it.</summary>
/// <param name="Path">The group or keyspace that it writes to, as a path of the HTTP API.</param>
/// <param name="IsRunning">False after it was stopped, or had to stop.</param>
/// <param name="Acknowledged">The number of acknowledged writes.</param>
/// <param name="Lost">Acknowledged writes that were missing later.</param>
/// <param name="Repeated">Writes that took effect more than once.</param>
/// <param name="LongestWait">The longest time until a write was acknowledged, in milliseconds.</param>
/// <param name="Error">Why it had to stop. Empty otherwise.</param>
internal sealed record WriterProgress(string Path, bool IsRunning, long Acknowledged, long Lost, long Repeated, long LongestWait, string Error)
{
    /// <summary>The file that exists while the writer should run. It holds the path.</summary>
    public static string RequestFile(string runFile) => System.IO.Path.ChangeExtension(runFile, ".write");

    public static WriterProgress? Read(string runFile)
    {
        try
        {
            return JsonSerializer.Deserialize<WriterProgress>(SharedFile.Read(FileOf(runFile)));
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            return null;
        }
    }

    public void Write(string runFile) => Try(() => SharedFile.Replace(FileOf(runFile), JsonSerializer.Serialize(this)));

    public static void Delete(string runFile) => Try(() =>
    {
        SharedFile.Delete(RequestFile(runFile));
        SharedFile.Delete(FileOf(runFile));
    });

    private static string FileOf(string runFile) => System.IO.Path.ChangeExtension(runFile, ".writer");

    // With a full disk or without a home folder, the pages show no progress, and the cluster runs on.
    private static void Try(Action change)
    {
        try
        {
            change();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
        }
    }
}
