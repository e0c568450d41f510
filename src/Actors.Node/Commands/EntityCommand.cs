using System.CommandLine;
using System.Text;
using System.Text.Json;
using Actors.Hosting.Http;
using Actors.Persistence;

namespace Actors.Node.Commands;

/// <summary><c>actors entity list|show</c>.</summary>
internal static class EntityCommand
{
    private const string None = "-";
    private const double ShowSeconds = 60;

    public static Command Create(Terminal terminal) => new("entity", "The entities of an application: their states and backlogs")
    {
        List(terminal),
        Show(terminal),
    };

    public static string QueryOf(string type, string id) => $"type={Uri.EscapeDataString(type)}&id={Uri.EscapeDataString(id)}";

    private static Command List(Terminal terminal)
    {
        var type = new Argument<string?>("TYPE")
        {
            Description = "The name in AddEntity [default: prints these names]",
            DefaultValueFactory = _ => null,
        };
        var prefix = new Option<string>("--prefix") { Description = "Prints only ids that begin with this text", HelpName = "TEXT" };
        var pages = new Pages("entities", "after", LinesOfIds);
        const string Description = "Prints the ids of one type of entities";
        return JournalCommand.OfJournal(terminal, "list", Description, [type, prefix, .. pages.Options], async (context, path) =>
        {
            if (context.Parsed.GetValue(type) is not { } name)
                return terminal.Print((await context.ReadAsync($"{path}/entity-types")).As<EntityTypeList>().Types.Select(Cell));
            var query = $"type={Uri.EscapeDataString(name)}&prefix={Uri.EscapeDataString(context.Parsed.GetValue(prefix) ?? "")}";
            return await pages.PrintAsync(context, $"{path}/entities?{query}", first: "");
        });
    }

    private static Command Show(Terminal terminal)
    {
        var type = new Argument<string>("TYPE") { Description = "The name in AddEntity" };
        var id = new Argument<string>("ID") { Description = "The id of the entity" };
        var json = new Option<bool>("--json") { Description = "Prints all of it as one JSON object" };
        const string Description = "Prints the state and the last events of an entity, and its timers, messages and effects";
        return JournalCommand.OfJournal(terminal, "show", Description, [type, id, json], async (context, path) =>
        {
            var answer = await context.ReadAsync($"{path}/entity?{QueryOf(context.Parsed.GetValue(type)!, context.Parsed.GetValue(id)!)}");
            return context.Parsed.GetValue(json)
                ? terminal.Print(Encoding.UTF8.GetString(answer.Body).TrimEnd())
                : terminal.Print(LinesOf(answer.As<EntityDocument>()));
        }, ShowSeconds);
    }

    private static IEnumerable<string> LinesOfIds(IReadOnlyList<JsonElement> entities) => TextTable.Lines(
    [
        ["id", "last event"],
        .. entities.Select(each => each.Deserialize<EntityEntry>(JsonSerializerOptions.Web)!)
            .Select(string[] (each) => [Cell(each.Id), TextTable.Number(each.LastEvent) + (each.Erased ? " (erased)" : "")]),
    ]);

    private static IEnumerable<string> LinesOf(EntityDocument entity) =>
    [
        .. TextTable.Lines(
        [
            ["entity", Cell($"{entity.Type} '{entity.Id}', stored as '{entity.PersistenceId}' in group {entity.Group}")],
            ["node", entity.Node ?? "none has its shard, or that node does not answer"],
            .. entity.Holder is { } holder ? [["held by", Cell(holder)]] : Array.Empty<string[]>(),
            entity.Failure is { } failure ? ["fails", Cell(failure)] : ["state", Cell(entity.State)],
        ]),
        "",
        .. Table(["event", "time", "name", "context", "payload"], entity.Events.Select(RowOf), "it has no event"),
        "",
        .. Table(["list", "id", "sent or due", "item", "name", "context", "payload"], entity.Waiting.Select(RowOf), "nothing waits"),
        .. entity.Waiting.Where(item => item.Trouble.Length > 0).Select(item => Cell($"{item.Subject}: {item.Trouble}")),
        .. entity.Remark is { } remark ? [remark] : Array.Empty<string>(),
        .. entity.Erasure is { } erasure ? LinesOf(erasure) : [],
    ];

    private static IEnumerable<string> LinesOf(EntityErasureEntry erasure) =>
    [
        "",
        .. TextTable.Lines(
        [
            ["erasure", "place"],
            .. erasure.Done.Select(string[] (line) => ["done", Cell(line)]),
            .. erasure.Waiting.Select(string[] (line) => ["waits", Cell(line)]),
        ]),
    ];

    private static string[] RowOf(EntityEventEntry each) =>
    [
        TextTable.Number(each.Number) + (each.Skipped ? " (skipped)" : ""),
        Cell($"{each.Time:u}"), Cell(each.Name), Cell(each.Context), Cell(each.Payload),
    ];

    private static string[] RowOf(EntityWaitingEntry item) =>
        [item.List, Cell(item.Id), Cell($"{item.Time:u}"), Cell(item.Subject), Cell(item.Name), Cell(item.Context), Cell(item.Payload)];

    private static IEnumerable<string> Table(string[] heading, IEnumerable<string[]> rows, string otherwise) =>
        rows.ToList() is [_, ..] some ? TextTable.Lines([heading, .. some]) : [otherwise];

    private static string Cell(string text) => text.Length > 0 ? EscapedText.Escape(text) : None;

    private static string Cell(JsonElement? json) => json is { } value ? JournalLines.OneLine(value) : None;
}
