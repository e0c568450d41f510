using System.CommandLine;
using System.IO.Compression;
using Actors.Backups;
using Actors.Node.Backups;

namespace Actors.Node.Commands;

/// <summary><c>actors restore</c>: loads a backup from a target or from files into empty groups and keyspaces.</summary>
internal static class RestoreCommand
{
    private const double DaySeconds = 86_400;

    public static Command Create(Terminal terminal)
    {
        var files = new Argument<string[]>("FILE")
        {
            Description = "The backup file of a group, or with --keyspace those of all shards; may be compressed with gzip",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var backup = new Option<string?>("--backup") { Description = "The backup to restore [default: the newest]", HelpName = "ID" };
        var time = new Option<string?>("--time")
        {
            Description = "Takes the last backup or increment at or before this time, such as 2027-01-31T14:06Z",
            HelpName = "TIME",
        };
        var cluster = new Option<string?>("--cluster") { Description = "The name or id of the cluster that was saved", HelpName = "NAME" };
        var name = new Option<string?>("--as")
        {
            Description = "Another name for the keyspace, group or journal. The copy runs the state machine of the original, with the "
                + "default limits. Read a journal's copy with 'actors journal --journal NAME'",
            HelpName = "NAME",
        };
        var replace = new Option<bool>("--replace")
        {
            Description = "Deletes all keys that the keyspace has now; needs --keyspace, and --backup or --time",
            Arity = ArgumentArity.Zero,
        };
        var skip = new Option<string[]>("--skip") { Description = "With --all: leaves a group or keyspace out", HelpName = "NAME" };
        var map = new Option<string[]>("--map") { Description = "With --all: renames a group or keyspace", HelpName = "OLD=NEW" };
        var undo = new Option<string[]>("--undo-erasure")
        {
            Description = "The persistence id of an entity that comes back although it was erased after the backup; '*' for all",
            HelpName = "ID",
        };
        var options = new RunOptions("restore", "--from", backup, time, cluster, name, replace, skip, map, undo);
        var description = "Loads a backup into groups and keyspaces without keys. They serve no requests until the restore is complete. "
            + "If it was interrupted, run it again. Without FILE, the default of --timeout is 15";
        return ClientCommand.Create(terminal, "restore", description, [files, .. options.All], async context =>
        {
            var parsed = context.Parsed;
            var (paths, isKeyspace) = (parsed.GetValue(files) ?? [], parsed.GetValue<string?>("--keyspace") is not null);
            if (paths.Length > 0)
                options.RefuseWith(paths[0], parsed, except: isKeyspace ? ["--keyspace", "--as"] : []);
            if (paths.Length > 0 && !isKeyspace)
            {
                return paths.Length == 1 ? await RestoreFileAsync(context, paths[0])
                    : throw new CommandException(ExitCode.Usage, $"'{paths[1]}' is one argument too many: several files need --keyspace");
            }

            var order = options.OrderOf(parsed) with { Backup = parsed.GetValue(backup), As = parsed.GetValue(name) };
            order = order with { Time = parsed.GetValue(time), Cluster = parsed.GetValue(cluster) };
            if (order.Time is not null && PointTime.Parse(order.Time) is null)
                throw new CommandException(ExitCode.Usage, $"--time {order.Time}: {PointTime.Advice}");
            if (parsed.GetValue(replace))
                order = order with { Replace = true };
            if (parsed.GetValue(skip) is [_, ..] skipped)
                order = order with { Skip = skipped };
            if (parsed.GetValue(undo) is [_, ..] undone)
                order = order with { UndoErasures = undone };
            if (parsed.GetValue(map) is [_, ..] pairs)
                order = order with { Map = MapOf(pairs) };
            var restored = await (paths.Length > 0 ? ShardRestore.RunAsync(context, order, paths) : options.RunAsync(context, order));
            var source = BackupSummary.SourceOf(restored.ClusterName, restored.ClusterId, restored.Time);
            await terminal.Error.WriteLineAsync($"restored {BackupLines.Content(restored)} from {restored.Id}, {source}");
            return ExitCode.Ok;
        }, timeoutSeconds: DaySeconds);
    }

    private static Dictionary<string, string> MapOf(string[] pairs)
    {
        var map = new Dictionary<string, string>();
        foreach (var pair in pairs)
        {
            if (pair.Split('=') is not [var old, var present] || map.ContainsKey(old))
                throw new CommandException(ExitCode.Usage, $"--map {pair}: write OLD=NEW, once for each old name");
            map[old] = present;
        }

        return map;
    }

    private static async Task<int> RestoreFileAsync(ClientContext context, string path)
    {
        var answer = await context.Client.RequireAsync(
            HttpMethod.Post, $"/v1/groups/{context.Group}/restore", () => new StreamContent(Unpacked(UserPath.Open(path)), 1 << 16));
        await context.Terminal.Error.WriteLineAsync($"restored {answer.Member("keys")} keys, {answer.Member("bytes")} bytes of group '{answer.Member("group")}' of cluster '{answer.Member("cluster")}' as of {answer.Member("time")}");
        return ExitCode.Ok;
    }

    /// <summary>The content of a backup that was compressed with gzip. Other files are returned unchanged.</summary>
    public static Stream Unpacked(FileStream file)
    {
        if (!file.CanSeek)
            return file;
        var isPacked = file.ReadByte() == 0x1F && file.ReadByte() == 0x8B;
        file.Position = 0;
        return isPacked ? new GZipStream(file, CompressionMode.Decompress) : file;
    }
}
