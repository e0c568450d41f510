using System.CommandLine;
using System.Net.ServerSentEvents;
using System.Text.Json;

namespace Actors.Node.Commands;

/// <summary><c>actors watch [PREFIX]</c>: prints one line for each change, until it is interrupted.</summary>
internal static class WatchCommand
{
    public static Command Create(Terminal terminal)
    {
        var prefix = new Argument<string>("PREFIX") { Description = "Prints only changes of keys that begin with this text [default: all keys]", DefaultValueFactory = _ => "" };
        var after = NumberOption.Create("--after", "Starts with the changes after this revision [default: only new changes]", otherwise: null, min: 0, max: long.MaxValue);
        var position = new Option<string>("--position") { Description = "With --keyspace: starts with the changes after this position, which --json prints [default: only new changes]" };
        var count = NumberOption.Create("--count", "Ends after this many changes [default: never]", otherwise: null, min: 1, max: long.MaxValue);
        var json = new Option<bool>("--json") { Description = "Prints each change as a JSON object" };
        var description = "Prints each change as one line, with tabs between the fields: revision, put or delete, key, value";
        return ClientCommand.Create(terminal, "watch", description, [prefix, after, position, count, json], async context =>
        {
            if (context.Keyspace is not null && context.Parsed.GetValue(after) is not null)
                throw new CommandException(ExitCode.Usage, "--after is for --group, because each shard has its own revisions: use --position, which --json prints");
            if (context.Keyspace is null && context.Parsed.GetValue(position) is not null)
                throw new CommandException(ExitCode.Usage, "--position is for --keyspace: use --after with a revision");
            var path = $"{context.Path}/watch?prefix={Uri.EscapeDataString(context.Parsed.GetValue(prefix)!)}";
            if (context.Parsed.GetValue(position) is { } start)
                path += $"&after={Uri.EscapeDataString(start)}";
            await EventPrinter.FollowAsync(context, path, context.Parsed.GetValue(after), context.Parsed.GetValue(count), areIdsShared: true, change =>
                !context.Parsed.GetValue(json) ? Answer.Read(() => Line(change)) : context.Keyspace is null ? change.Data : WithPosition(change));
            return ExitCode.Ok;
        }, hasKeyspace: true);
    }

    private static string WithPosition(SseItem<string> change) => $"{change.Data.TrimEnd('}')},\"position\":\"{JsonEncodedText.Encode(change.EventId ?? "")}\"}}";

    private static string Line(SseItem<string> change)
    {
        using var json = JsonDocument.Parse(change.Data);
        var line = $"{json.RootElement.GetProperty("revision")}\t{change.EventType}\t{EscapedText.Of(json.RootElement, "key")}";
        return change.EventType == "put" ? $"{line}\t{EscapedText.Of(json.RootElement, "value")}" : line;
    }
}
