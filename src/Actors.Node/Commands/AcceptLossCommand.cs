using System.CommandLine;
using System.Text;
using Actors.Clustering;
using Actors.Hosting.Http;
using Actors.Replication;

namespace Actors.Node.Commands;

/// <summary><c>actors accept-loss</c>: a group that has lost its quorum for good continues from its most up-to-date remaining replica.</summary>
internal static class AcceptLossCommand
{
    public static Command Create(Terminal terminal)
    {
        var yes = new Option<bool>("--yes") { Description = "Accepts the loss without a question, for scripts" };
        var from = new Option<string>("--from") { Description = "The replica from which the group continues, instead of the most up-to-date one. Needed when earlier accepted losses left two versions of the group", HelpName = "NODE" };
        var description = "Restarts a group that has lost its quorum for good, from the most up-to-date replica that can be reached. Says first what will be lost, and asks";
        return ClientCommand.Create(terminal, "accept-loss", description, [yes, from], async context =>
        {
            var path = $"/v1/groups/{context.Group}/accept-loss";
            var wanted = context.Parsed.GetValue(from) is { } node ? $"?from={Uri.EscapeDataString(node)}" : "";
            var plan = (await context.Client.RequireAsync(HttpMethod.Get, path + wanted)).As<LossDocument>();
            await terminal.Error.WriteLineAsync(plan.Warning);
            if (!context.Parsed.GetValue(yes))
                await ConfirmAsync(terminal, plan.Group);
            await context.Client.RequireAsync(HttpMethod.Post, $"{path}?from={plan.Node}&epoch={plan.Epoch}&index={plan.Index}");
            await terminal.Error.WriteLineAsync($"group '{plan.Group}' continues from {plan.Node}; 'actors status' shows the loss");
            if (plan.Group == GroupSettings.Directory.Value)
                await terminal.Error.WriteLineAsync("before it changes the view of another group, the directory asks the group's members for it; 'actors status' names the members that it waits for");
            return ExitCode.Ok;
        }, timeoutSeconds: 2 * ClusterAdmin.LeaderLimit.TotalSeconds);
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
}
