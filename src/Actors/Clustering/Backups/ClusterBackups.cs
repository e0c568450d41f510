using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Timing;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>Starts backups and restores on this node: for an operator, by the schedule, and at the cluster's first start.</summary>
/// <remarks>Every node with the settings tries, and the <see cref="BackupLock"/> lets one of them work.</remarks>
internal sealed class ClusterBackups(IGroupHost self, ClusterMetadata metadata, NodeParts parts, Func<Catalog?> catalog)
{
    private const int RetriesPerIncrement = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestorePause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(5);

    private readonly BackupSchedule _backups = new(parts.Time);
    private readonly BackupSchedule _increments = new(parts.Time);
    private readonly NewestPoint _newest = new(self, metadata.Local, parts.Time);
    private readonly ClusterTimeEstimate _clusterTime = new(self, parts.Time);
    private readonly long _startedAt = parts.Time.GetTimestamp();
    private string _whyNotRestored = "";
    private bool _hasLoggedIgnoredRestore;
    private int? _process;

    public BackupPlan Plan => parts.Backups;

    /// <summary>The target of the settings. Its listings mark the backups of a twin.</summary>
    public BackupRepository? Repository => Plan.To?.OwnedBy(Owner);

    public BackupStatus Status => BackupRecord.In(Copy) is var record && record.LastGoodId.Length > 0
        ? StatusOf(record) with
        {
            LastGoodId = record.LastGoodId,
            LastGoodTime = _newest.BackupTime,
            LastPointTime = _newest.Time,
        }
        : StatusOf(record);

    /// <summary>The ages are unknown until <see cref="CompareClocksAsync"/> has heard most nodes once.</summary>
    public BackupStatus StatusWithAges =>
        (Status, _clusterTime.Now) switch
        {
            ({ LastGoodId: not "" } status, { } now) => _newest.WithAges(status, now),
            var (status, _) => status,
        };

    public BackupClients NewClients() => new(metadata.Local, parts);

    /// <summary>Asks for the time of the other nodes, if there is a backup whose age needs it.</summary>
    public Task CompareClocksAsync(CancellationToken stop) =>
        BackupRecord.In(Copy).LastGoodId is "" ? Task.CompletedTask : _clusterTime.RenewAsync(stop);

    private RootCopy Copy => metadata.Local.Copy;

    private BackupRecord Increments => BackupRecord.In(Copy, BackupRecord.IncrementsKey);

    private int Process => _process ??= parts.Random.Next();

    private bool HasDataToSave => Copy.Groups.Keys.Any(ReservedGroups.HasUserData) && !AwaitsRestore;

    private BackupOwner? Owner => metadata.Local.Identity is { } identity
        ? new BackupOwner(ClusterIdentity.TextOf(identity.Id), id => BackupLedger.HasRecorded(Copy, id), ParentRecord.In(Copy))
        : null;

    private bool AwaitsRestore => RestoreRecord.In(Copy, RestoreRecord.First) is { Phase: not RestorePhase.Done };

    public void Start()
    {
        if (Plan.Every is not null)
            Repeat(BackupRecord.Key, "the scheduled backup", IsBackupDue, BackUpAsync);
        if (Plan.IncrementEvery is not null)
            Repeat(BackupRecord.IncrementsKey, "the increment", IsIncrementDue, SaveIncrementAsync);
        if (Plan.RestoreFrom is not null)
            self.Jobs.Repeat("restore at the first start", Pause, RestoreFirstAsync);
    }

    public Task<BackupSummary> BackupAsync(
        BackupRepository to, BackupOptions options, IProgress<BackupProgress>? progress, CancellationToken cancellation)
    {
        RequireValid(options.Selection);
        Require(options.BytesPerSecond is null or >= 0, "the bytes per second must be above 0, or 0 for no limit");
        Require(options.Keep is null or { Ticks: > 0 }, "keep must be above 0");
        Require(options.Keep is null || options.Selection.Scope is BackupScope.All, "only a backup of everything removes old backups");
        return LockedAsync(
            "a backup",
            (held, jobs) => AwaitsRestore
                ? throw new OperationFailedException(Outcome.Unavailable, RestoreRecord.Awaited)
                : NewBackup(held, jobs, to).RunAsync(options, progress),
            cancellation);
    }

