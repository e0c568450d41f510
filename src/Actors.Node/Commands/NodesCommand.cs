using System.CommandLine;
using System.Net;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors nodes</c> lists the nodes. <c>decommission</c> retires them, and <c>recommission</c> takes that back.</summary>
internal static class NodesCommand
{
    private const int MaxGroups = 10;
    private const int MaxNamed = 3;      // how many obstacles a line of progress names
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly string[] Header = ["node", "state", "up", "address", "zone", "groups", "tags", "library", "application"];

    public static Command Create(Terminal terminal)
    {
        var json = new Option<bool>("--json") { Description = "Prints the JSON document of /v1/nodes" };
        var command = ClientCommand.Create(terminal, "nodes", "Prints the nodes of the cluster", [json], async context =>
        {
            var answer = await context.ReadAsync("/v1/nodes");
            var list = answer.As<NodesDocument>();
            if (context.Parsed.GetValue(json))
            {
                await terminal.Text.WriteLineAsync(answer.Text);
                return ExitCode.Ok;
            }

            // The status leaves out the system groups, so the counts do too.
            var status = (await context.ReadAsync("/v1/status")).As<StatusDocument>();
            var groups = status.Groups.Select(group => group.Name).ToHashSet();
            terminal.Print(TextTable.Lines([Header, .. list.Nodes.Select(node => Row(node, node.Groups.Count(groups.Contains)))]));
            if (list.ClusterId.Length > 0)
                await terminal.Error.WriteLineAsync($"cluster-id = {list.ClusterId}");
            if (list.Condition.Length > 0)
                await terminal.Error.WriteLineAsync(list.Condition);
            foreach (var line in status.LevelWaits ?? [])
                await terminal.Error.WriteLineAsync(line);
            return ExitCode.Ok;
        }, hasGroup: false);
        command.Add(Decommission(terminal));
        command.Add(Recommission(terminal));
        command.Add(ChooseCommand.Create(terminal));
        return command;
    }

    /// <summary>Names the groups that a node still has, so that it is not turned off too early.</summary>
    public static async Task ReportStayingAsync(ClientContext context, string node, IReadOnlyList<string> groups)
    {
        if (groups.Count == 0)
            return;
        var named = string.Join(", ", groups.Take(MaxGroups)) + (groups.Count > MaxGroups ? $" and {groups.Count - MaxGroups} more" : "");
        await context.Terminal.Error.WriteLineAsync($"{node} keeps {named}; to retire the machine: actors nodes decommission {node}");
    }

    private static string[] Row(ListedNode node, int groups)
    {
        string[] cells =
        [
            node.Name, node.State, node.Up ? "yes" : "no", node.Address, node.Zone, TextTable.Number(groups),
            string.Join(',', node.Tags), node.LibraryVersion, node.ApplicationVersion,
        ];
        return [.. cells.Select(cell => cell.Length > 0 ? cell : "-")];
    }

    private static Command Decommission(Terminal terminal)
    {
        var names = new Argument<string[]>("NAME") { Description = "The nodes", Arity = ArgumentArity.OneOrMore };
        var dead = new Option<bool>("--dead") { Description = "The machines are gone. Their data folders can never come back" };
        var force = new Option<bool>("--force") { Description = "Continues although a keyspace then cannot survive the loss of a region" };
        const string Description = "Moves all copies away from nodes for good, and says when their machines may be turned off. The cluster "
            + "continues if you interrupt the command, and you may repeat it";
        return ClientCommand.Create(terminal, "decommission", Description, [names, dead, force], async context =>
        {
            var wanted = new NewDecommission([.. context.Parsed.GetValue(names)!.Distinct()], context.Parsed.GetValue(dead))
            {
                Force = context.Parsed.GetValue(force),
            };
            await context.Client.RequireAsync(HttpMethod.Post, "/v1/decommissions", () => JsonContent.Create(wanted));
            await terminal.Error.WriteLineAsync("the decommission continues if this command ends; run it again to see the progress");
            await FollowAsync(context, wanted);
            return ExitCode.Ok;
        }, hasGroup: false);
    }

    private static Command Recommission(Terminal terminal)
    {
        var name = new Argument<string>("NAME") { Description = "The node" };
        return ClientCommand.Create(terminal, "recommission", "Takes back a decommission that has not ended", [name], async context =>
        {
            var node = context.Parsed.GetValue(name)!;
            await context.Client.RequireAsync(HttpMethod.Delete, PathOf(node));
            await terminal.Error.WriteLineAsync($"{node} may hold copies again");
            return ExitCode.Ok;
        }, hasGroup: false);
    }

    private static async Task FollowAsync(ClientContext context, NewDecommission wanted)
    {
        var warned = new HashSet<string>();
        for (var said = wanted.Nodes.ToDictionary(node => node, _ => ""); ; await Task.Delay(Pause))
        {
            foreach (var node in wanted.Nodes.Where(said.ContainsKey))
            {
                var progress = await ProgressAsync(context.Client, node);
                foreach (var warning in (progress.Warnings ?? []).Where(warned.Add))
                    await context.Terminal.Error.WriteLineAsync($"warning: {warning}");
                var (isDone, waiting) = progress;
                var more = waiting.Count > MaxNamed ? $"; and {waiting.Count - MaxNamed} more" : "";
                var line = isDone ? $"{node} is decommissioned{(wanted.Dead ? "" : ": its machine may be turned off")}"
                    : $"{node} waits: {string.Join("; ", waiting.Take(MaxNamed))}{more}";
                if (line != said[node] && (isDone || waiting.Count > 0))
                    await context.Terminal.Error.WriteLineAsync(said[node] = line);
                if (isDone)
                    said.Remove(node);
            }

            if (said.Count == 0)
                return;
        }
    }

    // The root moves too, so it may be without a leader for a moment.
    private static async Task<DecommissionDocument> ProgressAsync(NodeClient client, string node) =>
        await client.SendAsync(PathOf(node), uri => new HttpRequestMessage(HttpMethod.Get, uri)) switch
        {
            { IsOk: true } answer => answer.As<DecommissionDocument>(),
            { Status: HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout } late => new(false, [late.ToException().Message]),
            var refusal => throw refusal.ToException(),
        };

    private static string PathOf(string node) => $"/v1/decommissions/{Uri.EscapeDataString(node)}";
}
