using System.CommandLine.Parsing;
using System.Text;
using System.Text.Json;
using Actors.Hosting.Http;
using Actors.Node.Commands;

namespace Actors.Node.Backups;

/// <summary>Starts a backup, restore or check on a node, and stays with that node until the end.</summary>
internal static class RemoteRun
{
    private const double DefaultTimeoutSeconds = 15;
    private const int PollMs = 250;

    private static readonly TimeSpan TidyLimit = TimeSpan.FromSeconds(2);

    /// <summary>Shows the progress, prints the warnings, and returns the result.</summary>
    /// <param name="context">The command.</param>
    /// <param name="order">What to do.</param>
    /// <param name="local">The target to lend; null for that of the node's settings.</param>
    public static async Task<IReadOnlyList<BackupEntry>> RunAsync(ClientContext context, NewRun order, LocalTarget? local)
    {
        if (local?.Key is not null && context.Client.Nodes.Any(node => node.Scheme != Uri.UriSchemeHttps && !node.IsLoopback))
            throw new CommandException(ExitCode.Usage, "--key-file sends the key to the node, so --at needs https:// or loopback");

        // The default of 'restore' is a day, because a file is restored in one request.
        var timeout = LentTarget.PollLimit + TimeSpan.FromSeconds(context.Parsed.GetResult("--timeout") is OptionResult { Implicit: false }
            ? context.Parsed.GetValue<double?>("--timeout")!.Value
            : DefaultTimeoutSeconds);
        using var any = context.Client.With(timeout);
        var path = await StartAsync(any, order with { Attended = true, Lent = local?.LoanFor(order) });
        var progress = new LatestProgress();
        var following = FollowAsync(any, path, order, local, progress);
        var run = await ProgressView.ShowAsync(context.Terminal, SucceededAsync(following), progress);
        foreach (var warning in run.Backups.SelectMany(backup => backup.Warnings))
            await context.Terminal.Error.WriteLineAsync($"warning: {warning}");
        return run.Backups;
    }

    private static async Task<RunDocument> SucceededAsync(Task<RunDocument> run) =>
        (await run).Failure is { } failure ? throw new CommandException(ExitCodeOf(failure), failure.Detail) : await run;

    private static int ExitCodeOf(RunFailure failure) => failure.Code switch
    {
        "refused" => ExitCode.Negative,
        "bad-request" or "group-not-found" => ExitCode.Usage,
        _ => ExitCode.Unavailable,
    };

    private static async Task<string> StartAsync(NodeClient client, NewRun order)
    {
        var body = JsonSerializer.Serialize(order, JsonAnswer.Options);
        var answer = await client.SendAsync(
            BackupEndpoints.Runs,
            url => new(HttpMethod.Post, url) { Content = new StringContent(body, Encoding.UTF8, "application/json") });
        return answer.IsOk ? $"{BackupEndpoints.Runs}/{Uri.EscapeDataString(answer.As<RunDocument>().Id)}"
            : answer.Code is not "no-such-path" ? throw answer.ToException()
            : throw new CommandException(ExitCode.Usage, $"{client.Preferred} has no backups of a cluster: check --at, or upgrade it");
    }

    private static async Task<RunDocument> FollowAsync(
        NodeClient client, string path, NewRun order, LocalTarget? local, LatestProgress progress)
    {
        using var stop = new CancellationTokenSource();
        var node = client.At(client.Preferred);
        var keep = order.KeepSeconds * TimeSpan.FromSeconds(1);
        var rules = local is null ? null : new LendingRules(local.Target, order.Kind is "backup", keep, local.Key);
        var lending = rules is null ? [] : new Lender(node, path, rules, stop.Token).Start();
        try
        {
            while (true)
            {
                var broken = Array.Find(lending, task => task.IsCompleted);      // the run may know a better reason, so it is asked first
                var run = (await node.RequireAsync(HttpMethod.Get, $"{path}?wait-ms={PollMs}")).As<RunDocument>();
                if (run.State is not "running")
                    return run;
                progress.Value = run.Progress;
                await (broken ?? Task.CompletedTask);
            }
        }
        catch (Exception e) when (Failure.Of(e) is { } failure)
        {
            var why = failure.ExitCode is ExitCode.Unavailable ? $"{node.Preferred.OriginalString} no longer answers" : failure.Message;
            var advice = order.Kind is "restore" ? "run the same restore again, and it continues" : "run it again";
            throw new CommandException(ExitCode.Unavailable, $"the {order.Kind} was interrupted: {why}; {advice}");
        }
        finally
        {
            await stop.CancelAsync();
            node.Dispose();     // ends the open polls
            await Task.WhenAll(lending).WaitAsync(TidyLimit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
