using System.CommandLine;
using System.CommandLine.Parsing;
using Actors.Hosting.Http;
using Actors.Replication;

namespace Actors.Node.Commands;

/// <summary><c>actors backlog [run|drop|return LIST]</c>: the messages, timers and effects of a group or keyspace.</summary>
internal static class BacklogCommand
{
    private const double ChangeSeconds = 600;

    public static Command Create(Terminal terminal)
    {
        var limit = NumberOption.Create("--limit", "How many items of each list to print", 20, 1, BacklogEndpoints.MostItems, "N");
        var entity = EntityOption();
        var command = ClientCommand.Create(
            terminal, "backlog", "Prints the oldest messages, timers and effects that wait", [limit, entity],
            context => PrintAsync(context, BacklogOf(context, entity), context.Parsed.GetValue(limit)!.Value), hasKeyspace: true);
        command.Add(Change(terminal, "run",
            "Lets paused or parked items run, or tries failed effects again. With --id, an effect begins again even while its call runs",
            Id()));
        command.Add(Change(terminal, "drop", "Gives up a list, one item, or the messages for one target. No sender is told", Id(), To()));
        command.Add(Change(terminal, "return", "Returns the messages for one target. A target that exists may have applied some", To()));
        return command;

        static Option<string?> Id() => new("--id") { Description = "One item [default: all of the list]", HelpName = "ID" };

        static Option<string?> To() => new("--to") { Description = "The group or keyspace for which the messages wait", HelpName = "NAME" };
    }

    private static Option<string[]> EntityOption() => new("--entity")
    {
        Description = "Only the items of one entity, and the messages to and from it. --group then names another journal",
        HelpName = "TYPE ID",
        Arity = new ArgumentArity(2, 2),
        AllowMultipleArgumentsPerToken = true,
    };

    private static Backlog BacklogOf(ClientContext context, Option<string[]> entity)
    {
        if (context.Parsed.GetValue(entity) is not [var type, var id])
            return new Backlog($"{context.Path}/backlog", Query: "");
        string[] others = ["--keyspace", "--id", "--to"];
        var given = context.Parsed.CommandResult.Children.OfType<OptionResult>().Where(each => !each.Implicit)
            .Select(each => each.Option.Name);
        if (given.Intersect(others).FirstOrDefault() is { } other)
            throw new CommandException(ExitCode.Usage, $"--entity and {other} cannot both be given");
        var journal = given.Contains("--group") ? context.Group : JournalCommand.DefaultJournal;
        return new Backlog($"/v1/journals/{journal}/entity/backlog", $"&{EntityCommand.QueryOf(type, id)}");
    }

    private static async Task<int> PrintAsync(ClientContext context, Backlog backlog, int limit)
    {
        List<string[]> rows = [["list", "id", "sent or due", "item"]];
        foreach (var list in BacklogEndpoints.Lists)
        {
            var items = await ReadAsync(context, backlog, list, limit);
            rows.AddRange(items.Select(string[] (item) => [list, item.Id, $"{item.Time:u}", item.Text.ReplaceLineEndings(" ")]));
        }

        context.Terminal.Print(TextTable.Lines(rows));
        return ExitCode.Ok;
    }

    private static async Task<IReadOnlyList<BacklogItem>> ReadAsync(ClientContext context, Backlog backlog, string list, int limit) =>
        (await context.ReadAsync($"{backlog.Path}?list={list}&limit={limit}{backlog.Query}")).As<BacklogDocument>().Items;

    private static async Task WarnAsync(ClientContext context, Backlog backlog, string query)
    {
        var items = (await context.ReadAsync($"{backlog.Path}?{query}&limit=1")).As<BacklogDocument>().Items;
        if (items is [{ Warning: [_, ..] warning }])
            await context.Terminal.Error.WriteLineAsync($"warning: {warning}");
    }

    private static Command Change(Terminal terminal, string name, string description, params Option<string?>[] filters)
    {
        var list = new Argument<string>("LIST") { Description = "The list, such as paused, parked, effects or messages" };
        var entity = EntityOption();
        return ClientCommand.Create(terminal, name, description, [list, .. filters, entity], async context =>
        {
            var backlog = BacklogOf(context, entity);
            var one = string.Concat(filters.Select(filter =>
                context.Parsed.GetValue(filter) is { } text ? $"&{filter.Name.TrimStart('-')}={Uri.EscapeDataString(text)}" : ""));
            var query = $"list={Uri.EscapeDataString(context.Parsed.GetValue(list)!)}{backlog.Query}";
            if (name is "run")
                await WarnAsync(context, backlog, query);
            var path = $"{backlog.Path}/{name}?{query}{one}";
            await terminal.Text.WriteLineAsync($"{(await context.WriteAsync(HttpMethod.Post, path)).As<BacklogChange>().Count}");
            return ExitCode.Ok;
        }, hasKeyspace: true, timeoutSeconds: ChangeSeconds);
    }

    /// <param name="Query">The parameters that choose an entity; usually empty.</param>
    private sealed record Backlog(string Path, string Query);
}
