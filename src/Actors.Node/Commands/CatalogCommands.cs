using System.CommandLine;
using System.Net;
using System.Text;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors keyspace</c>, and the commands <c>create</c> and <c>delete</c> that it shares with <c>actors group</c>.</summary>
internal static class CatalogCommands
{
    public static Command Keyspace(Terminal terminal) => new("keyspace", "The keyspaces of the cluster: create, list, delete")
    {
        Create(terminal, "keyspace", "shards=8 or by=range"), ListKeyspaces(terminal), Delete(terminal, "keyspace"),
    };

    public static Command Create(Terminal terminal, string kind, string examples)
    {
        var name = NameOf(kind);
        var settings = new Argument<string[]>("SETTING=VALUE")
        {
            Description = $"A setting of actors.{kind}s in HOCON, such as {examples}; all others have their defaults",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var description = $"Creates a {kind} on all nodes. It stores keys and values, unless state-machine names another one";
        return ClientCommand.Create(terminal, "create", description, [name, settings], async context =>
        {
            var given = (context.Parsed.GetValue(settings) ?? []).Select(Setting).ToList();
            if (given.GroupBy(s => s.Key).FirstOrDefault(same => same.Count() > 1) is { } twice)
                throw new CommandException(ExitCode.Usage, $"{twice.Key} is given twice");
            var wanted = new NewGroup(context.Parsed.GetValue(name), new Dictionary<string, string>(given));
            var answer = await context.Client.RequireAsync(HttpMethod.Post, $"/v1/{kind}s", () => JsonContent.Create(wanted));
            await terminal.Error.WriteLineAsync(answer.Status is HttpStatusCode.Accepted
                ? answer.Member("detail")
                : $"{kind} {wanted.Name} is ready: use it with --{kind} {wanted.Name}");
            return ExitCode.Ok;
        }, hasGroup: false);
    }

    public static Command Delete(Terminal terminal, string kind)
    {
        var name = NameOf(kind);
        var yes = new Option<bool>("--yes") { Description = "Deletes without a question, for scripts" };
        var description = $"Deletes a created or retired {kind} with all its data, and frees the disks. Asks for the name again";
        return ClientCommand.Create(terminal, "delete", description, [name, yes], async context =>
        {
            var wanted = context.Parsed.GetValue(name)!;
            if (!Membership.Name.IsValid(wanted))
                throw new CommandException(ExitCode.Usage, $"'{wanted}' is not the name of a {kind}: see 'actors {kind} list'");
            var path = $"/v1/{kind}s/{wanted}";
            var plan = (await context.Client.RequireAsync(HttpMethod.Get, $"{path}/deletion")).As<DeletionDocument>();
            await terminal.Error.WriteLineAsync(plan.Warning);
            if (!context.Parsed.GetValue(yes))
                await ConfirmAsync(terminal, kind, wanted);
            var force = plan.Force ? "&force=true" : "";
            await context.Client.RequireAsync(HttpMethod.Delete, $"{path}?confirm={wanted}&generation={plan.Generation}{force}");
            await terminal.Error.WriteLineAsync($"{kind} {wanted} is deleted; a node that is down frees its disk when it is back");
            return ExitCode.Ok;
        }, hasGroup: false, timeoutSeconds: 60);
    }

    private static Command ListKeyspaces(Terminal terminal) => ClientCommand.Create(
        terminal, "list", "Prints the names of all keyspaces, and whether they were configured or created", [], async context =>
        {
            foreach (var keyspace in (await context.ReadAsync("/v1/keyspaces")).As<KeyspaceList>().Keyspaces)
                await terminal.Text.WriteLineAsync($"{keyspace.Name}\t{(keyspace.Created ? "created" : "configured")}");
            return ExitCode.Ok;
        }, hasGroup: false);

    private static async Task ConfirmAsync(Terminal terminal, string kind, string name)
    {
        if (!terminal.IsInteractive)
            throw new CommandException(ExitCode.Usage, $"nothing was done: add --yes to delete the {kind} without a question");
        await terminal.Error.WriteLineAsync($"Type the name of the {kind}, {name}, to delete it:");
        using var input = new StreamReader(terminal.Input, Encoding.UTF8);
        if (await input.ReadLineAsync() != name)
            throw new CommandException(ExitCode.Negative, "not deleted: nothing was done");
    }

    private static Argument<string> NameOf(string kind) => new("NAME") { Description = $"The name of the {kind}" };

    private static KeyValuePair<string, string> Setting(string text) => text.IndexOf('=') is > 0 and var at
        ? new KeyValuePair<string, string>(text[..at].Trim(), text[(at + 1)..].Trim())
        : throw new CommandException(ExitCode.Usage, $"'{text}' is not a setting: write for example commit=majority");
}
