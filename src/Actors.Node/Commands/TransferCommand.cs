using System.CommandLine;

namespace Actors.Node.Commands;

/// <summary><c>actors transfer NODE</c>: makes a node the primary.</summary>
internal static class TransferCommand
{
    public static Command Create(Terminal terminal)
    {
        var node = new Argument<string>("NODE") { Description = "The node to make the primary, such as n2" };
        return ClientCommand.Create(terminal, "transfer",
            "Makes a node the primary. The group needs authority = self", [node], async context =>
        {
            var target = context.Parsed.GetValue(node)!;
            await context.Client.RequireAsync(HttpMethod.Post, $"/v1/groups/{context.Group}/transfer?to={Uri.EscapeDataString(target)}");
            await terminal.Error.WriteLineAsync($"{target} is the primary now");
            return ExitCode.Ok;
        });
    }
}
