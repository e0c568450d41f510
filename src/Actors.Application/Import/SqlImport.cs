using System.Data.Common;
using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Event;

namespace Actors.Persistence.Import;

/// <summary>One import on one node. One node owns it and does the work, and another one takes over when that falls silent.</summary>
internal sealed class SqlImport
{
    public const string NeedsEmptyGroup = "the import needs a journal with one group and no data of its own. For others, use JournalCopy";

    private static readonly TimeSpan BeatPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WatchPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    /// <summary>The copy stays this far behind the database. Most open transactions commit meanwhile, and so need no scan.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly SwitchGuard _guard;
    private readonly FirstRollOut? _firstRollOut;
    private readonly ImportPlan _plan;
    private readonly JournalGroups _groups;
    private readonly SqlSource _sql;
    private readonly SqlWatch _watch;
    private readonly SqlAdmission? _admission;      // null with the switch, because no actor can reach SQL then
    private readonly ImportProgress _progress;
    private readonly ILoggingAdapter _log;
    private readonly WorkPacing _retries;
    private readonly WorkPacing _scans;
    private long _token;        // 0 while this node does not own the import
    private long _attemptAt;    // a timestamp; the pause after a failure grows with the work since then
    private (long Beats, long At)? _heard;

    /// <param name="otherJournals">The SQL journals that no import reads.</param>
    public SqlImport(
        ActorSystem system, IHostedNode host, ProcessReports reports, SwitchGuard guard, ImportPlan plan, JournalGroups groups,
        IReadOnlyList<string> otherJournals)
    {
        _guard = guard;
        _plan = plan;
        _groups = groups;
        _log = Logging.GetLogger(system, typeof(SqlImport));
        _sql = plan.Open(system.Settings.Config, _time);
        Node = host.Node.Id is { IsNone: false } node ? node.Value : "a client node";
        _admission = plan.Options.Switch ? null : new SqlAdmission(system, plan);
        _firstRollOut = _admission is null ? null : new FirstRollOut(system, host, reports, plan.Options, _admission);
        _progress = new ImportProgress(plan.Options, otherJournals, _sql.Timeouts, _time, _log);
        _watch = new SqlWatch(_sql, _time);
        _retries = new WorkPacing(_time, TimeSpan.FromSeconds(1), factor: 2);
        _scans = new WorkPacing(_time, TimeSpan.FromSeconds(5), factor: 20);
    }

    public string Node { get; }

    /// <inheritdoc cref="SqlAdmission.Refusal"/>
    public string? Refusal => _admission?.Refusal;

    public ImportReport Report() => _admission?.Obstacle is { } obstacle
        ? _progress.ReportHeld(Node, obstacle, isRefused: Refusal is not null)
        : _progress.Report(Node, runs: Volatile.Read(ref _token) != 0);

    public void Start(Jobs jobs)
    {
        _progress.LogStart();
        jobs.Repeat($"import {_plan.Options.Source.Journal}", Pause, RoundAsync);
        jobs.Repeat($"keep the import of {_plan.Options.Source.Journal}", BeatPause, _ => BeatAsync());
        if (_admission is null)
            return;
        jobs.Start($"look for the journal {_plan.Options.Group}", _firstRollOut!.RunAsync);
        jobs.Repeat($"ask whether {_plan.Options.Group} has switched", BeatPause, async _ =>
            await _admission.ReviewAsync(await TargetAsync().ConfigureAwait(false)).ConfigureAwait(false));
    }

    public async Task<ImportVerification> VerifyAsync(CancellationToken stop)
    {
        try
        {
            var client = await _groups.UngatedAsync(0).ConfigureAwait(false);
            return await new VerificationRun(_sql, new ImportTarget(client), stop).RunAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is DbException or InvalidDataException)
        {
            var advice = e is DbException { IsTransient: true } ? "; the database did not answer, so verify again" : "";
            throw new OperationFailedException(Outcome.Failed, ImportProgress.LineOf(e) + advice);
        }
    }

    private async Task<ImportTarget> TargetAsync() => new(await _groups.UngatedAsync(0).ConfigureAwait(false));

    private async Task BeatAsync()
    {
        if (Volatile.Read(ref _token) is not 0 and var token)
        {
            var journal = await TargetAsync().ConfigureAwait(false);
            _progress.State = await new ImportWriter(journal.Client, token).SubmitAsync(ImportStep.Beat).ConfigureAwait(false);
        }
    }

    private async Task RoundAsync(CancellationToken stop)
    {
        if (!_retries.IsDue)
            return;
        _attemptAt = _time.GetTimestamp();
        try
        {
            await StepAsync(stop).ConfigureAwait(false);
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            // After a failure of the group, the next round shows whether another node has taken over.
            _progress.Fail(e, isPassing: e is OperationFailedException);
            if (e is not OperationFailedException)
                _retries.Done(_attemptAt, longest: TimeSpan.FromSeconds(30));
        }
    }

