using System.CommandLine;
using System.Globalization;
using Actors.Node.Backups;
using Actors.Replication.Operations;
using Actors.Storage;

namespace Actors.Node.Commands;

/// <summary><c>actors backup</c>: saves a cluster or a part of it in a target, or one group in a file.</summary>
internal static class BackupCommand
{
    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "Writes one group to this new file, instead of a target",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var skip = new Option<bool>("--skip-unavailable") { Description = "Leaves out the groups and shards that are down" };
        var keep = new Option<string?>("--keep")
        {
            Description = "With --all: then removes this cluster's backups that are older, such as 14d",
            HelpName = "DURATION",
        };
        var rate = NumberOption.Create<long>(
            "--bytes-per-second", "How fast to read; 0 for no limit [default: actors.backup.bytes-per-second]", null, 0, long.MaxValue);
        var options = new RunOptions("backup", "--to", skip, keep, rate);
        var description = "Saves the cluster, or a part of it, as it is at one moment, while it serves. Prints the id of the backup";
        return ClientCommand.Create(terminal, "backup", description, [file, .. options.All], async context =>
        {
            var parsed = context.Parsed;
            if (parsed.GetValue(file) is { } path)
            {
                options.RefuseWith(path, parsed);
                return await WriteFileAsync(context, path);
            }

            var made = await options.RunAsync(context, options.OrderOf(parsed) with
            {
                SkipUnavailable = parsed.GetValue(skip),
                BytesPerSecond = parsed.GetValue(rate),
                KeepSeconds = parsed.GetValue(keep) is { } duration ? SecondsToKeep(duration) : null,
            });
            await terminal.Error.WriteLineAsync($"saved {BackupLines.Content(made)}; uploaded {Sizes.Size(made.UploadedBytes)}");
            return terminal.Print(made.Id);
        });
    }

    private static double SecondsToKeep(string text) =>
        text is [.. var number, var unit] && double.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out var count)
            && count * unit switch { 's' => 1, 'm' => 60, 'h' => 3600, 'd' => 86_400, _ => 0 } is > 0 and <= uint.MaxValue and var seconds
            ? seconds
            : throw new CommandException(ExitCode.Usage, $"--keep '{text}' is not a duration: write a number above 0 and s, m, h or d");

    /// <summary>Writes a backup file durably. It has the state of <paramref name="node"/>, or else of the node that answers.</summary>
    public static async Task<int> WriteFileAsync(ClientContext context, string path, string? node = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        if (Directory.Exists(path))
            throw new CommandException(ExitCode.Usage, $"{path} is a folder: name a file in it");
        if (File.Exists(path))
            throw new CommandException(ExitCode.Usage, $"{path} already exists; name a new file");
        if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } folder && !Directory.Exists(folder))
            throw new CommandException(ExitCode.Usage, $"{path}: the folder {folder} does not exist");
        var unfinished = path + ".part";
        try
        {
            var info = await FetchAsync(context, unfinished, node);
            File.Move(unfinished, path);
            Durable.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
            await context.Terminal.Error.WriteLineAsync(string.Create(
                CultureInfo.InvariantCulture, $"{path}: group '{info.Group}' of cluster '{info.Cluster}' at index {info.Index}, {info.Keys} keys, {info.Bytes} bytes"));
            return ExitCode.Ok;
        }
        catch (UnauthorizedAccessException e)
        {
            throw new CommandException(ExitCode.Usage, $"{path}: {e.Message}");
        }
        catch (HttpIOException e) when (e.HttpRequestError is HttpRequestError.ResponseEnded)
        {
            throw new CommandException(ExitCode.Unavailable, "the backup was not written: the node ended its answer early; see its log");
        }
        catch (Exception e) when (e is IOException or HttpRequestException or InvalidDataException)
        {
            throw new CommandException(ExitCode.Unavailable, $"the backup was not written: {e.Message}");
        }
        finally
        {
            File.Delete(unfinished);
        }
    }

    private static async Task<BackupInfo> FetchAsync(ClientContext context, string path, string? node)
    {
        var route = $"/v1/groups/{context.Group}/backup{(node is null ? "" : $"?node={node}")}";
        await using var file = new FileStream(path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, 1 << 16, useAsync: true);
        using var answer = await context.Client.OpenAsync(route, target => new HttpRequestMessage(HttpMethod.Get, target));
        if (!answer.IsSuccessStatusCode)
            throw (await Answer.OfAsync(answer)).ToException();
        var (body, buffer) = (await answer.Content.ReadAsStreamAsync(), new byte[1 << 16]);
        while (await context.Client.NextAsync(body.ReadAsync(buffer)) is > 0 and var length)
            await file.WriteAsync(buffer.AsMemory(0, length));
        Durable.Sync(file);
        file.Position = 0;
        return await BackupFile.CheckAsync(file, CancellationToken.None);      // checks the file, not the answer
    }
}
