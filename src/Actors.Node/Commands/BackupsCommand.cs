using System.CommandLine;
using System.Text.Json;
using Actors.Backups;
using Actors.Hosting.Http;
using Actors.Node.Backups;

namespace Actors.Node.Commands;

/// <summary><c>actors backups list</c> and <c>actors backups check</c>. With a target, they need no cluster.</summary>
internal static class BackupsCommand
{
    private const string Target = "TARGET";

    public static Command Create(Terminal terminal) => new("backups", "Lists and checks backups") { List(terminal), Check(terminal) };

    private static Argument<string?> TargetArgument() =>
        new(Target) { Description = TargetOptions.Description, Arity = ArgumentArity.ZeroOrOne };

    private static Command List(Terminal terminal)
    {
        var (target, json) = (new TargetOptions(), new Option<bool>("--json") { Description = "Prints the JSON document of /v1/backups" });
        Symbol[] symbols = [TargetArgument(), target.KeyFile, target.Endpoint, json];
        return ClientCommand.Create(terminal, "list",
            "Lists the backups of all clusters, oldest first. Reads only the manifests. With TARGET, it needs no cluster",
            symbols, async context =>
        {
            using var local = target.Open(context.Parsed, Target);
            var list = local is null
                ? (await context.ReadAsync("/v1/backups")).As<BackupList>()
                : await BackupList.OfAsync(local.Repository, default);
            terminal.Print(context.Parsed.GetValue(json)
                ? [JsonSerializer.Serialize(list, JsonAnswer.Options)]
                : [.. BackupLines.Table(list.Backups), .. BackupLines.Table(list.Spans), .. BackupLines.Table(list.Timelines)]);
            return Verdict(list.Backups);
        }, hasGroup: false, timeoutSeconds: 120);
    }

    private static Command Check(Terminal terminal)
    {
        var target = new TargetOptions();
        var backup = new Option<string?>("--backup") { Description = "Checks only this backup and its increments", HelpName = "ID" };
        Symbol[] symbols = [TargetArgument(), backup, target.KeyFile, target.Endpoint];
        return ClientCommand.Create(terminal, "check",
            "Reads every chunk, and fails if a backup is damaged. With TARGET, it needs no cluster", symbols, async context =>
        {
            using var local = target.Open(context.Parsed, Target);
            var (id, progress) = (context.Parsed.GetValue(backup), new LatestProgress());
            var backups = local is null
                ? await RemoteRun.RunAsync(context, new NewRun("check") { Backup = id }, null)
                : [.. (await ProgressView.ShowAsync(terminal, local.Repository.CheckAsync(id, progress), progress)).Select(BackupEntry.Of)];
            terminal.Print(backups.Select(each => $"{each.Id}  {(each.Damage is "" ? GoodLine(each, backups) : each.Damage)}"));
            foreach (var warning in local is null ? [] : backups.SelectMany(each => each.Warnings))      // a remote run has printed them
                await terminal.Error.WriteLineAsync($"warning: {warning}");
            return Verdict(backups);
        }, hasGroup: false);
    }

    // The first bad increment of a backup follows it.
    private static string GoodLine(BackupEntry backup, IEnumerable<BackupEntry> all)
    {
        var next = all.SkipWhile(each => each != backup).ElementAtOrDefault(1)?.Id ?? "";
        var hasGoodIncrements = backup.Increments > 0 && !BackupSerial.IsOfIncrement(next);
        return $"good: {BackupLines.Content(backup)}" + (hasGoodIncrements ? $", and {backup.Increments} increments" : "");
    }

    private static int Verdict(IReadOnlyList<BackupEntry> backups) => backups.Count(each => each.Damage.Length > 0) is > 0 and var damaged
        ? throw new CommandException(ExitCode.Negative, $"{damaged} of {backups.Count} backups cannot be restored")
        : ExitCode.Ok;
}
