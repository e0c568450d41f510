using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Actors.Hosting.Configuration;
using Actors.Hosting.Http;
using Actors.Storage;

namespace Actors.Node.Commands;

/// <summary><c>actors repair NODE</c>: brings a node that is out of service back as an empty node.</summary>
/// <remarks>The node gets the state from the others. Its data is set aside, never deleted.</remarks>
internal static class RepairCommand
{
    private static readonly TimeSpan ViewPatience = TimeSpan.FromSeconds(10);       // if the node was the primary and has just crashed, the others need this time to elect another one

    public static Command Create(Terminal terminal)
    {
        var node = new Argument<string?>("NODE") { Description = "The name of a node of 'actors up', such as n2", Arity = ArgumentArity.ZeroOrOne };
        var config = new Option<string?>("--config")
        {
            Description = "Instead of NODE: the HOCON file of a stopped node on this machine. If its data-directory is relative, run the "
                + "command in the folder where the node was started",
            HelpName = "FILE",
        };
        var data = new Option<string?>("--data")
        {
            Description = "Instead of NODE: the data folder of a stopped node on this machine",
            HelpName = "DIR",
        };
        var at = UpNodeCommand.AtOption();
        var command = new Command("repair", "Brings a node back that is out of service. "
            + "Sets its data aside, so that it joins as an empty node and gets the state from the others")
        { node, config, data, at };
        command.SetAction(async parsed =>
        {
            var (name, file, path) = (parsed.GetValue(node), parsed.GetValue(config), parsed.GetValue(data));
            if (((string?[])[name, file, path]).Count(given => given is not null) != 1)
            {
                throw new CommandException(
                    ExitCode.Usage, "give either the name of a node of 'actors up', or --config FILE or --data DIR of a stopped node");
            }

            if (name is null)
            {
                var folder = file is null ? DataFolderAt(path!) : NodeHost.Read(ConfigFile.Load(UserPath.File(file))).Node.DataDirectory;
                var aside = RocksDbStore.Quarantine(folder);
                await terminal.Error.WriteLineAsync($"the data of {folder} is now in {aside}; start the node: it joins as an empty node");
                return ExitCode.Ok;
            }

            var (run, runFile) = UpNodeCommand.Find(terminal, parsed.GetValue(at));
            await RepairAsync(terminal, runFile, run, UpNodeCommand.Find(run, name));
            return ExitCode.Ok;
        });
        return command;
    }

    // A mistyped path must stay as it is, even if it has another program's folder with the name of our store.
    private static string DataFolderAt(string path) => DataFolder.HasStore(UserPath.Folder(path))
        ? path
        : throw new CommandException(ExitCode.Usage, $"{path} has no data of a node: name the node's actors.data-directory");

    private static async Task RepairAsync(Terminal terminal, string file, ClusterRun run, RunNode node)
    {
        var others = run.Nodes.Where(other => other.Name != node.Name && other.Pid > 0).Select(other => new Uri(other.Http)).ToArray();
        if (others.Length == 0)
            throw new CommandException(ExitCode.Negative, $"nothing was done: no other node is running, so the data of {node.Name} may be the only copy");
        using var client = new NodeClient(others, TimeSpan.FromSeconds(5), ClientIdentity.Load(run.Certs, ""));
        await RequireRepairableAsync(client, node);

        var clock = Stopwatch.StartNew();
        if (node.Pid > 0)
            await StopCommand.StopAsync(file, node.Name);
        var aside = RocksDbStore.Quarantine(node.Folder);
        await terminal.Error.WriteLineAsync($"the data of {node.Name} is now in {aside}");
        var now = await StartCommand.StartAsync(file, node.Name);
        if (await FullMembership.UntilWholeAsync(client, node.Name) is { } trouble)
            throw new CommandException(ExitCode.Unavailable, $"{trouble}, {FullMembership.Patience.TotalSeconds} s after {node.Name} started empty; it continues to catch up");
        await terminal.Error.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{node.Name} (pid {now.Pid}) has the state and is a member again after {clock.Elapsed.TotalSeconds:F1} s"));
    }

    // The data to set aside must not be the last copy, and must not belong to a member in service.
    private static async Task RequireRepairableAsync(NodeClient client, RunNode node)
    {
        var status = await client.StatusAsync();
        for (var clock = Stopwatch.StartNew(); Headless(status, node.Name) is { } headless; status = await client.StatusAsync())
        {
            if (clock.Elapsed > ViewPatience)
                throw new CommandException(ExitCode.Negative, $"group '{headless.Name}' has had no other primary or head for {ViewPatience.TotalSeconds} s: the data of {node.Name} may be needed; see 'actors status'");
            await Task.Delay(100);
        }

        if (node.Pid > 0 && !status.Groups.Any(group => group.Members.Any(member => member.Node == node.Name && member.Role == "out-of-service")))
            throw new CommandException(ExitCode.Negative, $"{node.Name} is not out of service, so there is nothing to repair");
    }

    private static GroupEntry? Headless(StatusDocument status, string without) =>
        status.Groups.FirstOrDefault(group => !group.Members.Any(member => Roles.Leads(member.Role) && member.Node != without));
}
