using Actors.Backups;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Membership;
using Actors.Node.Commands;
using Actors.Node.Platform;

namespace Actors.Node.Backups;

/// <summary><c>actors restore --keyspace NAME FILE...</c>: joins the files in a temporary folder, and lends that to the node.</summary>
internal static class ShardRestore
{
    public static async Task<BackupEntry> RunAsync(ClientContext context, NewRun order, string[] files)
    {
        if (!Name.IsValid(order.Name!))
            throw new CommandException(ExitCode.Usage, $"--keyspace '{order.Name}' is no name: use a-z, 0-9, '-', '_' and '.'");
        var folder = Directory.CreateTempSubdirectory("actors-restore-").FullName;
        using var signals = Signals.BeforeEnd(() => Remove(folder, context.Terminal));
        try
        {
            using var local = new LocalTarget(new FolderTarget(folder));
            var progress = new LatestProgress();
            var import = new ShardFiles(Open, progress, CancellationToken.None).ImportAsync(files, local.Repository);
            var manifest = await ProgressView.ShowAsync(context.Terminal, import, progress);
            var (saved, wanted) = (manifest.Selection.Name, order.As ?? order.Name);
            order = order with { Backup = manifest.Id, Name = saved, As = wanted == saved ? null : wanted };
            var restored = await RemoteRun.RunAsync(context, order, local);
            if (files.Length > 1)
                await context.Terminal.Error.WriteLineAsync("warning: each file shows its shard at another moment");
            return Answer.Read(restored.Single);
        }
        catch (InvalidDataException e)
        {
            throw new CommandException(ExitCode.Usage, e.Message);
        }
        finally
        {
            Remove(folder, context.Terminal);
        }
    }

    private static Stream Open(string path)
    {
        var file = UserPath.Open(path);
        if (file.CanSeek)
            return RestoreCommand.Unpacked(file);
        file.Dispose();
        throw new CommandException(ExitCode.Usage, $"{path} is a pipe, but it must be read twice: name a file");
    }

    private static void Remove(string folder, Terminal terminal)
    {
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (IOException)
        {
            if (Directory.Exists(folder))
                terminal.Error.WriteLine($"warning: {folder} still has a copy of the data: delete it");
        }
    }
}
