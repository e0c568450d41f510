using System.CommandLine;

namespace Actors.Node.Commands;

/// <summary><c>actors topic empty NAME</c>.</summary>
internal static class TopicCommand
{
    public static Command Create(Terminal terminal) => new("topic", "The topics of an application") { Empty(terminal) };

    private static Command Empty(Terminal terminal)
    {
        var name = new Argument<string>("NAME") { Description = "The name in AddTopic" };
        const string Description = "Deletes all messages that a topic keeps. A listener that lacks some gets a gap";
        return ClientCommand.Create(terminal, "empty", Description, [name], async context =>
        {
            var topic = context.Parsed.GetValue(name)!;
            await context.Client.RequireAsync(HttpMethod.Delete, $"/v1/broadcast/{Uri.EscapeDataString(topic)}/messages");
            await terminal.Text.WriteLineAsync($"topic '{topic}' is empty: 'actors purge' removes its messages from the files");
            return ExitCode.Ok;
        }, hasGroup: false);
    }
}
