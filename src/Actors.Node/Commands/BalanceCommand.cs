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
        command.Add(Drain(terminal, "drain", HttpMethod.Put, "Moves all copies of shards away from a node, for example before the node is taken out of use"));
        command.Add(Drain(terminal, "use", HttpMethod.Delete, "Lets a drained node hold shards again"));
        return command;
    }

    private static Command Drain(Terminal terminal, string name, HttpMethod method, string description)
    {
        var node = new Argument<string>("NODE") { Description = "The node" };
        return ClientCommand.Create(terminal, name, description, [node], async context =>
        {
            await context.WriteAsync(method, $"/v1/balance/drained/{Uri.EscapeDataString(context.Parsed.GetValue(node)!)}");
            return ExitCode.Ok;
        }, hasGroup: false);
    }

    private static string Describe(BalanceState state) => (state.On ? "on" : "off") + (state.Drained.Count > 0 ? $"; drained: {string.Join(", ", state.Drained)}" : "");
}
