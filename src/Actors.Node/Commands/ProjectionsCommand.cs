using System.CommandLine;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors projections [pause|resume|rebuild|skip|accept-gap|drop-deleted|delete NAME]</c>.</summary>
internal static class ProjectionsCommand
{
    private const string Path = "/v1/projections";

    public static Command Create(Terminal terminal)
    {
        const string Description = "Prints the projections of an application, with their lag and errors";
        var command = ClientCommand.Create(terminal, "projections", Description, [], async context =>
            terminal.Print(Table((await context.ReadAsync(Path)).As<ProjectionList>().Projections)), hasGroup: false);
        command.Add(Order(terminal, "pause", "Lets a projection wait, also after restarts"));
        command.Add(Order(terminal, "resume", "Lets a paused or stopped projection continue"));
        command.Add(Rebuild(terminal));
        command.Add(Skip(terminal));
        command.Add(AcceptGap(terminal));
        command.Add(DropDeleted(terminal));
        command.Add(Delete(terminal));
        return command;
    }

    private static Command Delete(Terminal terminal)
    {
        const string Description = "Deletes a projection that the program no longer has, with its offsets and its group";
        var name = new Argument<string>("NAME") { Description = "The projection" };
        var yes = new Option<bool>("--yes") { Description = "Confirms that a rollback cannot bring its data back" };
        return ClientCommand.Create(terminal, "delete", Description, [name, yes], async context =>
        {
            var wanted = ValidName(context, name);
            if (!context.Parsed.GetValue(yes))
                throw new CommandException(ExitCode.Usage, "a deletion removes the projection's offsets and group for good: add --yes");
            await context.Client.RequireAsync(HttpMethod.Delete, $"{Path}/{wanted}?confirm={wanted}");
            await terminal.Error.WriteLineAsync($"projection {wanted} is deleted; what it has written outside the cluster stays");
            return ExitCode.Ok;
        }, hasGroup: false, timeoutSeconds: 60);
    }

    private static Command DropDeleted(Terminal terminal)
    {
        const string Description = "Frees the space of the deleted events that a projection has not read yet";
        var name = new Argument<string>("NAME") { Description = "The projection" };
        var yes = new Option<bool>("--yes") { Description = "Confirms that the projection never gets these events" };
        return ClientCommand.Create(terminal, "drop-deleted", Description, [name, yes], async context =>
        {
            var wanted = ValidName(context, name);
            if (!context.Parsed.GetValue(yes))
                throw new CommandException(ExitCode.Usage, "the projection will never get the deleted events that it lacks: add --yes");
            await context.Client.RequireAsync(HttpMethod.Post, $"{Path}/{wanted}/drop-deleted");
            await terminal.Error.WriteLineAsync($"projection {wanted} holds no deleted events now");
            return ExitCode.Ok;
        }, hasGroup: false, timeoutSeconds: 600);
    }

    private static string ValidName(ClientContext context, Argument<string> name)
    {
        var wanted = context.Parsed.GetValue(name)!;
        return Membership.Name.IsValid(wanted)
            ? wanted
            : throw new CommandException(ExitCode.Usage, $"'{wanted}' is not the name of a projection: see 'actors projections'");
    }

    private static Command Order(Terminal terminal, string verb, string description)
    {
        var name = new Argument<string>("NAME") { Description = "The projection" };
        return ClientCommand.Create(
            terminal, verb, description, [name], context => OrderAsync(terminal, context, name, verb), hasGroup: false);
    }

    private static Command Rebuild(Terminal terminal)
    {
        const string Description = "Empties a read model, and projects the events again";
        var name = new Argument<string>("NAME") { Description = "The projection" };
        var yes = new Option<bool>("--yes") { Description = "Confirms that the read model is away until it has caught up" };
        var with = new Option<bool>("--with-messages") { Description = "Sends the messages and effects of all events again" };
        var without = new Option<bool>("--without-messages")
        { Description = "Leaves out the messages and effects of the events that the projection has got before" };
        return ClientCommand.Create(terminal, "rebuild", Description, [name, yes, with, without], context =>
        {
            if (!context.Parsed.GetValue(yes))
                throw new CommandException(ExitCode.Usage, "a rebuild empties the read model, and cannot repeat deleted events: add --yes");
            var order = (context.Parsed.GetValue(with), context.Parsed.GetValue(without)) switch
            {
                (true, true) => throw new CommandException(ExitCode.Usage, "--with-messages excludes --without-messages: choose one"),
                (true, _) => "rebuild?with-messages=true",
                (_, true) => "rebuild?without-messages=true",
                _ => "rebuild",
            };
            return OrderAsync(terminal, context, name, order);
        }, hasGroup: false);
    }

    private static Command AcceptGap(Terminal terminal)
    {
        const string Description = "Lets a projection that has stopped for deleted events continue without them";
        var name = new Argument<string>("NAME") { Description = "The projection" };
        var yes = new Option<bool>("--yes") { Description = "Confirms that the read model lacks these events for good" };
        return ClientCommand.Create(terminal, "accept-gap", Description, [name, yes], context =>
        {
            if (!context.Parsed.GetValue(yes))
                throw new CommandException(ExitCode.Usage, "the read model will lack the deleted events for good: add --yes");
            return OrderAsync(terminal, context, name, "accept-gap");
        }, hasGroup: false);
    }

    private static Command Skip(Terminal terminal)
    {
        var name = new Argument<string>("NAME") { Description = "The projection" };
        var id = new Argument<string>("ID") { Description = "The persistence id" };
        var number = new Argument<string>("NUMBER") { Description = "The sequence number of the event" };
        return ClientCommand.Create(terminal, "skip", "Lets one projection pass over one event", [name, id, number], context =>
        {
            var query = $"id={Escaped(context, id)}&number={Escaped(context, number)}";
            return OrderAsync(terminal, context, name, $"skip?{query}");
        }, hasGroup: false);
    }

    private static async Task<int> OrderAsync(Terminal terminal, ClientContext context, Argument<string> name, string order)
    {
        var answer = await context.WriteAsync(HttpMethod.Post, $"{Path}/{Escaped(context, name)}/{order}");
        return terminal.Print(Table([answer.As<ProjectionEntry>()]));
    }

    private static string Escaped(ClientContext context, Argument<string> argument) =>
        Uri.EscapeDataString(context.Parsed.GetValue(argument)!);

    private static IEnumerable<string> Table(IEnumerable<ProjectionEntry> projections) => TextTable.Lines(
    [
        ["projection", "source", "slice", "state", "node", "offset", "lag", "skipped", "error"],
        .. projections.SelectMany(projection => projection.Slices.Select((slice, index) => Cells(
            projection.Name, projection.Source, TextTable.Number(index), slice.State, slice.Node, slice.Offset,
            slice.LagText(), TextTable.Number(slice.Skipped), slice.Trouble()))),
    ]);

    private static string[] Cells(params string[] texts) => Array.ConvertAll(texts, text => text is "" ? "-" : EscapedText.Escape(text));
}
