using System.CommandLine;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors replace-state</c>: saves the state of a replica in a file, and gives it the state of another replica.</summary>
internal static class ReplaceStateCommand
{
    private const double LimitSeconds = 3600;

    public static Command Create(Terminal terminal)
    {
        var node = new Argument<string>("NODE") { Description = "The node whose state is wrong" };
        var from = new Option<string>("--from") { Description = "The node whose state is right", HelpName = "NODE", Required = true };
        var save = new Option<string?>("--save")
        {
            Description = "The new backup file for the old state [default: GROUP-NODE-INDEX.backup]",
            HelpName = "FILE",
        };
        var yes = new Option<bool>("--yes") { Description = "Replaces the state. Without it, the command only shows the differences" };
        var description = "Gives a replica the state of another one, after it has saved the old state in a file";
        return ClientCommand.Create(terminal, "replace-state", description, [node, from, save, yes], async context =>
        {
            var target = context.Parsed.GetValue(node)!;
            var source = context.Parsed.GetValue(from)!;
            var index = await ShowDifferencesAsync(context, target, source);
            if (!context.Parsed.GetValue(yes))
                throw new CommandException(ExitCode.Usage, $"nothing was done: add --yes to give {target} the state of {source}");
            var file = context.Parsed.GetValue(save) ?? $"{context.Group}-{target}-{index}.backup";
            await BackupCommand.WriteFileAsync(context, file, target);

            var check = await PostAsync(context, $"replace-state?node={target}&from={source}");
            var (exitCode, verdict) = VerifyCommand.Verdict(check);
            terminal.Print(check.Agree ? [] : VerifyCommand.Details(check));
            await terminal.Error.WriteLineAsync($"{target} has the state of {source}; {verdict}");
            return exitCode;
        }, timeoutSeconds: LimitSeconds);
    }

    /// <summary>Returns the index of the check.</summary>
    private static async Task<long> ShowDifferencesAsync(ClientContext context, string target, string source)
    {
        if (target == source)
            throw new CommandException(ExitCode.Usage, $"{target} cannot take its own state: name another node with --from");
        var check = await PostAsync(context, "verify");
        context.Terminal.Print(VerifyCommand.Details(check));
        foreach (var node in (string[])[target, source])
        {
            var replica = check.Replicas.FirstOrDefault(each => each.Node == node)
                ?? throw new CommandException(ExitCode.Usage, $"'{node}' has no replica of group '{context.Group}': name a listed node");
            if (replica.Index != check.Index)
                throw new CommandException(ExitCode.Unavailable, $"nothing was done: {node} ({replica.Role}) has not checked its state");
        }

        return check.Index;
    }

    private static async Task<CheckDocument> PostAsync(ClientContext context, string route) =>
        (await context.Client.RequireAsync(HttpMethod.Post, $"/v1/groups/{context.Group}/{route}")).As<CheckDocument>();
}
