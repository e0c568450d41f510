using System.Security.Cryptography;
using Actors.Backups;
using Actors.Replication.Operations;
using Microsoft.Extensions.Logging;

namespace Actors.Hosting.Http;

/// <summary>A backup, restore or check that outlives the request which has started it.</summary>
internal sealed class PolledRun(string kind, bool isAttended, ILogger log)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly LatestProgress _progress = new();
    private readonly TaskCompletionSource<string> _cancellation = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile RunDocument? _result;
    private long _polledAt = TimeProvider.System.GetTimestamp();

    public delegate Task<IReadOnlyList<BackupSummary>> Work(
        BackupRepository repository, IProgress<BackupProgress> progress, CancellationToken stop);

    public string Id { get; } = RandomNumberGenerator.GetHexString(16, lowercase: true);

    /// <summary>Null for the target of the settings, and after the end.</summary>
    public LentTarget? Lent { get; private set; }

    /// <summary>It never fails.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    public RunDocument Document => _result ?? new(Id, kind, "running", _progress.Value, null, []);

    /// <summary>Works on the lent target, or else on <paramref name="own"/>.</summary>
    public void Start(Work work, TargetLoan? loan, BackupRepository? own, CancellationToken nodeStops) =>
        Ended = RunAsync(work, loan, own, nodeStops);

    public void Cancel(string reason) => _cancellation.TrySetResult(reason);

    public void NotePoll() => Volatile.Write(ref _polledAt, TimeProvider.System.GetTimestamp());

    private async Task RunAsync(Work work, TargetLoan? loan, BackupRepository? own, CancellationToken nodeStops)
    {
        using var stop = new CancellationTokenSource();
        using var link = nodeStops.Register(() => Cancel("the node stops"));
        using var watch = TimeProvider.System.CreateTimer(_ => CancelIfAbandoned(), null, Patience, Patience / 10);
        Lent = loan is null ? null : new LentTarget(loan.Label, stop.Token);
        var repository = loan is null ? own! : new BackupRepository(Lent!, loan.Key, loan.OldKeys ?? []);
        var working = Task.Run(() => work(repository, _progress, stop.Token), CancellationToken.None);
        var reason = await Task.WhenAny(working, _cancellation.Task) == working ? null : await _cancellation.Task;
        await stop.CancelAsync();
        (_result, Lent) = (await ResultAsync(working, reason), null);
        if (log.IsEnabled(LogLevel.Information))
            log.LogInformation("the {Kind} {Run} has ended: {Result}", kind, Id, _result.Failure?.Detail ?? _result.State);
    }

    private void CancelIfAbandoned()
    {
        if (isAttended && TimeProvider.System.GetElapsedTime(Volatile.Read(ref _polledAt)) >= Patience)
            Cancel($"its client was silent for {Patience.TotalSeconds} s");
    }

    private async Task<RunDocument> ResultAsync(Task<IReadOnlyList<BackupSummary>> working, string? whyCancelled)
    {
        try
        {
            var backups = await working;
            return Document with { State = "done", Backups = [.. backups.Select(BackupEntry.Of)] };
        }
        catch (Exception e) when (whyCancelled is not null && e is OperationCanceledException or OperationFailedException)
        {
            var advice = kind is "restore" ? ": run the same restore again, and it continues" : "";
            var failure = new RunFailure("unavailable", $"the {kind} was cancelled, because {whyCancelled}{advice}");
            return Document with { State = "cancelled", Failure = failure };
        }
        catch (Exception e)
        {
            var problem = e is KeyNotFoundException ? Problem.NoSuchGroup(e.Message) : ApiMount.ProblemOf(e);
            if (problem.Status == 500)
                log.LogError(e, "the {Kind} {Run} failed", kind, Id);
            return Document with { State = "failed", Failure = new RunFailure(problem.Code, problem.Detail) };
        }
    }
}
