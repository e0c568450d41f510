using System.CommandLine;
using System.Globalization;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors projections [pause|resume|rebuild|delete NAME]</c>.</summary>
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
        command.Add(Order(terminal, "rebuild", "Empties a read model, and projects the events that the journal still has", erases: true));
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
            var wanted = context.Parsed.GetValue(name)!;
            if (!Membership.Name.IsValid(wanted))
                throw new CommandException(ExitCode.Usage, $"'{wanted}' is not the name of a projection: see 'actors projections'");
            if (!context.Parsed.GetValue(yes))
                throw new CommandException(ExitCode.Usage, "a deletion removes the projection's offsets and group for good: add --yes");
            await context.Client.RequireAsync(HttpMethod.Delete, $"{Path}/{wanted}?confirm={wanted}");
            await terminal.Error.WriteLineAsync($"projection {wanted} is deleted; what it has written outside the cluster stays");
            return ExitCode.Ok;
        }, hasGroup: false, timeoutSeconds: 60);
    }

    private static Command Order(Terminal terminal, string verb, string description, bool erases = false)
    {
        var name = new Argument<string>("NAME") { Description = "The projection" };
        var yes = new Option<bool>("--yes") { Description = "Confirms that the read model loses what deleted events have added to it" };
        return ClientCommand.Create(terminal, verb, description, erases ? [name, yes] : [name], async context =>
        {
            if (erases && !context.Parsed.GetValue(yes))
                throw new CommandException(ExitCode.Usage, "a rebuild empties the read model, and cannot repeat deleted events: add --yes");
            var answer = await context.WriteAsync(HttpMethod.Post, $"{Path}/{Uri.EscapeDataString(context.Parsed.GetValue(name)!)}/{verb}");
            return terminal.Print(Table([answer.As<ProjectionEntry>()]));
        }, hasGroup: false);
    }

    private static IEnumerable<string> Table(IEnumerable<ProjectionEntry> projections) => TextTable.Lines(
    [
        ["projection", "source", "slice", "state", "node", "offset", "lag", "skipped", "error"],
        .. projections.SelectMany(projection => projection.Slices.Select((slice, index) => Cells(
            projection.Name, projection.Source, TextTable.Number(index), slice.State, slice.Node, slice.Offset,
            slice.LagSeconds.ToString("0.### s", CultureInfo.InvariantCulture), TextTable.Number(slice.Skipped), slice.Error))),
    ]);

    private static string[] Cells(params string[] texts) => Array.ConvertAll(texts, text => text is "" ? "-" : EscapedText.Escape(text));
}
