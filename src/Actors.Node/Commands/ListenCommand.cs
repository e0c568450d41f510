using System.CommandLine;
using System.Net.ServerSentEvents;
using System.Text.Json;
using Actors.Broadcast;

namespace Actors.Node.Commands;

/// <summary><c>actors listen GROUP</c>: prints one line for each message that the node delivers, in order, until it is interrupted.</summary>
internal static class ListenCommand
{
    public static Command Create(Terminal terminal)
    {
        var group = new Argument<string>("GROUP") { Description = "The broadcast group" };
        var after = NumberOption.Create("--after", "Starts after this position of the node's deliveries; 0 starts with the first [default: only new messages]", otherwise: null, min: 0, max: long.MaxValue);
        var count = NumberOption.Create("--count", "Ends after this many messages [default: never]", otherwise: null, min: 1, max: long.MaxValue);
        var json = new Option<bool>("--json") { Description = "Prints each message as a JSON object" };
        var description = "Prints each message that the node delivers as one line, with tabs between the fields: position, message or missed, origin, sequence, text";
        return ClientCommand.Create(terminal, "listen", description, [group, after, count, json], async context =>
        {
            var path = $"/v1/broadcast/{Uri.EscapeDataString(context.Parsed.GetValue(group)!)}";
            await EventPrinter.FollowAsync(context, path, context.Parsed.GetValue(after), context.Parsed.GetValue(count), areIdsShared: false, item => context.Parsed.GetValue(json) ? item.Data : Answer.Read(() => Line(item)));
            return ExitCode.Ok;
        }, hasGroup: false);
    }

    private static string Line(SseItem<string> item)
    {
        using var json = JsonDocument.Parse(item.Data);
        var message = json.RootElement;
        var what = item.EventType == "missed" ? $"{message.GetProperty("missed")} messages before this one are missing on this node" : EscapedText.Of(message, "text");
        var position = BroadcastCursor.TryParse(item.EventId, out var cursor) ? $"{cursor.Position}" : item.EventId;
        return $"{position}\t{item.EventType}\t{message.GetProperty("origin").GetString()}\t{message.GetProperty("sequence")}\t{what}";
    }
}
