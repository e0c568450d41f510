using System.CommandLine;
using System.IO.Compression;

namespace Actors.Node.Commands;

/// <summary><c>actors restore FILE</c>: loads a backup into an empty group.</summary>
internal static class RestoreCommand
{
    private const double DaySeconds = 86_400;

    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("FILE") { Description = "A backup file, also from another cluster; may be compressed with gzip" };
        var description = "Loads a backup into a group without keys. The group serves no requests until the restore is complete. If it was interrupted, run it again";
        return ClientCommand.Create(terminal, "restore", description, [file], async context =>
        {
            var path = context.Parsed.GetValue(file)!;
            var answer = await context.Client.RequireAsync(HttpMethod.Post, $"/v1/groups/{context.Group}/restore", () => new StreamContent(Unpacked(UserPath.Open(path)), 1 << 16));
            await terminal.Error.WriteLineAsync($"restored {answer.Member("keys")} keys, {answer.Member("bytes")} bytes of group '{answer.Member("group")}' of cluster '{answer.Member("cluster")}' as of {answer.Member("time")}");
            return ExitCode.Ok;
        }, timeoutSeconds: DaySeconds);
    }

    /// <summary>The content of a backup that was compressed with gzip. Other files are returned unchanged.</summary>
    private static Stream Unpacked(FileStream file)
    {
        if (!file.CanSeek)
            return file;
        var isPacked = file.ReadByte() == 0x1F && file.ReadByte() == 0x8B;
        file.Position = 0;
        return isPacked ? new GZipStream(file, CompressionMode.Decompress) : file;
    }
}
