using System.CommandLine;
using System.Text.Json;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors state keys|collections|items|waiting</c>: what a typed state machine has stored.</summary>
internal static class StateCommand
{
    private const string Cursor = "from";

    public static Command Create(Terminal terminal) => new("state", "What the typed state machines of an application have stored")
    {
        Keys(terminal),
        List(terminal, "collections", "Prints the collections of a group or shard key, with their sizes, and its counters",
            new Pages("collections", Cursor, CollectionLines), [], _ => "state?"),
        Items(terminal),
        List(terminal, "waiting", "Prints the waiting messages and the timers of a group or shard key, with their commands",
            new Pages("items", Cursor, WaitingLines), [], _ => "state/waiting?"),
    };

    private static Command Keys(Terminal terminal)
    {
        var pages = new Pages("keys", Cursor, keys => keys.Select(key => EscapedText.Of(key, "key")).Prepend("key"));
        return ClientCommand.Create(terminal, "keys", "Prints the shard keys of a keyspace", pages.Options, context =>
        {
            return context.Keyspace is null
                ? throw new CommandException(ExitCode.Usage, "only a keyspace has shard keys: write --keyspace NAME")
                : pages.PrintAsync(context, $"{context.Path}/shard-keys?", "");
        }, hasGroup: false, hasKeyspace: true);
    }

    private static Command Items(Terminal terminal)
    {
        var kind = new Argument<string>("KIND") { Description = "The kind of the collection" }.AcceptOnlyFromAmong(StateEndpoints.Kinds);
        var name = new Argument<string>("NAME") { Description = "Its name, as 'actors state collections' prints it" };
        return List(terminal, "items", "Prints the items of one collection", new Pages("items", Cursor, ItemLines), [kind, name],
            parsed => $"state/items?kind={parsed.GetValue(kind)}&name={Encoded("NAME", parsed.GetValue(name)!)}");
    }

    /// <param name="target">Makes the path below the group or keyspace, with the beginning of the query.</param>
    private static Command List(
        Terminal terminal, string name, string description, Pages pages, Symbol[] arguments, Func<ParseResult, string> target)
    {
        var key = new Option<string?>("--key") { Description = "The shard key, as 'actors state keys' prints it", HelpName = "KEY" };
        return ClientCommand.Create(terminal, name, description, [.. arguments, key, .. pages.Options], context =>
        {
            var keyQuery = (context.Keyspace, context.Parsed.GetValue(key)) switch
            {
                (null, null) => "",
                (not null, { } given) => $"&key={Encoded("--key", given)}",
                _ => throw new CommandException(ExitCode.Usage, "write --keyspace NAME together with --key KEY, or only --group NAME"),
            };
            return pages.PrintAsync(context, $"{context.Path}/{target(context.Parsed)}{keyQuery}", "");
        }, hasKeyspace: true);
    }

    private static string Encoded(string what, string printed)
    {
        try
        {
            return RequestTarget.Encode(EscapedText.Parse(printed));
        }
        catch (FormatException)
        {
            throw new CommandException(ExitCode.Usage, $@"{what} is not written as 'actors state' prints it: a backslash is \\");
        }
    }

    private static IEnumerable<string> CollectionLines(IReadOnlyList<JsonElement> collections) => TextTable.Lines(
    [
        ["kind", "name", "count"],
        .. collections.Select(string[] (each) => [Cell(each, "kind"), Cell(each, "name"), $"{each.GetProperty("count")}"]),
    ]);

    // No table, because one long key would widen all lines.
    private static IEnumerable<string> ItemLines(IReadOnlyList<JsonElement> items) => items.Select(item =>
    {
        var note = item.GetProperty("isCut").GetBoolean() ? $"\t(cut: the item has {item.GetProperty("size")} bytes)" : "";
        return $"{Cell(item, "key")}\t{Cell(item, "value")}{note}";
    }).Prepend("key\tvalue");

    private static IEnumerable<string> WaitingLines(IReadOnlyList<JsonElement> items) => TextTable.Lines(
    [
        ["list", "sent or due", "item", "command"],
        .. items.Select(string[] (item) => [Cell(item, "list"), TimeOf(item), Cell(item, "text"), Cell(item, "command")]),
    ]);

    private static string TimeOf(JsonElement item) => $"{item.GetProperty("time").Deserialize<DateTimeOffset?>():u}";

    private static string Cell(JsonElement item, string name) => Terminal.Visible(EscapedText.Of(item, name));
}