    private async Task StepAsync(CancellationToken stop)
    {
        var journal = await TargetAsync().ConfigureAwait(false);
        var layout = await journal.Client.LayoutAsync().ConfigureAwait(false);
        if (layout.Import is ImportPhase.None && (await journal.Client.ReadIdsAsync(long.MaxValue).ConfigureAwait(false)).Last > 0)
        {
            // Another node may have begun since the first query.
            if ((await journal.Client.LayoutAsync().ConfigureAwait(false)).Import is not ImportPhase.None)
                return;
            _plan.Refuse();
            throw new InvalidDataException(NeedsEmptyGroup);
        }

        var state = _progress.State = await journal.StateAsync().ConfigureAwait(false);
        if (state.Phase is not ImportPhase.Switched && MayClaim(state))
        {
            await RunAsync(journal, stop).ConfigureAwait(false);
            return;
        }

        Volatile.Write(ref _token, 0);
        if (state.Phase is ImportPhase.Switched && _plan.Options.Switch)
        {
            await WatchAsync(journal, state, stop).ConfigureAwait(false);
            return;
        }

        _progress.Succeed();
        await Task.Delay(BeatPause, _time, stop).ConfigureAwait(false);
    }

    private async Task WatchAsync(ImportTarget journal, ImportState state, CancellationToken stop)
    {
        if (!state.HasDiverged && await _watch.HasWritesAsync(journal, state, stop).ConfigureAwait(false))
            _progress.State = await new ImportWriter(journal.Client, token: 0).SubmitAsync(ImportStep.Diverge).ConfigureAwait(false);
        _progress.Watched();
        await Task.Delay(WatchPause, _time, stop).ConfigureAwait(false);
    }

    private bool MayClaim(ImportState state)
    {
        if (_heard?.Beats != state.Beats)
            _heard = (state.Beats, _time.GetTimestamp());
        var isFree = state.Owner == 0 || state.Owner == _token || _time.GetElapsedTime(_heard.Value.At) > Silence;
        return isFree || (_plan.Options.Switch && !state.OwnerSwitches);
    }

    /// <summary>Each run has its own token, so that no delayed command of an earlier one is applied.</summary>
    private async Task RunAsync(ImportTarget journal, CancellationToken stop)
    {
        var wasOwner = _progress.State.Owner == _token;
        var token = Random.Shared.NextInt64(1, long.MaxValue);
        var state = await new ImportWriter(journal.Client, token).ClaimAsync(_plan.Options.Switch).ConfigureAwait(false);
        Volatile.Write(ref _token, token);
        var run = new ImportRun(_sql, journal, token, _progress.State = state);
        _progress.Begin(wasOwner);
        ScanSoon();
        while (run.State.Phase is ImportPhase.Importing && !_progress.ShowsOtherOwner(token, state.Beats))
        {
            _attemptAt = _time.GetTimestamp();
            if (!_plan.Options.Switch || !await TrySwitchAsync(run, stop).ConfigureAwait(false))
                await FollowAsync(run, stop).ConfigureAwait(false);
        }
    }

    /// <summary>The database may have lost rows, and used their numbers again. The import is not ready until a scan has looked.</summary>
    private void ScanSoon()
    {
        _scans.Reset();
        _progress.ForgetScan();
    }

    private async Task FollowAsync(ImportRun run, CancellationToken stop)
    {
        var start = _time.GetTimestamp();
        var end = await run.EndAsync(stop).ConfigureAwait(false);
        if (end < _progress.End)
            ScanSoon();
        _progress.End = end;
        if (_progress.HasScanned)
            await run.CompareAsync(Settling, stop).ConfigureAwait(false);
        if (Settling - _time.GetElapsedTime(start) is { Ticks: > 0 } rest)
            await Task.Delay(rest, _time, stop).ConfigureAwait(false);
        await run.CopyAsync(end, stop).ConfigureAwait(false);
        _progress.CaughtUp(start);
        if (_scans.IsDue)
        {
            start = _time.GetTimestamp();
            var scan = await run.ScanAsync(stop).ConfigureAwait(false);
            if (!scan.IsCut)
                _scans.Done(start);
            await run.RepairAsync(scan, stop).ConfigureAwait(false);
            if (!scan.IsCut)
                _progress.Scanned(start);
        }

        _progress.Succeed();
    }

    /// <returns>False while a member may write to SQL.</returns>
    private async Task<bool> TrySwitchAsync(ImportRun run, CancellationToken stop)
    {
        var obstacle = await _guard.FindObstacleAsync(_plan.Options).ConfigureAwait(false);
        _progress.Obstacle = obstacle;
        _sql.Rate.IsLifted = obstacle is null;
        if (obstacle is not null)
            return false;
        _progress.End = await run.EndAsync(stop).ConfigureAwait(false);
        var totals = await run.CatchUpAsync(stop).ConfigureAwait(false);
        _progress.Succeed();
        if (totals is { } equal && await _guard.FindObstacleAsync(_plan.Options).ConfigureAwait(false) is null)
        {
            await run.SwitchAsync(equal).ConfigureAwait(false);
            (_progress.State, _sql.Rate.IsLifted) = (run.State, false);
            _log.Info("the journal '{0}' has switched from SQL, with {1} events", _plan.Options.Group, run.State.Events);
        }

        return true;
    }
}
