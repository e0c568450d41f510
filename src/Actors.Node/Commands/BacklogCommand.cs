using System.CommandLine;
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
        var command = ClientCommand.Create(
            terminal, "backlog", "Prints the oldest messages, timers and effects that wait", [limit],
            context => PrintAsync(context, context.Parsed.GetValue(limit)!.Value), hasKeyspace: true);
        command.Add(Change(terminal, "run",
            "Lets paused or parked items run, or tries failed effects again. With --id, an effect begins again even while its call runs",
            Id()));
        command.Add(Change(terminal, "drop", "Gives up a list, one item, or the messages for one target. No sender is told", Id(), To()));
        command.Add(Change(terminal, "return", "Returns the messages for one target. A target that exists may have applied some", To()));
        return command;

        static Option<string?> Id() => new("--id") { Description = "One item [default: all of the list]", HelpName = "ID" };

        static Option<string?> To() => new("--to") { Description = "The group or keyspace for which the messages wait", HelpName = "NAME" };
    }

    private static async Task<int> PrintAsync(ClientContext context, int limit)
    {
        List<string[]> rows = [["list", "id", "sent or due", "item"]];
        foreach (var list in BacklogEndpoints.Lists)
        {
            var items = await ReadAsync(context, list, limit);
            rows.AddRange(items.Select(string[] (item) => [list, item.Id, $"{item.Time:u}", item.Text.ReplaceLineEndings(" ")]));
        }

        context.Terminal.Print(TextTable.Lines(rows));
        return ExitCode.Ok;
    }

    private static async Task<IReadOnlyList<BacklogItem>> ReadAsync(ClientContext context, string list, int limit)
    {
        try
        {
            return (await context.ReadAsync($"{context.Path}/backlog?list={list}&limit={limit}")).As<BacklogDocument>().Items;
        }
        catch (CommandException e) when (list is "effects" && e.ExitCode is ExitCode.Usage)
        {
            return [];      // a node of an earlier release lacks this list
        }
    }

    private static async Task WarnAsync(ClientContext context, string query)
    {
        var items = (await context.ReadAsync($"{context.Path}/backlog?{query}&limit=1")).As<BacklogDocument>().Items;
        if (items is [{ Warning: [_, ..] warning }])
            await context.Terminal.Error.WriteLineAsync($"warning: {warning}");
    }

    private static Command Change(Terminal terminal, string name, string description, params Option<string?>[] filters)
    {
        var list = new Argument<string>("LIST") { Description = "The list, such as paused, parked, effects or messages" };
        return ClientCommand.Create(terminal, name, description, [list, .. filters], async context =>
        {
            var one = string.Concat(filters.Select(filter =>
                context.Parsed.GetValue(filter) is { } text ? $"&{filter.Name.TrimStart('-')}={Uri.EscapeDataString(text)}" : ""));
            var query = $"list={Uri.EscapeDataString(context.Parsed.GetValue(list)!)}";
            if (name is "run")
                await WarnAsync(context, query);
            var path = $"{context.Path}/backlog/{name}?{query}{one}";
            await terminal.Text.WriteLineAsync($"{(await context.WriteAsync(HttpMethod.Post, path)).As<BacklogChange>().Count}");
            return ExitCode.Ok;
        }, hasKeyspace: true, timeoutSeconds: ChangeSeconds);
    }
}
