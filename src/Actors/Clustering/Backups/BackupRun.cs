using Actors.Backups;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>One backup under the lock: the cut, the chunks, the manifest, and then the removal of old backups.</summary>
/// <param name="process">See <see cref="BackupSerial.Writer"/>.</param>
internal sealed class BackupRun(
    IGroupHost self, ClusterMetadata metadata, NodeParts parts, BackupLock held, Jobs jobs, BackupRepository repository, int process)
{
    private const int MostDeletions = 8;
    private const int Tries = 5;

    private readonly List<string> _warnings = [];
    private readonly TwinGuard _twins = new(repository, jobs.Stopping);
    private BackupLedger _ledger = BackupLedger.In(metadata.Local.Copy);
    private long _generation = held.Record.Generation;
    private Task _draftDeletion = Task.CompletedTask;

    private CancellationToken Stop => jobs.Stopping;

    /// <summary>False also when a command lends the same place, because it may have another key.</summary>
    private bool IsInOwnTarget => repository.Target == parts.Backups.To?.Target;

    private BackupRecord Increments => BackupRecord.In(metadata.Local.Copy, BackupRecord.IncrementsKey);

    public async Task<BackupSummary> RunAsync(BackupOptions options, IProgress<BackupProgress>? progress)
    {
        var cluster = repository.Owner!.ClusterId;
        var earlier = await repository.IdsAsync(cluster, Stop).ConfigureAwait(false);   // no client waits for a target that does not answer
        await AvoidTwinsAsync(earlier).ConfigureAwait(false);
        var own = earlier.Where(id => !repository.IsOfTwin(cluster, id)).ToList();
        Manifest manifest;
        try
        {
            manifest = await CutAndSaveAsync(options, progress).ConfigureAwait(false);
            await RecordAsync(manifest, own).ConfigureAwait(false);
            await PublishAsync(manifest).ConfigureAwait(false);
        }
        catch (OperationFailedException) when (
            options.Keep is { } keep && own.Any(id => Manifest.IsOlder(id, keep, held.Record.LastGoodTime)))
        {
            await MakeRoomAsync(cluster, keep).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        if (manifest.LeftOut.Count > 0)
            _warnings.Add($"the backup lacks {string.Join(", ", manifest.LeftOut)}");
        try
        {
            if (options.Keep is { } keep && manifest.IsWhole)
                await RemoveOldAsync(manifest, keep).ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            _warnings.Add($"the backup is good, but old ones were not removed: {e.Message}");
        }

        return manifest.Summary with { Warnings = _warnings };
    }

    private async Task AvoidTwinsAsync(IEnumerable<string> earlier)
    {
        if (await _twins.BeginAsync(earlier, _generation).ConfigureAwait(false))
            _generation += parts.Random.Next(1 << 10, int.MaxValue);       // random, because both twins may leave at once
        if (_twins.Alarm is not "")
            _warnings.Add(_twins.Alarm);

        // An operator's backup into another target must not end the alarm of the schedule.
        var setsAlarm = parts.Backups.Every is null || parts.Backups.To!.Name == repository.Name;
        var alarm = setsAlarm ? _twins.Alarm : _ledger.Twin;
        if (alarm == _ledger.Twin && _generation == held.Record.Generation)
            return;
        _ledger = _ledger with { Twin = alarm };
        await held.ChangeAsync(record => record with { Generation = _generation }, _ledger.ToRow()).ConfigureAwait(false);
    }

    private async Task<Manifest> CutAndSaveAsync(BackupOptions options, IProgress<BackupProgress>? progress)
    {
        var beginsChain = parts.Backups.IncrementEvery is not null && IsInOwnTarget && options.Selection.Scope is BackupScope.All;
        var order = new CutOrder(options, [.. Enumerable.Repeat(parts.Backups.HoldLimit, Tries)], beginsChain ? new NoteOrder([]) : null);
        using var saver = new CutSaver(self, metadata, parts, jobs);
        await saver.CutAsync(order, beginsChain ? [held.Record.LastGoodTime, Increments.LastGoodTime] : []).ConfigureAwait(false);
        _warnings.AddRange(saver.Warnings);
        if (saver.Cut.IsNoted)
            await held.ChangeAsync(record => record with { BaseCut = saver.Cut.Id }).ConfigureAwait(false);
        var begun = saver.Begin(repository, $"{_ledger.NextOf(process)}", _generation) with { TwinBackup = _twins.Newest };
        var bytes = progress is null ? 0 : await EstimateAsync(saver.Cut).ConfigureAwait(false);
        return await saver.SaveAsync(repository, begun, parent: null, new("saving", bytes, progress, self.Time)).ConfigureAwait(false);
    }

    /// <summary>0 for a small state. The store also counts the overwritten values in its write buffers, which may be nearly all.</summary>
    private async Task<long> EstimateAsync(Cut cut)
    {
        const long LeastEstimate = 32 << 20;
        var asked = cut.Marks.Keys.Select(group => self.ClientOf(group).StatusAsync(ILocalGroups.StatusTimeout));
        var bytes = (await Task.WhenAll(asked).WaitAsync(Stop).ConfigureAwait(false))
            .Sum(replicas => replicas.Select(replica => replica.StateBytes).DefaultIfEmpty().Max());
        return bytes < LeastEstimate ? 0 : bytes;
    }

    // The record comes before any file with the id. Otherwise a crash would leave a backup that looks like a twin's.
    private Task RecordAsync(Manifest manifest, List<string> earlier)
    {
        var newest = earlier.Append(manifest.Id).Max(StringComparer.Ordinal)!;
        return held.ChangeAsync(
            record => record.AdoptedThrough is "" ? record with { AdoptedThrough = newest } : record,
            _ledger.With(_ledger.NextOf(process)).ToRow());
    }

    // The manifest may arrive after the lock is lost. Each later holder finds the draft, and spares its chunks.
    private async Task PublishAsync(Manifest manifest)
    {
        var (target, file) = (repository.Target, manifest.Encode(repository.Cipher));
        await target.WriteAsync(manifest.DraftPath, file, Stop).ConfigureAwait(false);
        await _twins.RequireUndisturbedAsync(manifest).ConfigureAwait(false);
        await held.ConfirmAsync().ConfigureAwait(false);
        await target.WriteAsync(manifest.Path, file, self.Jobs.Stopping).ConfigureAwait(false);
        await held.ChangeAsync(record => manifest.IsWhole ? WithLastGood(record, manifest) : record).ConfigureAwait(false);
        _draftDeletion = target.DeleteAsync(manifest.DraftPath, Stop);
        await _draftDeletion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private BackupRecord WithLastGood(BackupRecord record, Manifest manifest)
    {
        record = record with { LastGoodId = manifest.Id, LastGoodTime = manifest.Time };
        if (!IsInOwnTarget)
            return record;
        var isBroken = record.Base is "" || Increments is { NeedsBase: true, Failure: not "" };
        var first = isBroken || record.FirstPointTime > manifest.Time ? manifest.Time : record.FirstPointTime;
        return manifest.Cut is null ? record with { Base = "" } : record with { Base = manifest.Id, FirstPointTime = first };
    }

    // A full target takes no backup, so a shorter keep must count without one. Ages count from the last good backup, which stays.
    private async Task MakeRoomAsync(string cluster, TimeSpan keep)
    {
        if (await repository.ReadAsync(new(cluster, held.Record.LastGoodId), Stop).ConfigureAwait(false) is not { } last)
            return;
        var reader = new ChunkReader(repository, last, StepMeter.Silent, Stop);
        await reader.ReadAsync(last.Chunks).ConfigureAwait(false);      // the others go only if this one can be restored
        await RemoveOldAsync(last, keep).ConfigureAwait(false);
    }

    private async Task RemoveOldAsync(Manifest last, TimeSpan keep)
    {
        // An increment that begins later takes the present base.
        var root = await metadata.Table.ReadAsync().WaitAsync(Stop).ConfigureAwait(false);
        var running = BackupRecord.In(root, BackupRecord.IncrementsKey);
        string[] bases = [BackupRecord.In(root).Base, running.IsHeldIn(root) ? running.Base : ""];
        var (expired, unused) = await Retention.FindAsync(repository, last, keep, _generation, bases, Stop).ConfigureAwait(false);
        await held.ConfirmAsync().ConfigureAwait(false);
        await DeleteAsync(expired).ConfigureAwait(false);
        if (bases[0] is not "" && IsInOwnTarget && expired.Count > 0)
            await RecordFirstPointAsync(last.ClusterId, bases[0]).ConfigureAwait(false);
        if (unused.Count == 0)
            return;

        // A removal that fails makes the next backup a full one. So it begins only when the target has deleted some file.
        if (expired.Count == 0)
            await _draftDeletion.ConfigureAwait(false);
        await held.ChangeAsync(record => record with { IsRemoving = true }).ConfigureAwait(false);
        await DeleteAsync(unused).ConfigureAwait(false);
        await held.ChangeAsync(record => record with { IsRemoving = false }).ConfigureAwait(false);
    }

    private async Task RecordFirstPointAsync(string cluster, string presentBase)
    {
        var chains = await ChainFolder.ListAsync(repository.Target, cluster, Stop).ConfigureAwait(false);
        var first = chains.Select(chain => chain.Base).Append(presentBase).Min(PointTime.OfId);
        await held.ChangeAsync(
            record => first > record.FirstPointTime ? record with { FirstPointTime = first } : record).ConfigureAwait(false);
    }

    private async Task DeleteAsync(List<string> paths)
    {
        // A target may remove the empty folders of a chain with its mark, so the marks come last.
        var byKind = paths.ToLookup(ChainFolder.IsDamageMark);
        foreach (var some in byKind[false].Chunk(MostDeletions).Concat(byKind[true].Chunk(MostDeletions)))
            await Task.WhenAll(some.Select(path => repository.Target.DeleteAsync(path, Stop))).ConfigureAwait(false);
    }
}
