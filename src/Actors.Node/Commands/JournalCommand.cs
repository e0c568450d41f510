using System.CommandLine;
using System.Globalization;
using Actors.Hosting.Http;
using Actors.Persistence;

namespace Actors.Node.Commands;

/// <summary><c>actors journal list|ids|events|snapshots|payload|skip|unskip|verify|discard-import</c>.</summary>
internal static class JournalCommand
{
    public const string DefaultJournal = "persistence";

    public static Command Create(Terminal terminal) => new("journal", "The persistent actors of an application: their events and snapshots")
    {
        List(terminal),
        Ids(terminal),
        Records(terminal, "events", "Prints the events of a persistent actor, with the marks of skipped ones"),
        Records(terminal, "snapshots", "Prints the snapshots of a persistent actor"),
        Payload(terminal),
        Mark(terminal, "skip", "Marks an event as skipped, so that recoveries and queries pass over it", isSkipped: true),
        Mark(terminal, "unskip", "Takes back the mark of a skipped event", isSkipped: false),
        Verify(terminal),
        DiscardImport(terminal),
    };

    private static Command List(Terminal terminal)
    {
        return ClientCommand.Create(terminal, "list", "Prints the journals, with their groups and plugin ids", [], async context =>
        {
            var journals = (await context.ReadAsync("/v1/journals")).As<JournalList>().Journals;
            var rows = journals.Select(journal => (string[])[journal.Name, Joined(journal.Groups), Joined(journal.Plugins)]);
            return terminal.Print(TextTable.Lines([["journal", "groups", "plugin ids"], .. rows]));
        }, hasGroup: false);

        static string Joined(IEnumerable<string> names) => EscapedText.Escape(string.Join(' ', names));
    }

    private static Command Ids(Terminal terminal)
    {
        var prefix = new Argument<string>("PREFIX")
        {
            Description = "Prints only ids that begin with this text [default: all ids]",
            DefaultValueFactory = _ => "",
        };
        var after = new Option<string>("--after") { Description = "Starts after this id", HelpName = "ID" };
        var skipped = new Option<bool>("--skipped") { Description = "Prints only ids that have skipped events" };
        var pages = new Pages("ids", "after", JournalLines.OfIds);
        return OfJournal(terminal, "ids", "Prints the persistence ids", [prefix, after, skipped, .. pages.Options], (context, path) =>
        {
            var query = $"prefix={Uri.EscapeDataString(context.Parsed.GetValue(prefix)!)}";
            query += context.Parsed.GetValue(skipped) ? "&skipped=true" : "";
            return pages.PrintAsync(context, $"{path}/ids?{query}", context.Parsed.GetValue(after) ?? "");
        });
    }

    private static Command Records(Terminal terminal, string name, string description)
    {
        var id = IdArgument();
        var from = NumberOption.Create("--from", "The first sequence number", otherwise: 0, min: 0, max: long.MaxValue);
        var pages = new Pages(name, "from", JournalLines.OfRecords);
        return OfJournal(terminal, name, description, [id, from, .. pages.Options], (context, path)
            => pages.PrintAsync(context, $"{path}/{name}?{IdQuery(context, id)}", TextTable.Number(context.Parsed.GetValue(from) ?? 0)));
    }

    private static Command Payload(Terminal terminal)
    {
        var (id, number) = (IdArgument(), NumberArgument());
        var snapshot = new Option<bool>("--snapshot") { Description = "Reads the snapshot with this number, and not the event" };
        const string Description = "Writes the payload of one event or snapshot unchanged, also a large one";
        return OfJournal(terminal, "payload", Description, [id, number, snapshot], async (context, path) =>
        {
            var kind = context.Parsed.GetValue(snapshot) ? "snapshots" : "events";
            var target = $"{path}/{kind}/{context.Parsed.GetValue(number)}/payload?{IdQuery(context, id)}";
            terminal.Write((await context.ReadAsync(target)).Body);
            return ExitCode.Ok;
        });
    }

