using System.CommandLine;
using System.Diagnostics;
using System.Text;
using Actors.Hosting.Http;
using Actors.Replication;

namespace Actors.Node.Commands;

/// <summary><c>actors accept-loss</c>: a group that has lost its quorum for good continues from its most up-to-date remaining replica.</summary>
internal static class AcceptLossCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static Command Create(Terminal terminal)
    {
        var yes = new Option<bool>("--yes") { Description = "Accepts the loss without a question, for scripts" };
        var from = new Option<string>("--from") { Description = "The replica from which the group continues, instead of the most up-to-date one. Needed when earlier accepted losses left two versions of the group", HelpName = "NODE" };
        var description = "Restarts a group that has lost its quorum for good, from the most up-to-date replica that can be reached. Says first what will be lost, and asks";
        return ClientCommand.Create(terminal, "accept-loss", description, [yes, from], async context =>
        {
            var status = await context.Client.StatusAsync(context.Group);       // also works for reserved groups, such as the directory's
            var group = status.Groups.Single();
            var chosen = Choose(group, context.Parsed.GetValue(from));
            await terminal.Error.WriteLineAsync(GivenUp(group, chosen));
            if (!context.Parsed.GetValue(yes))
                await ConfirmAsync(terminal, group.Name);
            await AcceptAsync(context, status.Nodes.Single(node => node.Name == chosen.Node), chosen);
            await terminal.Error.WriteLineAsync($"group '{group.Name}' continues from {chosen.Node}; 'actors status' shows the loss");
            if (group.Name == GroupSettings.Directory.Value)
                await terminal.Error.WriteLineAsync("before it changes the view of another group, the directory asks the group's members for it; 'actors status' names the members that it waits for");
            return ExitCode.Ok;
        });
    }

    /// <summary>The replica whose log ends last. Epochs are compared before indexes, as in an election.</summary>
    private static MemberEntry Choose(GroupEntry group, string? from)
    {
        var hint = $", because the group continues when its directory does; if most nodes of the directory are lost for good: actors accept-loss --group {GroupSettings.Directory}";
        if (group.Members.FirstOrDefault(member => Roles.Leads(member.Role)) is { } leader)
            throw new CommandException(ExitCode.Negative, $"group '{group.Name}' has a {leader.Role}, {leader.Node}: there is no loss to accept{(group.Authority == "directory" ? hint : "")}");
        if (group.Members.FirstOrDefault(member => member.Role is "middle" or "tail") is { } link)
            throw new CommandException(ExitCode.Negative, $"{link.Node} is still {link.Role} of group '{group.Name}': there is no loss to accept{hint}");

        // A replica that is not a member can be chosen too, because only its log matters.
        var candidates = group.Members.Where(member => member.LastIndex > 0 && member.Role is "backup" or "candidate" or "learner" or "sealed" or "joining")
            .OrderByDescending(member => member.LastEpoch).ThenByDescending(member => member.LastIndex).ToList();
        if (from is not null)
        {
            return candidates.Find(member => member.Node == from)
                ?? throw new CommandException(ExitCode.Negative, $"{from} has no usable replica of group '{group.Name}'; these nodes have one: {string.Join(", ", candidates.Select(member => member.Node))}");
        }

        var rivals = group.Authority == "directory" ? [] : candidates.FindAll(member => member.Role is "sealed");
        if (rivals.Count > 0)
            throw new CommandException(ExitCode.Negative, $"group '{group.Name}' has two versions after accepted losses: choose one with --from {string.Join(" or --from ", rivals.Select(member => $"{member.Node} (log ends at {member.LastEpoch}/{member.LastIndex})"))}");
        return candidates.FirstOrDefault(member => member.Role is not "joining" || group.Authority == "directory") ?? candidates.FirstOrDefault()
            ?? throw new CommandException(ExitCode.Negative, $"no replica of group '{group.Name}' that can be reached has any entries");
    }

    private static string GivenUp(GroupEntry group, MemberEntry chosen)
    {
        var lost = group.Members.Where(member => member.Role is "unreachable" or "out-of-service" or "joining").Select(member => $"{member.Node} ({member.Role})").ToArray();
        return $"Group '{group.Name}' will continue from {chosen.Node} alone, whose log ends at {chosen.LastEpoch}/{chosen.LastIndex}. Lost for ever: every write that {chosen.Node} does not have, acknowledged or not, "
            + $"and the memberships of {(lost.Length > 0 ? string.Join(", ", lost) : "all others")}. Make sure that these nodes do not run: across a network partition, both sides would answer clients until they connect again. "
            + "The nodes may come back later. They then join as new members, and entries that only they have are set aside.";
    }

    private static async Task ConfirmAsync(Terminal terminal, string group)
    {
        if (!terminal.IsInteractive)
            throw new CommandException(ExitCode.Usage, "nothing was done: add --yes to accept the loss without a question");
        await terminal.Error.WriteLineAsync($"Type the name of the group, {group}, to accept the loss:");
        using var input = new StreamReader(terminal.Input, Encoding.UTF8);
        if (await input.ReadLineAsync() != group)
            throw new CommandException(ExitCode.Negative, "not accepted: nothing was done");
    }

    private static async Task AcceptAsync(ClientContext context, NodeEntry node, MemberEntry chosen)
    {
        using var client = context.Client.At(new Uri(node.Http));
        await client.RequireAsync(HttpMethod.Post, $"/v1/groups/{context.Group}/accept-loss?epoch={chosen.LastEpoch}&index={chosen.LastIndex}");
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Patience; await Task.Delay(100))
        {
            if ((await client.StatusAsync(context.Group)).Groups.Single().Members.Any(member => Roles.Leads(member.Role)))
                return;
        }

        throw new CommandException(ExitCode.Unavailable, $"{chosen.Node} accepted the loss, but is not the primary or head {Patience.TotalSeconds} s later: see its log");
    }
}
