using System.CommandLine;
using System.Globalization;
using Actors.Replication.Operations;
using Actors.Storage;

namespace Actors.Node.Commands;

/// <summary><c>actors backup FILE</c>: writes the state of a group at one index to a file.</summary>
internal static class BackupCommand
{
    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("FILE") { Description = "The file to write; it must not exist yet" };
        return ClientCommand.Create(terminal, "backup", "Writes the state of a group at one index to a file, while the group continues to work", [file], async context =>
        {
            var path = context.Parsed.GetValue(file)!;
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
                var info = await FetchAsync(context, unfinished);
                File.Move(unfinished, path);
                Durable.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
                await terminal.Error.WriteLineAsync(string.Create(
                    CultureInfo.InvariantCulture, $"{path}: group '{info.Group}' of cluster '{info.Cluster}' at index {info.Index}, {info.Keys} keys, {info.Bytes} bytes"));
                return ExitCode.Ok;
            }
            catch (UnauthorizedAccessException e)
            {
                throw new CommandException(ExitCode.Usage, $"{path}: {e.Message}");
            }
            catch (Exception e) when (e is IOException or HttpRequestException or InvalidDataException)
            {
                throw new CommandException(ExitCode.Unavailable, $"the backup was not written: {e.Message}");
            }
            finally
            {
                File.Delete(unfinished);
            }
        });
    }

    private static async Task<BackupInfo> FetchAsync(ClientContext context, string path)
    {
        await using var file = new FileStream(path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, 1 << 16, useAsync: true);
        using var answer = await context.Client.OpenAsync($"/v1/groups/{context.Group}/backup", target => new HttpRequestMessage(HttpMethod.Get, target));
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
