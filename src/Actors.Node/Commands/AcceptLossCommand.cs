using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using Actors.Clustering;
using Actors.Hosting.Http;
using Actors.Replication;

namespace Actors.Node.Commands;

/// <summary><c>actors accept-loss</c>: a group that has lost its quorum for good continues from its most up-to-date remaining replica.</summary>
internal static class AcceptLossCommand
{
    private const int AtOnce = 32;      // each group waits for an election

    public static Command Create(Terminal terminal)
    {
        var yes = new Option<bool>("--yes") { Description = "Accepts the loss without a question, for scripts" };
        var from = new Option<string>("--from")
        {
            Description = "The replica from which the group continues, instead of the most up-to-date one. Needed for two histories",
            HelpName = "NODE",
        };
        var all = new Option<bool>("--all")
        {
            Description = "Takes all stuck groups, the system groups first. The exit code is 1 while a group still waits",
        };
        var save = new Option<string>("--save")
        {
            Description = "First saves the state from which the group would continue, in a new backup file. Needs no quorum. Not for "
                + "system groups",
            HelpName = "FILE",
        };
        var description = "Restarts a group that has lost its quorum for good, from the most up-to-date replica that can be reached. Says first what will be lost, and asks";
        return ClientCommand.Create(terminal, "accept-loss", description, [yes, from, all, save], async context =>
        {
            using var input = context.Parsed.GetValue(yes) ? null : new StreamReader(terminal.Input, Encoding.UTF8);
            var wanted = context.Parsed.GetValue(from) is { } node ? $"?from={Uri.EscapeDataString(node)}" : "";
            var file = context.Parsed.GetValue(save);
            if (context.Client.Nodes.Count > 1)
                await MajoritySearch.StatusAsync(context.Client);       // a node that is cut off would give up nodes that serve
            if (context.Parsed.GetValue(all))
            {
                if (file is not null)
                    throw new CommandException(ExitCode.Usage, "--save writes the file of one group: use --group instead of --all");
                return wanted.Length > 0 || context.Parsed.GetResult("--group") is OptionResult { Implicit: false }
                    ? throw new CommandException(ExitCode.Usage, "--all takes all stuck groups: leave out --group and --from")
                    : await AcceptAllAsync(context, input);
            }

            var plan = (await context.Client.RequireAsync(HttpMethod.Get, PathOf(context.Group) + wanted)).As<LossDocument>();
            if (file is not null)
                await SaveAsync(context, plan, file);
            await AcceptAsync(context, [plan], input);
            if (plan.Group == GroupSettings.Directory.Value)
                await terminal.Error.WriteLineAsync("before it changes the view of another group, the directory asks the group's members for it; 'actors status' names the members that it waits for");
            return ExitCode.Ok;
        }, timeoutSeconds: 2 * ClusterAdmin.LeaderLimit.TotalSeconds);
    }

    private static string PathOf(string group) => $"/v1/groups/{group}/accept-loss";

    private static Task<int> SaveAsync(ClientContext context, LossDocument plan, string file) => plan.Kind is "continue"
        ? BackupCommand.WriteFileAsync(context, file, plan.Node)
        : throw new CommandException(ExitCode.Usage, $"group '{plan.Group}' has no running replica to save: leave out --save");

    private static async Task<int> AcceptAllAsync(ClientContext context, StreamReader? input)
    {
        HashSet<string> accepted = [];
        LossRoundDocument round;
        while ((round = (await context.ReadAsync("/v1/accept-loss")).As<LossRoundDocument>()).Plans.Count > 0)
        {
            if (round.Plans.FirstOrDefault(plan => !accepted.Add(plan.Group)) is { } again)
                throw new CommandException(ExitCode.Unavailable, $"group '{again.Group}' is stuck again: see 'actors status'");
            await AcceptAsync(context, round.Plans, input);
        }

        var troubles = ((await context.Client.StatusAsync()).Stuck ?? []).Select(trouble => trouble.Line);
        foreach (var line in troubles.Union(round.Refusals).DefaultIfEmpty("no group is stuck"))
            await context.Terminal.Error.WriteLineAsync(line);
        return round.Refusals.Count > 0 ? ExitCode.Negative : ExitCode.Ok;
    }

    /// <param name="input">Null when no question is asked.</param>
    private static async Task AcceptAsync(ClientContext context, IReadOnlyList<LossDocument> plans, StreamReader? input)
    {
        foreach (var plan in plans)
            await context.Terminal.Error.WriteLineAsync(plan.Warning);
        if (input is not null)
            await ConfirmAsync(context.Terminal, plans, input);
        foreach (var some in plans.Chunk(AtOnce))
        {
            foreach (var line in await Task.WhenAll(some.Select(plan => CarryOutAsync(context.Client, plan))))
                await context.Terminal.Error.WriteLineAsync(line);
        }
    }

    private static async Task<string> CarryOutAsync(NodeClient client, LossDocument plan)
    {
        var how = plan.Kind is "continue" ? $"epoch={plan.Epoch}&index={plan.Index}" : $"kind={plan.Kind}";
        await client.RequireAsync(HttpMethod.Post, $"{PathOf(plan.Group)}?from={plan.Node}&{how}");
        return plan.Kind switch
        {
            "empty" => $"group '{plan.Group}' has begun again, empty",
            "choose" => $"group '{plan.Group}' continues with the history of {plan.Node}",
            _ => $"group '{plan.Group}' continues from {plan.Node}; 'actors status' shows the loss",
        };
    }

    private static async Task ConfirmAsync(Terminal terminal, IReadOnlyList<LossDocument> plans, StreamReader input)
    {
        if (!terminal.IsInteractive)
            throw new CommandException(ExitCode.Usage, "nothing was done: add --yes to accept the loss without a question");
        var (what, word) = plans is [var one] ? ("name of the group", one.Group) : ("number of groups", TextTable.Number(plans.Count));
        await terminal.Error.WriteLineAsync($"Type the {what}, {word}, to accept the loss:");
        if (await input.ReadLineAsync() != word)
            throw new CommandException(ExitCode.Negative, "not accepted: nothing was done");
    }
}
