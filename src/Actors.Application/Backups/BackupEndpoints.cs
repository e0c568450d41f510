using Actors.Backups;
using Actors.Clustering;
using Actors.Replication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static Actors.Hosting.Http.ApiContent;

namespace Actors.Hosting.Http;

/// <summary>The routes below <c>/v1/backups</c>. A node opens only the target of its settings, never one that a request names.</summary>
internal sealed class BackupEndpoints(IClusterAdmin admin, NodeInfo self, IHostApplicationLifetime lifetime, ILogger<BackupEndpoints> log)
{
    public const string Runs = "/v1/backups/runs";

    private const string Run = Runs + "/{run}";
    private const int MostRunning = 4;
    private const int MostRemembered = 32;
    private const int LongestWaitMs = 5000;

    private readonly List<PolledRun> _runs = [];

    private BackupRepository Own => admin.Backups ?? throw new ProblemException(new Problem(
        400, "bad-request", $"{self.Name} has no actors.backup.to: set it, or give the command a folder or an s3:// address"));

    public static ApiRoute[] Routes() =>
    [
        new("GET", "/v1/backups", Right.Operate, "listBackups", "Lists the backups in the target of the settings.",
            r => Of(r).ListAsync(r.Context)) { Answer = Json<BackupList>() },
        new("GET", "/v1/backups/status", Right.Read, "getBackupStatus", "Reports the last good backup, and what runs now.",
            r => Of(r).StatusAsync(r.Context)) { Answer = Json<BackupState>() },
        new("GET", Runs, Right.Operate, "listRuns", "Lists the recent runs of this node.",
            r => Of(r).ListRunsAsync(r.Context)) { Answer = Json<RunList>() },
        new("POST", Runs, Right.Operate, "startRun",
            "Starts a backup, a restore or a check. The kind is backup, restore or check. The first two need a scope: all, or keyspace, "
            + "group or journal with a name. Most other members are the options of 'actors backup' and 'actors restore'. An attended run "
            + "is cancelled when nobody has polled it for 10 s. The node opens only its actors.backup.to. With lent, the client reads and "
            + "writes the files instead: see takeFileRequest.",
            r => Of(r).StartAsync(r)) { Body = Json<NewRun>(), Answers = [(202, Json<RunDocument>())] },
        new("GET", Run, Right.Operate, "getRun",
            "Reports the progress or the result of a run. Its state is running, done, failed or cancelled. A check that finds damage is "
            + "done, and says so in damage. Only the node that has started the run knows it, until it restarts.",
            r => Of(r).PollAsync(r.Context))
        { Parameters = [ApiParameter.Number("wait-ms")], Answer = Json<RunDocument>(), IsRoutine = true },
        new("DELETE", Run, Right.Operate, "cancelRun",
            "Cancels a run. Groups that a restore has closed stay closed until the same restore is run again.",
            r => Of(r).CancelAsync(r)) { Answer = Json<RunDocument>() },
        new("POST", Run + "/requests", Right.Operate, "takeFileRequest",
            "Takes the next request to a lent target. The header Actors-File-Request is NUMBER VERB MAX-BYTES /PATH, and the verb is "
            + "list, read, write or delete. For write, the body is the file. After a second without a request, the answer is 204. Several "
            + "requests may be open at once. A broken poll cancels the run.",
            r => Of(r).SendRequestAsync(r.Context)) { Answers = [(200, Bytes), (204, null)], IsRoutine = true },
        new("PUT", Run + "/requests/{request}", Right.Operate, "answerFileRequest",
            "Answers a request to a lent target. It needs a Content-Length. The body is the file for read, and one name on each line "
            + "for list. If the request had the header Actors-File-Sizes, a tab and the size may follow each name, and then a tab and the "
            + "word unreadable. A backup reuses no chunk without a size. Send result=missing for a missing file, or result=failed with "
            + "the reason as the body. With Actors-File-Transient: true, the node asks again after a failure.",
            r => Of(r).Find(r.Context).Lent?.TakeAnswerAsync(r.Context) ?? NothingAsync(r.Context))
        { Parameters = ["result"], Body = Bytes, IsRoutine = true },
    ];

    private static BackupEndpoints Of(ApiRequest request) => request.Get<BackupEndpoints>();

    // The pause keeps a client from spinning until it learns that the run has ended.
    private static Task NothingAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.Delay(LentTarget.PollLimit, context.RequestAborted);
    }

    private static async Task AnswerAsync(HttpContext context, PolledRun run, long waitMs)
    {
        await run.Ended.WaitAsync(TimeSpan.FromMilliseconds(waitMs), context.RequestAborted)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await context.AnswerAsync(run.Document);
    }

    private async Task ListAsync(HttpContext context)
    {
        _ = new Query(context);
        await context.AnswerAsync(await BackupList.OfAsync(Own, context.RequestAborted));
    }

    private async Task StatusAsync(HttpContext context)
    {
        _ = new Query(context);
        await context.AnswerAsync(BackupState.Of(await admin.BackupStatusWithAgesAsync()));
    }

    private Task ListRunsAsync(HttpContext context)
    {
        _ = new Query(context);
        lock (_runs)
            return context.AnswerAsync(new RunList(_runs.ConvertAll(run => run.Document)));
    }

    private async Task StartAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        var order = await RunOrders.ReadAsync(request.Context.Request);
        var run = new PolledRun(order.Kind, order.Attended is true || order.Lent is not null, log);
        lock (_runs)
        {
            if (_runs.Count(each => !each.Ended.IsCompleted) >= MostRunning)
                throw new ProblemException(Problem.Of(Outcome.Overloaded, $"{self.Name} has {MostRunning} runs: wait until one has ended"));
            run.Start(RunOrders.WorkOf(order, admin), order.Lent, order.Lent is null ? Own : null, lifetime.ApplicationStopping);
            _runs.Add(run);
            if (_runs.Count > MostRemembered)
                _runs.Remove(_runs.First(each => each.Ended.IsCompleted));
        }

        var (subject, target) = ($"{order.Scope ?? "backups"} {order.Name}".TrimEnd(), order.Lent?.Label ?? Own.Name);
        if (log.IsEnabled(LogLevel.Information))
            log.LogInformation("{Caller} starts the {Kind} {Run}: {Subject}, {Place}", request.Caller, order.Kind, run.Id, subject, target);
        request.Context.Response.StatusCode = StatusCodes.Status202Accepted;
        await request.Context.AnswerAsync(run.Document);
    }

    private Task PollAsync(HttpContext context)
    {
        var (waitMs, run) = (new Query(context, "wait-ms").Number("wait-ms", 0, LongestWaitMs, absent: 0), Find(context));
        run.NotePoll();
        return AnswerAsync(context, run, waitMs);
    }

    private Task CancelAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        var run = Find(request.Context);
        run.Cancel($"{request.Caller} asked for that");
        return AnswerAsync(request.Context, run, LongestWaitMs);
    }

    private async Task SendRequestAsync(HttpContext context)
    {
        _ = new Query(context);
        var run = Find(context);
        if (run.Lent is not { } lent)
        {
            await NothingAsync(context);
            return;
        }

        using var link = context.RequestAborted.Register(() => run.Cancel("its client has gone"));
        await lent.SendRequestAsync(context);
    }

    private PolledRun Find(HttpContext context)
    {
        var id = (string)context.Request.RouteValues["run"]!;
        lock (_runs)
        {
            return _runs.Find(run => run.Id == id) ?? throw new ProblemException(
                new Problem(404, "run-not-found", $"{self.Name} has no such run: only its own node knows a run, until that node restarts"));
        }
    }
}
