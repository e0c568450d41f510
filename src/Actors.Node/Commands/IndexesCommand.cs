using System.CommandLine;
using System.Text.Json;
using Actors.Persistence;

namespace Actors.Node.Commands;

/// <summary><c>actors indexes</c> and its subcommands.</summary>
internal static class IndexesCommand
{
    private const double LongSeconds = 60;

    public static Command Create(Terminal terminal)
    {
        const string Description = "Prints the indexes of entities, with their progress and the entities that they lack";
        var command = JournalCommand.OfJournal(terminal, "indexes", Description, [], async (context, path) =>
            terminal.Print(LinesOf((await context.ReadAsync($"{path}/indexes")).As<IndexList>().Indexes)), LongSeconds);
        command.Add(Query(terminal));
        command.Add(Count(terminal));
        command.Add(Check(terminal));
        command.Add(
            Change(terminal, "rebuild", "Empties an index, and builds it again. Its queries fail meanwhile", "is being built again"));
        command.Add(LeaveOut(terminal));
        command.Add(Change(terminal, "drop", "Deletes an index that the release no longer has", "is deleted"));
        return command;
    }

    private static Argument<string> Name() => new("NAME") { Description = "The [Name] of the index" };

    private static string NameQuery(ClientContext context, Argument<string> name) =>
        $"name={Uri.EscapeDataString(context.Parsed.GetValue(name)!)}";

    private static IEnumerable<string> LinesOf(IReadOnlyList<IndexDocument> indexes) => indexes is [] ? ["this journal has no indexes"] :
    [
        .. TextTable.Lines([["index", "entity", "key", "state", "rows", "stale", "failed", "left out"], .. indexes.Select(RowOf)]),
        .. from index in indexes from finding in index.Findings select EscapedText.Escape($"{index.Name}: {LineOf(finding)}"),
    ];

    private static string[] RowOf(IndexDocument index) =>
    [
        EscapedText.Escape(index.Name),
        EscapedText.Escape(index.Entity),
        (index.Unique ? "unique " : "") + string.Join(", ", index.Keys),
        index.State is "building" or "refreshing"
            ? $"{index.State}: {TextTable.Number(index.Walked)} of at most {TextTable.Number(index.Ids)} ids"
            : index.State,
        .. new[] { index.Rows, index.Stale, index.Failed, index.LeftOut }.Select(count => TextTable.Number(count)),
    ];

    private static string LineOf(IndexFinding finding) => $"'{finding.Id}' {finding.Problem}";

    private static Command Query(Terminal terminal)
    {
        var filter = new Filter();
        var pages = new Pages("rows", "after", rows => TextTable.Lines(
        [
            ["id", "row"],
            .. rows.Select(
                string[] (row) => [EscapedText.Escape(row.GetProperty("id").GetString()!), JournalLines.OneLine(row.GetProperty("row"))]),
        ]));
        return JournalCommand.OfJournal(terminal, "query", "Prints rows of an index, in its order", [.. filter.Symbols, .. pages.Options],
            (context, path) => pages.PrintAsync(context, $"{path}/index/rows?{filter.QueryOf(context)}", first: ""), LongSeconds);
    }

    private static Command Count(Terminal terminal)
    {
        var filter = new Filter();
        const string Description = "Prints the number of some rows, and their sum";
        return JournalCommand.OfJournal(terminal, "count", Description, filter.Symbols, async (context, path) =>
        {
            var total = (await context.ReadAsync($"{path}/index/total?{filter.QueryOf(context)}")).As<IndexTotalDocument>();
            return terminal.Print($"{TextTable.Number(total.Count)} rows" + (total.Sum is { } sum ? $", with the sum {sum}" : ""));
        }, LongSeconds);
    }

    private static Command Check(Terminal terminal)
    {
        const string Description = "Replays all entities, and prints those with other rows than the index has. The exit code is then 1";
        var name = Name();
        return JournalCommand.OfJournal(terminal, "check", Description, [name], async (context, path) =>
        {
            var compared = 0L;
            var differing = 0L;
            for (var after = ""; after is not null;)
            {
                var answer = await context.ReadAsync($"{path}/index/check?{NameQuery(context, name)}&after={Uri.EscapeDataString(after)}");
                var page = answer.As<IndexCheck>();
                if (page.Differences.Count > 0)
                    terminal.Print(page.Differences.Select(each => EscapedText.Escape($"'{each.Id}': {each.Problem}")));
                compared += page.Checked;
                differing += page.Differences.Count;
                after = page.ContinueWith;
            }

            terminal.Print($"{TextTable.Number(differing)} of {TextTable.Number(compared)} entities differ");
            return differing == 0 ? ExitCode.Ok : ExitCode.Negative;
        }, LongSeconds);
    }

    private static Command LeaveOut(Terminal terminal)
    {
        var name = Name();
        var id = new Argument<string>("ID") { Description = "The id of the entity" };
        const string Description = "Lets an index answer without an entity that has failed, until that can be indexed again";
        return JournalCommand.OfJournal(terminal, "leave-out", Description, [name, id], async (context, path) =>
        {
            var query = $"{NameQuery(context, name)}&id={Uri.EscapeDataString(context.Parsed.GetValue(id)!)}";
            await context.Client.RequireAsync(HttpMethod.Post, $"{path}/index/leave-out?{query}");
            return terminal.Print("the entity is left out, and its unique keys are free");
        });
    }

    private static Command Change(Terminal terminal, string verb, string description, string result)
    {
        var name = Name();
        return JournalCommand.OfJournal(terminal, verb, description, [name], async (context, path) =>
        {
            var (method, target) = verb is "drop" ? (HttpMethod.Delete, $"{path}/index") : (HttpMethod.Post, $"{path}/index/{verb}");
            await context.Client.RequireAsync(method, $"{target}?{NameQuery(context, name)}");
            return terminal.Print($"the index {result}");
        }, LongSeconds);
    }

    /// <summary>The arguments that choose rows.</summary>
    private sealed class Filter
    {
        private readonly Argument<string> _name = Name();

        private readonly Argument<string[]> _key = new("VALUE")
        {
            Description = "The values of the leading members of the key",
            Arity = ArgumentArity.ZeroOrMore,
        };

        private readonly Option<string>[] _ranges =
        [
            new("--prefix") { Description = "The next member begins with this text", HelpName = "TEXT" },
            new("--from") { Description = "The next member is at least this", HelpName = "VALUE" },
            new("--below") { Description = "The next member is less than this", HelpName = "VALUE" },
        ];

        private readonly Option<bool> _stale = new("--allow-stale") { Description = "Answers although some rows are outdated or missing" };

        public Symbol[] Symbols => [_name, _key, .. _ranges, _stale];

        public string QueryOf(ClientContext context)
        {
            var ranges =
                from option in _ranges
                let value = context.Parsed.GetValue(option)
                where value is not null
                select $"&{option.Name.TrimStart('-')}={Uri.EscapeDataString(value)}";
            var key = Uri.EscapeDataString(JsonSerializer.Serialize(context.Parsed.GetValue(_key) ?? []));
            return $"{NameQuery(context, _name)}&key={key}{string.Concat(ranges)}{(context.Parsed.GetValue(_stale) ? "&stale=true" : "")}";
        }
    }
}
