using Actors.Backups;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Sharding;
using Actors.Timing;

namespace Actors.Clustering;

/// <summary>One backup under the lock: the cut, the chunks, the manifest, and then the removal of old backups.</summary>
/// <param name="process">See <see cref="BackupSerial.Writer"/>.</param>
internal sealed class BackupRun(
    IGroupHost self, ClusterMetadata metadata, NodeParts parts, BackupLock held, Jobs jobs, BackupRepository repository, int process)
{
    private const int MostDeletions = 8;

    /// <summary>A slow target saves up no more time for a later burst.</summary>
    private static readonly TimeSpan LongestBurst = TimeSpan.FromMilliseconds(100);

    private readonly List<string> _warnings = [];
    private readonly TwinGuard _twins = new(repository, jobs.Stopping);
    private BackupLedger _ledger = BackupLedger.In(metadata.Local.Copy);
    private long _generation = held.Record.Generation;
    private Task _draftDeletion = Task.CompletedTask;
    private TimeSpan _dueAt;

    private CancellationToken Stop => jobs.Stopping;

    public async Task<BackupSummary> RunAsync(BackupOptions options, IProgress<BackupProgress>? progress)
    {
        var cluster = repository.Owner!.ClusterId;
        var earlier = await repository.IdsAsync(cluster, Stop).ConfigureAwait(false);   // no client waits for a target that does not answer
        await AvoidTwinsAsync(earlier).ConfigureAwait(false);
        var own = earlier.Where(id => !repository.IsOfTwin(cluster, id)).ToList();
        Manifest manifest;
        try
        {
            manifest = await CutAndSaveAsync(cluster, options, progress).ConfigureAwait(false);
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

    private async Task<Manifest> CutAndSaveAsync(string cluster, BackupOptions options, IProgress<BackupProgress>? progress)
    {
        var (clients, keeping, reader) = (new BackupClients(metadata.Local, parts), jobs.Part(), (CutReader?)null);
        try
        {
            var skew = await ClusterClock.SkewAsync(self, Stop).ConfigureAwait(false);
            var cutter = new Cutter(self, metadata, clients, options, parts.Backups.HoldLimit, parts.Random);
            var cut = await cutter.CutAsync(Stop).ConfigureAwait(false);
            var time = cut.Time - skew;
            if (skew != TimeSpan.Zero)
                _warnings.Add($"the clock of {self.Id} says {cut.Time:u}, and the other nodes say {time:u}: correct it");
            _warnings.AddRange(cut.Retired.Select(name => $"'{name}' is not saved, because the program lacks it: see 'actors status'"));
            _warnings.AddRange(cut.Layout.Unfinished.Select(copy => $"{copy} is not saved, because its restore is not complete"));
            reader = new CutReader(self, clients, cut, Stop);
            keeping.Repeat("keep the frozen states", FrozenStates.Patience / 6, _ => reader.TellAsync(FrozenRequest.Keep));
            var id = $"{Manifest.IdOf(time, (int)(cut.Id & 0xffff))}-{_ledger.NextOf(process)}";
            var begun = new Manifest(id, cluster, time, _generation, repository.Cipher.KeyId)
            {
                ClusterName = parts.Disk?.Cluster ?? "",
                TwinBackup = _twins.Newest,
                Retired = cut.Retired.Any() ? [.. cut.Retired] : null,
            };
            var writer = new ChunkWriter(repository, begun with { Selection = options.Selection, LeftOut = [.. cut.LeftOut] }, Stop);
            var meter = new StepMeter("saving", progress is null ? 0 : await EstimateAsync(cut).ConfigureAwait(false), progress, self.Time);
            foreach (var set in cut.Layout.Sets.Where(set => set.Owners.Any(cut.Marks.ContainsKey)))
            {
                foreach (var (number, group) in set.Owners.Index().Where(each => cut.Marks.GetValueOrDefault(each.Item)?.SavesKeys is true))
                    await reader.ReadAsync(group, set.Map?.RangeOf(number) ?? PlaceRange.All, AddAsync).ConfigureAwait(false);
                await writer.EndPartAsync(SavedDefinitions.PartOf(self, cut, set, repository.Cipher)).ConfigureAwait(false);
            }

            return await writer.EndAsync().ConfigureAwait(false);

            async Task AddAsync(StatePiece[] pieces)
            {
                var bytes = await writer.AddAsync(pieces).ConfigureAwait(false);
                meter.Add(bytes);
                await PaceAsync(bytes, options.BytesPerSecond ?? parts.Backups.BytesPerSecond).ConfigureAwait(false);
            }
        }
        finally
        {
            keeping.Stop();
            self.Jobs.Start("drop the frozen states", async _ =>
            {
                await (reader?.TellAsync(FrozenRequest.Drop) ?? Task.CompletedTask).ConfigureAwait(false);
                clients.End();
            });
        }
    }

    private async Task<long> EstimateAsync(Cut cut)
    {
        var asked = cut.Marks.Keys.Select(group => self.ClientOf(group).StatusAsync(ILocalGroups.StatusTimeout));
        return (await Task.WhenAll(asked).WaitAsync(Stop).ConfigureAwait(false))
            .Sum(replicas => replicas.Select(replica => replica.StateBytes).DefaultIfEmpty().Max());
    }

    private Task PaceAsync(long bytes, long perSecond)
    {
        if (perSecond == 0)
            return Task.CompletedTask;
        var now = self.Time.GetElapsedTime(0);
        _dueAt = (_dueAt > now - LongestBurst ? _dueAt : now - LongestBurst) + TimeSpan.FromSeconds((double)bytes / perSecond);
        return _dueAt - now > LongestBurst / 10 ? self.Time.PauseAsync(_dueAt - now, Stop) : Task.CompletedTask;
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
        await held.ChangeAsync(record => manifest.IsWhole ? record with { LastGoodId = manifest.Id, LastGoodTime = manifest.Time } : record)
            .ConfigureAwait(false);
        _draftDeletion = target.DeleteAsync(manifest.DraftPath, Stop);
        await _draftDeletion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // A full target takes no backup, so a shorter keep must count without one. Ages count from the last good backup, which stays.
    private async Task MakeRoomAsync(string cluster, TimeSpan keep)
    {
        if (await repository.ReadAsync(cluster, held.Record.LastGoodId, Stop).ConfigureAwait(false) is not { } last)
            return;
        var reader = new ChunkReader(repository, last, new StepMeter("checking", 0, null, self.Time), Stop);
        await reader.ReadAsync(last.Chunks).ConfigureAwait(false);      // the others go only if this one can be restored
        await RemoveOldAsync(last, keep).ConfigureAwait(false);
    }

    private async Task RemoveOldAsync(Manifest last, TimeSpan keep)
    {
        var (expired, unused) = await Retention.FindAsync(repository, last, keep, _generation, Stop).ConfigureAwait(false);
        await held.ConfirmAsync().ConfigureAwait(false);
        await DeleteAsync(expired).ConfigureAwait(false);
        if (unused.Count == 0)
            return;

        // A removal that fails makes the next backup a full one. So it begins only when the target has deleted some file.
        if (expired.Count == 0)
            await _draftDeletion.ConfigureAwait(false);
        await held.ChangeAsync(record => record with { IsRemoving = true }).ConfigureAwait(false);
        await DeleteAsync(unused).ConfigureAwait(false);
        await held.ChangeAsync(record => record with { IsRemoving = false }).ConfigureAwait(false);
    }

    private async Task DeleteAsync(List<string> paths)
    {
        foreach (var some in paths.Chunk(MostDeletions))
            await Task.WhenAll(some.Select(path => repository.Target.DeleteAsync(path, Stop))).ConfigureAwait(false);
    }
}