    /// <summary>A restore of everything also takes the place of <c>actors.restore-from</c>, while the cluster waits for that.</summary>
    public Task<BackupSummary> RestoreAsync(
        BackupRepository from, RestoreOptions options, IProgress<BackupProgress>? progress, CancellationToken cancellation)
    {
        RequireValid(options.Selection);
        var isAll = options.Selection.Scope is BackupScope.All;
        Require(options.As is null || !isAll, "only a group, keyspace or journal can get another name");
        Require(!options.Replace || options.Selection.Scope is BackupScope.Keyspace, "only a keyspace can be replaced: select one");
        var namesPoint = options.Backup is not null || options.Time is not null;
        Require(!options.Replace || namesPoint, "the newest backup may have the damage too: name the one that replaces, or a time");
        Require(
            options.Backup is null || options is { Time: null, Cluster: null }, "a backup's id needs no time or cluster: give one of them");
        if (options.MappingMistake() is { } mistake)
            throw GroupOperator.Misuse(mistake);
        if (options.As is not null)
            RequireValid(options.Selection with { Name = options.As });
        return LockedAsync(
            "a restore",
            (held, jobs) => NewRestore(held, jobs, from, progress).RunAsync(options, KeyOf(), self.Time.GetTimestamp()),
            cancellation);

        string KeyOf() => !AwaitsRestore ? $"{RestoreRecord.Prefix}{options.Selection}/{options.As}"
            : isAll ? RestoreRecord.First
            : throw new OperationFailedException(Outcome.Unavailable, RestoreRecord.Awaited);
    }

    private static void RequireValid(BackupSelection selection) => Require(
        selection.Scope is BackupScope.All ? selection.Name is "" : Enum.IsDefined(selection.Scope) && Name.IsValid(selection.Name),
        $"'{selection.Name}' is no name of a group, keyspace or journal: use a-z, 0-9, '-', '_' and '.'");

    private static void Require(bool condition, string rule)
    {
        if (!condition)
            throw GroupOperator.Misuse(rule);
    }

    private BackupRepository Open(BackupRepository repository) => repository.WithPresentKeys().OwnedBy(Owner);

    private BackupRun NewBackup(BackupLock held, Jobs jobs, BackupRepository to) =>
        new(self, metadata, parts, held, jobs, Open(to), Process);

    private RestoreRun NewRestore(BackupLock held, Jobs jobs, BackupRepository from, IProgress<BackupProgress>? progress) =>
        new(self, metadata, parts, catalog(), held, Open(from), progress, jobs.Stopping);

    private BackupStatus StatusOf(BackupRecord record) => new()
    {
        Every = Plan.Every,
        Failure = Plan.Every is null ? "" : record.Failure,
        IncrementEvery = Plan.IncrementEvery,
        IncrementFailure = Plan.IncrementEvery is null ? "" : Increments.Failure,
        FirstPointTime = record.Base is "" ? null : record.FirstPointTime,
        Twin = BackupLedger.In(Copy).Twin,
        IgnoredRestore = RestoreOrder.WhyIgnored(Plan, Copy),
        Running = record.IsHeldIn(Copy) ? $"{record.Work} on {record.Node}" : "",
        AwaitedRestore = !AwaitsRestore ? "" : RestoreRecord.Awaited + (_whyNotRestored is [_, ..] why ? $": {why}" : ""),
    };

    private Task<T> LockedAsync<T>(
        string name, Func<BackupLock, Jobs, Task<T>> work, CancellationToken cancellation, string key = BackupRecord.Key)
    {
        var held = new BackupLock(self, metadata, parts.Random.NextInt64(1, long.MaxValue), key);
        return held.RunAsync(name, jobs => work(held, jobs), cancellation);
    }

    private bool IsBackupDue(BackupRecord record)
    {
        if (_newest.IsAhead && record.Failure is "")
            return HasDataToSave;
        var isNeeded = Plan.IncrementEvery is not null && Increments is { NeedsBase: true } wish && wish.Base == record.Base;
        var isUrgent = isNeeded || record.Failure.Length > 0;
        var interval = isUrgent && RetryAfter < Plan.Every ? RetryAfter : Plan.Every!.Value;
        return _backups.IsDue(record, interval) && HasDataToSave;
    }

