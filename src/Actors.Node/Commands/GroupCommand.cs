using System.CommandLine;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors group create|list|show|change|delete</c>.</summary>
internal static class GroupCommand
{
    public static Command Create(Terminal terminal) => new("group", "The groups of the cluster: create, list, show, change, delete")
    {
        CatalogCommands.Create(terminal, "group", "commit=majority or members=n1,n2,n3"),
        List(terminal),
        Show(terminal),
        Change(terminal),
        CatalogCommands.Delete(terminal, "group"),
    };

    private static Command List(Terminal terminal) => ClientCommand.Create(terminal, "list", "Prints the names of all groups, their protocols, and whether they were configured or created", [], async context =>
    {
        var answer = await context.ReadAsync("/v1/groups");
        foreach (var group in answer.As<GroupList>().Groups)
            await terminal.Text.WriteLineAsync($"{group.Name}\t{group.Protocol}\t{(group.Created ? "created" : "configured")}");
        return ExitCode.Ok;
    }, hasGroup: false);

    private static Command Show(Terminal terminal)
    {
        var name = NameArgument();
        (name.Arity, name.DefaultValueFactory) = (ArgumentArity.ZeroOrOne, _ => "default");
        return ClientCommand.Create(terminal, "show", "Prints the settings with which a group was created, and its replicas", [name], async context =>
        {
            var wanted = context.Parsed.GetValue(name)!;
            var group = (await context.ReadAsync($"/v1/groups/{Uri.EscapeDataString(wanted)}")).As<CatalogEntry>();
            await terminal.Text.WriteLineAsync($"{group.Name}: {group.Protocol}, {(group.Created ? "created" : "configured")}");
            foreach (var (key, value) in group.Settings)
                await terminal.Text.WriteLineAsync($"{key} = {value}");
            var status = await context.Client.StatusAsync(group.Name);
            if (status.Groups.FirstOrDefault(g => g.Name == wanted) is { Commit: { } commit, Reads: { } reads } now)
                await terminal.Text.WriteLineAsync($"now: {new ModeEntry(now.Protocol, commit, now.Authority, reads)}");
            if (status.Groups.FirstOrDefault(g => g.Name == wanted) is { } chain && StatusTable.IsChain(chain))
                await terminal.Text.WriteLineAsync(Drawing(chain));
            terminal.Print(StatusTable.Lines(status with { Groups = [.. status.Groups.Where(g => g.Name == wanted)] }));
            return ExitCode.Ok;
        }, hasGroup: false);
    }

    private static Command Change(Terminal terminal)
    {
        var name = NameArgument();
        Option<string>[] options =
        [
            new("--protocol") { Description = "primary-backup or chain", HelpName = "PROTOCOL" },
            new("--commit") { Description = "all or majority", HelpName = "RULE" },
            new("--authority") { Description = "self or directory", HelpName = "AUTHORITY" },
            new("--reads") { Description = "barrier, lease or any", HelpName = "GUARD" },
        ];
        return ClientCommand.Create(terminal, "change",
            "Changes the protocol of a group while clients write. Other settings stay, unless the given ones need other values. A chain "
            + "gets authority = directory, which needs commit = all. Primary-backup after a chain gets authority = self. The setting "
            + "reads becomes barrier if its value no longer fits. The leader stays on its node",
            [name, .. options], async context =>
        {
            var given = string.Join('&', from option in options let value = context.Parsed.GetValue(option) where value is not null select $"{option.Name[2..]}={Uri.EscapeDataString(value)}");
            if (given.Length == 0)
                throw new CommandException(ExitCode.Usage, "there is nothing to change: give --protocol, --commit, --authority or --reads");
            var group = context.Parsed.GetValue(name)!;
            var answer = await context.Client.SendAsync($"/v1/groups/{Uri.EscapeDataString(group)}/change?{given}", target => new HttpRequestMessage(HttpMethod.Post, target));
            return answer.IsOk ? terminal.Print($"{group}: {answer.As<ModeEntry>()}") : throw answer.ToException();
        }, hasGroup: false);
    }

    /// <summary>A running chain as text: <c>writes -> n1 head -> n2 middle -> n3 tail -> answers</c>. Nodes that are not members yet come after it.</summary>
    internal static string Drawing(GroupEntry chain)
    {
        var outside = chain.Members.Where(member => member.Role is "learner" or "joining").ToList();
        var links = chain.Members.Except(outside).Select(member => $"{member.Node} {member.Role} -> ");
        return $"writes -> {string.Concat(links)}answers{string.Concat(outside.Select(member => $"; {member.Node} {member.Role}"))}";
    }

    private static Argument<string> NameArgument() => new("NAME") { Description = "The name of the group" };
}