    private static Command Mark(Terminal terminal, string name, string description, bool isSkipped)
    {
        var (id, number) = (IdArgument(), NumberArgument());
        var reason = new Option<string>("--reason") { Description = "Why, for the record", HelpName = "TEXT", Required = isSkipped };
        return OfJournal(terminal, name, description, [id, number, reason], async (context, path) =>
        {
            var query = $"{IdQuery(context, id)}&reason={Uri.EscapeDataString(context.Parsed.GetValue(reason) ?? "")}";
            var target = $"{path}/events/{context.Parsed.GetValue(number)}/skipped?{query}";
            var marks = (await context.Client.RequireAsync(isSkipped ? HttpMethod.Put : HttpMethod.Delete, target)).As<MarkList>().Marks;
            return terminal.Print(marks is [.., var last] ? JournalLines.Of(last) : "the event was not skipped");
        });
    }

    private static Command Verify(Terminal terminal)
    {
        const string Description = "Compares a journal with the SQL database that it imports, and prints the first difference. The exit "
            + "code is 1 if there is one";
        return OfJournal(terminal, "verify", Description, [], async (context, path) =>
        {
            var result = (await context.Client.RequireAsync(HttpMethod.Post, $"{path}/verify")).As<ImportVerification>();
            terminal.Print(
                TextTable.Lines([["side", "events", "snapshots", "hash"], Row("SQL", result.Sql), Row("journal", result.Journal)]));
            if (result.ChangedIds > 0)
                terminal.Print($"ids that SQL has changed since the import last looked at them: {TextTable.Number(result.ChangedIds)}");
            terminal.Print(result.Difference is { } first ? $"the first difference: {EscapedText.Escape(first)}" : "both sides are equal");
            return result.Difference is null ? ExitCode.Ok : ExitCode.Negative;
        }, timeoutSeconds: TimeSpan.FromDays(1).TotalSeconds);

        static string[] Row(string side, RowTally tally) =>
            [side, TextTable.Number(tally.Events), TextTable.Number(tally.Snapshots), tally.Hash];
    }

    private static Command DiscardImport(Terminal terminal)
    {
        const string Description = "Removes all events and snapshots of a journal that imports from SQL, so that it can begin again";
        const string Confirms = "After the switch: the number of all events in the journal, to confirm their loss";
        var events = NumberOption.Create<long>("--events", Confirms, otherwise: null, min: 0, max: long.MaxValue);
        return OfJournal(terminal, "discard-import", Description, [events], async (context, path) =>
        {
            var query = context.Parsed.GetValue(events) is { } confirmed ? $"?events={confirmed}" : "";
            var result = (await context.Client.RequireAsync(HttpMethod.Delete, $"{path}/import{query}")).As<DiscardedImport>();
            return terminal.Print($"the import is discarded, with {TextTable.Number(result.Events)} events");
        }, timeoutSeconds: TimeSpan.FromHours(1).TotalSeconds);
    }

    /// <summary>A command with the option <c>--journal</c>. <paramref name="run"/> gets the path of that journal.</summary>
    public static Command OfJournal(
        Terminal terminal, string name, string description, IEnumerable<Symbol> symbols, Func<ClientContext, string, Task<int>> run,
        double timeoutSeconds = ClientCommand.DefaultTimeoutSeconds)
    {
        var journal = new Option<string>("--journal")
        {
            Description = "The journal, as 'actors journal list' names it",
            DefaultValueFactory = _ => DefaultJournal,
            HelpName = "NAME",
        };
        return ClientCommand.Create(terminal, name, description, [.. symbols, journal], context => context.Parsed.GetValue(journal) switch
        {
            { Length: > 0 } given => run(context, $"/v1/journals/{Uri.EscapeDataString(given)}"),
            _ => throw new CommandException(ExitCode.Usage, $"--journal is empty: give the name of a journal, such as {DefaultJournal}"),
        }, hasGroup: false, timeoutSeconds: timeoutSeconds);
    }

    private static Argument<string> IdArgument() => new("ID") { Description = "The persistence id" };

    private static Argument<long> NumberArgument() => new("NUMBER")
    {
        Description = "The sequence number",
        CustomParser = given =>
        {
            if (!long.TryParse(given.Tokens[0].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                given.AddError($"NUMBER must be a sequence number, such as 7, and not '{given.Tokens[0].Value}'.");
            return number;
        },
    };

    private static string IdQuery(ClientContext context, Argument<string> id) => $"id={Uri.EscapeDataString(context.Parsed.GetValue(id)!)}";
}