    private bool IsIncrementDue(BackupRecord record)
    {
        var backups = BackupRecord.In(Copy);
        var awaitsFirstBackup = backups.Base is "" && (backups.ScheduledAt == default || backups.IsHeldIn(Copy));
        var every = Plan.IncrementEvery!.Value / (record.Failure is "" ? 1 : RetriesPerIncrement);
        return _increments.IsDue(record, every) && HasDataToSave && !awaitsFirstBackup;
    }

    /// <summary>Does the work under the lock of its record whenever it is due, and records how it went.</summary>
    private void Repeat(string key, string what, Func<BackupRecord, bool> isDue, Func<BackupLock, Jobs, Task> work)
    {
        var lockName = key is BackupRecord.Key ? "a backup" : "an increment";
        self.Jobs.Repeat($"make {what}", Pause, async stop =>
        {
            if (key is BackupRecord.Key)
                await _newest.ObserveAsync(stop).ConfigureAwait(false);
            if (isDue(BackupRecord.In(Copy, key)))
                await LockedAsync(lockName, RunAsync, stop, key).ConfigureAwait(false);
        });

        async Task<bool> RunAsync(BackupLock held, Jobs jobs)
        {
            if (!isDue(held.Record))
                return false;
            var (at, failure) = (self.Time.GetUtcNow(), "");
            try
            {
                await work(held, jobs).ConfigureAwait(false);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                (at, failure) = (self.Time.GetUtcNow(), e.Message);
                if (key is BackupRecord.Key || failure != held.Record.Failure)      // increments are tried too often for a line each
                    parts.Log.Error(e is OperationFailedException ? null : e, "{0} has failed: {1}", what, failure);
            }

            await held.ChangeAsync(record => record with { ScheduledAt = at, Failure = failure }).ConfigureAwait(false);
            return true;
        }
    }

    private async Task BackUpAsync(BackupLock held, Jobs jobs)
    {
        var made = await NewBackup(held, jobs, Plan.To!).RunAsync(new() { Keep = Plan.Keep }, null).ConfigureAwait(false);
        Log($"backup {made.Id} is in {Plan.To!.Name}: {made.Bytes} bytes, {made.UploadedBytes} uploaded", made);
    }

    private async Task SaveIncrementAsync(BackupLock held, Jobs jobs)
    {
        var run = new IncrementRun(self, metadata, parts, held, jobs, Open(Plan.To!), Process);
        var (made, lacksNotes) = await run.RunAsync().ConfigureAwait(false);
        var reason = lacksNotes ? "; a group had no notes of its changes, and is saved whole" : "";
        var level = lacksNotes || held.Record.Failure is not "" ? LogLevel.InfoLevel : LogLevel.DebugLevel;
        parts.Log.Log(level, null, $"increment {made.Id} has {made.Bytes} bytes, {made.UploadedBytes} uploaded{reason}");
    }

    private async Task RestoreFirstAsync(CancellationToken stop)
    {
        if (!AwaitsRestore)
            LogIgnoredRestore();
        else if (!await LockedAsync("a restore", TryRestoreFirstAsync, stop).ConfigureAwait(false))
            await self.Time.PauseAsync(RestorePause, stop).ConfigureAwait(false);
    }

    private void LogIgnoredRestore()
    {
        if (_hasLoggedIgnoredRestore || RestoreOrder.WhyIgnored(Plan, Copy) is not [_, ..] line)
            return;
        _hasLoggedIgnoredRestore = true;
        parts.Log.Warning("{0}", line);
    }

    private async Task<bool> TryRestoreFirstAsync(BackupLock held, Jobs jobs)
    {
        if (!AwaitsRestore)
            return true;
        try
        {
            var run = NewRestore(held, jobs, Plan.RestoreFrom!, progress: null);
            var restored = await run.RunAsync(Plan.Restore ?? new(), RestoreRecord.First, _startedAt).ConfigureAwait(false);
            var source = BackupSummary.SourceOf(restored.ClusterName, restored.ClusterId, restored.Time);
            Log($"backup {restored.Id} {source}, is restored: actors.restore-from is ignored from now on", restored);
            return true;
        }
        catch (OperationFailedException e)
        {
            if (Interlocked.Exchange(ref _whyNotRestored, e.Message) != e.Message)
                parts.Log.Error("actors.restore-from: {0}", e.Message);
            return false;
        }
    }

    private void Log(string line, BackupSummary summary)
    {
        parts.Log.Info("{0}", line);
        foreach (var warning in summary.Warnings)
            parts.Log.Warning("{0}", warning);
    }
}
