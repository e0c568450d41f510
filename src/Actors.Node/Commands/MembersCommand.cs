using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors join NODE</c> and <c>actors remove NODE</c>: add a node to a group, or remove it. With <c>--broadcast</c>, the group is a broadcast group.</summary>
/// <remarks>In a cluster with keyspaces and no default group, they apply to all shards.</remarks>
internal static class MembersCommand
{
    public static Command Join(Terminal terminal) => Create(
        terminal, "join",
        "Adds a node to the group. It catches up while the group continues to work, then becomes a member. In a cluster with keyspaces "
        + "and no default group, it is the same as 'balance use'",
        HttpMethod.Put, async (context, node) =>
        {
            for (var clock = Stopwatch.StartNew(); !IsMember(await context.Client.StatusAsync(context.Group), context.Group, node); await Task.Delay(100))
            {
                if (clock.Elapsed > FullMembership.Patience)
                    throw new CommandException(ExitCode.Unavailable, $"{node} belongs to the group now, but is not a member yet after {FullMembership.Patience.TotalSeconds} s; it becomes one when it runs and has caught up");
            }

            return $"{node} is a member of the group now";
        });

    public static Command Remove(Terminal terminal) => Create(
        terminal, "remove",
        "Removes a node from the group until it joins again. Its other groups stay. In a cluster with keyspaces and no default group, "
        + "it is the same as 'balance drain'", HttpMethod.Delete,
        (_, node) => Task.FromResult($"{node} does not belong to the group any more"));

    private static Command Create(Terminal terminal, string name, string description, HttpMethod method, Func<ClientContext, string, Task<string>> finish)
    {
        var node = new Argument<string>("NODE") { Description = "A node of the cluster, such as n3" };
        var broadcast = new Option<string?>("--broadcast") { Description = "The name of a broadcast group with views = agreed, instead of a replicated group", HelpName = "NAME" };
        return ClientCommand.Create(terminal, name, description, [node, broadcast], async context =>
        {
            var (who, group) = (context.Parsed.GetValue(node)!, context.Parsed.GetValue(broadcast));
            var groups = group is null ? $"/v1/groups/{context.Group}" : $"/v1/broadcast/{Uri.EscapeDataString(group)}";
            var answer = await context.Client.SendAsync($"{groups}/members/{Uri.EscapeDataString(who)}", uri => new HttpRequestMessage(method, uri));
            if (answer.Status is HttpStatusCode.NotFound && group is null && context.Group == ClientCommand.DefaultGroup && HasShardsInstead(await context.Client.StatusAsync()))
                return await ChangeShardsAsync(context, who, joins: method == HttpMethod.Put);
            if (!answer.IsOk)
                throw answer.ToException();
            await terminal.Error.WriteLineAsync(group is null ? await finish(context, who) : await MembersAsync(context, groups));
            if (group is null)
                await ReportPlacingAsync(context, who, joins: method == HttpMethod.Put);
            return ExitCode.Ok;
        });
    }

    private static async Task ReportPlacingAsync(ClientContext context, string node, bool joins)
    {
        if ((await context.Client.StatusAsync(context.Group)).Groups is [{ Copies: > 0 } group])
        {
            await context.Terminal.Error.WriteLineAsync($"group {group.Name} has copies = {group.Copies}, so the cluster will place it "
                + $"again{(group.Keyspace is null ? "" : " while balancing is on")}, which may undo this");
        }

        // A token for one group may not list the nodes.
        if (!joins && await context.Client.SendAsync("/v1/nodes", uri => new(HttpMethod.Get, uri)) is { IsOk: true } answer)
        {
            var held = answer.As<NodesDocument>().Nodes.Where(each => each.Name == node).SelectMany(each => each.Groups);
            await NodesCommand.ReportStayingAsync(context, node, [.. held.Except([context.Group])]);
        }
    }

    private static bool HasShardsInstead(StatusDocument status) => status.Groups.Any(group => group.Keyspace is not null) && status.Groups.All(group => group.Name != ClientCommand.DefaultGroup);

    private static async Task<int> ChangeShardsAsync(ClientContext context, string node, bool joins)
    {
        await context.WriteAsync(joins ? HttpMethod.Delete : HttpMethod.Put, $"/v1/balance/drained/{Uri.EscapeDataString(node)}");
        await BalanceCommand.ReportAsync(context, node, isDrained: !joins);
        return ExitCode.Ok;
    }

    private static async Task<string> MembersAsync(ClientContext context, string group)
    {
        var answer = await context.ReadAsync($"{group}/members");
        return Answer.Read(() =>
        {
            using var members = JsonDocument.Parse(answer.Body);
            return $"the members are {string.Join(", ", members.RootElement.GetProperty("members").EnumerateArray().Select(member => member.GetProperty("node").GetString()))}";
        });
    }

    private static bool IsMember(StatusDocument status, string group, string node) => status.Groups.FirstOrDefault(g => g.Name == group)?.Members
        .Any(member => member.Node == node && Roles.IsMember(member.Role)) == true;
}
