using System.CommandLine;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors balance [on|off]</c>: lets the copies of shards move by themselves, or keeps them where they are. <c>actors balance drain NODE</c> moves all of them away from a node.</summary>
internal static class BalanceCommand
{
    public static Command Create(Terminal terminal)
    {
        var state = new Argument<string?>("STATE") { Description = "on or off [default: prints the present state]", DefaultValueFactory = _ => null };
        var command = ClientCommand.Create(terminal, "balance", "Lets the copies of shards move by themselves, or keeps them where they are", [state], async context =>
        {
            switch (context.Parsed.GetValue(state))
            {
                case null: await terminal.Text.WriteLineAsync(Describe((await context.ReadAsync("/v1/balance")).As<BalanceState>())); break;
                case "on": await context.WriteAsync(HttpMethod.Put, "/v1/balance?on=true"); break;
                case "off": await context.WriteAsync(HttpMethod.Put, "/v1/balance?on=false"); break;
                case var other: throw new CommandException(ExitCode.Usage, $"balance '{other}': write on or off");
            }

            return ExitCode.Ok;
        }, hasGroup: false);
        command.Add(Drain(terminal, "drain", HttpMethod.Put, "Moves all copies of shards away from a node. Its other groups stay"));
        command.Add(Drain(terminal, "use", HttpMethod.Delete, "Lets a drained node hold shards again"));
        return command;
    }

    /// <summary>Says when the shards of a node move, and what stays on it.</summary>
    public static async Task ReportAsync(ClientContext context, string node, bool isDrained)
    {
        var state = (await context.ReadAsync("/v1/balance")).As<BalanceState>();
        foreach (var line in Outlook(state, node, isDrained))
            await context.Terminal.Error.WriteLineAsync(line);
        await NodesCommand.ReportStayingAsync(context, node, state.Staying.GetValueOrDefault(node, []));
    }

    private static IEnumerable<string> Outlook(BalanceState state, string node, bool isDrained)
    {
        var blocked = state.Blocked.GetValueOrDefault(node, []).Length;
        var when = state.On ? "now" : "after 'actors balance on'";
        if (state.Moving.GetValueOrDefault(node) is not [])
            yield return $"copies of shards move {(isDrained ? "away from" : "to")} {node} {when}; 'actors shards' shows how far they are";
        else if (blocked == 0)
            yield return $"{node} holds no shards, and gets none";
        if (blocked > 0)
            yield return $"no other node can take {blocked} {(blocked == 1 ? "shard" : "shards")} of {node}: start a further node";
    }

    private static Command Drain(Terminal terminal, string name, HttpMethod method, string description)
    {
        var node = new Argument<string>("NODE") { Description = "The node" };
        return ClientCommand.Create(terminal, name, description, [node], async context =>
        {
            await context.WriteAsync(method, $"/v1/balance/drained/{Uri.EscapeDataString(context.Parsed.GetValue(node)!)}");
            if (method == HttpMethod.Put)
                await ReportAsync(context, context.Parsed.GetValue(node)!, isDrained: true);
            return ExitCode.Ok;
        }, hasGroup: false);
    }

    private static string Describe(BalanceState state) => (state.On ? "on" : "off") + (state.Drained.Count > 0 ? $"; drained: {string.Join(", ", state.Drained)}" : "");
}
