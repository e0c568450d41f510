using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Actors.Hosting.Http;
using Actors.Node.Up;

namespace Actors.Node.Commands;

/// <summary><c>actors restart NODE</c> and <c>actors restart --rolling</c>: restart nodes of an <c>up</c> one after the other, while the cluster continues to work.</summary>
/// <remarks>The next node stops only when the last one is a full member of all its groups again and has caught up. So two nodes are never missing at the same time.</remarks>
internal static class RestartCommand
{
    public static Command Create(Terminal terminal)
    {
        var node = new Argument<string?>("NODE") { Description = "The name of the node, such as n2", Arity = ArgumentArity.ZeroOrOne };
        var rolling = new Option<bool>("--rolling") { Description = "Restarts all nodes, one after the other. Nodes with a primary role come last" };
        var at = UpNodeCommand.AtOption();
        var command = new Command("restart", "Restarts nodes while the cluster continues to work. Each node first hands its primary roles over. The command ends when the nodes are members again. Under 'up --project', it builds first") { node, rolling, at };
        command.SetAction(async parsed =>
        {
            var name = parsed.GetValue(node);
            if (name is not null == parsed.GetValue(rolling))
                throw new CommandException(ExitCode.Usage, "give either the name of a node, or --rolling to restart all nodes one after the other");
            var (run, file) = UpNodeCommand.Find(terminal, parsed.GetValue(at));
            using var client = new NodeClient([.. run.Nodes.Select(n => new Uri(n.Http))], TimeSpan.FromSeconds(5), ClientIdentity.Load(run.Certs, ""));
            await RestartAsync(terminal, client, file, run, name is null ? run.Nodes : [UpNodeCommand.Find(run, name)]);
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task RestartAsync(Terminal terminal, NodeClient client, string file, ClusterRun run, IReadOnlyList<RunNode> nodes)
    {
        if (run.Nodes.FirstOrDefault(node => node.Pid == 0) is { } down)
            throw new CommandException(ExitCode.Negative, $"{down.Name} is not running ({down.Ended}); start it first, because too few nodes may be left during the restart");
        var before = await client.StatusAsync();
        if (FullMembership.Missing(before, except: nodes.Count == 1 ? nodes[0].Name : null) is { } missing)
            throw new CommandException(ExitCode.Negative, $"{missing}; restart when all nodes are members, because too few may be left during the restart");

        var assembly = run is { Project: { } project, Builds: { } builds } ? await Application.BuildAgainAsync(project, builds) : "";

        // Nodes with a primary role come last, so that each role moves only once.
        var left = new Queue<RunNode>(nodes.OrderBy(node => before.Groups.Any(group => group.Primary == node.Name)));
        while (left.TryDequeue(out var node))
        {
            var clock = Stopwatch.StartNew();
            await StopCommand.StopAsync(file, node.Name);
            var now = await StartCommand.StartAsync(file, node.Name, assembly);
            if (await FullMembership.UntilWholeAsync(client, node.Name) is { } trouble)
            {
                var rest = left.Count == 0 ? "" : $"; not restarted: {string.Join(", ", left.Select(n => n.Name))}";
                throw new CommandException(ExitCode.Unavailable, $"{trouble}, {FullMembership.Patience.TotalSeconds} s after {node.Name} restarted{rest}");
            }

            await terminal.Error.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{node.Name} restarted (pid {now.Pid}), a member again after {clock.Elapsed.TotalSeconds:F1} s"));
        }
    }
}
