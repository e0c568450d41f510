using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>One restore under the lock. It checks everything, closes all its groups, fills them, and only then opens them.</summary>
internal sealed class RestoreRun(
    ILocalGroups self, ClusterMetadata metadata, NodeParts parts, Catalog? catalog, BackupLock held, BackupRepository repository,
    IProgress<BackupProgress>? progress, CancellationToken stop)
{
    private static readonly TimeSpan FarFromTime = TimeSpan.FromMinutes(5);

    /// <summary>A point that is named may be dated so far ahead, as by a hardware clock in local time.</summary>
    private static readonly TimeSpan LongestLead = TimeSpan.FromDays(1);

    private readonly List<string> _warnings = [];
    private readonly Dictionary<string, RetiredGroup> _retired =
        RetiredGroup.In(metadata.Local.Copy).Where(each => each.IsRetired).DistinctBy(each => each.Name).ToDictionary(each => each.Name);

    private readonly Dictionary<string, byte[]> _firstKeys = [];        // of each chunk, from the check before the fill
    private readonly List<RootRow> _finalRows = [];
    private Chain _chain = null!;
    private Manifest _manifest = null!;
    private List<RestoreTarget> _targets = [];
    private Dictionary<RestoreTarget, List<ListedErasure>> _erasures = [];

    private RootCopy Root => metadata.Local.Copy;

    /// <param name="key">The key of its <see cref="RestoreRecord"/>.</param>
    /// <param name="orderedAt">The timestamp at which the node got the options.</param>
    public async Task<BackupSummary> RunAsync(RestoreOptions options, string key, long orderedAt)
    {
        if (options.Time is { } time)
            await RequirePassedAsync(time, orderedAt).ConfigureAwait(false);
        var record = RestoreRecord.In(Root, key) is { Phase: not RestorePhase.Done } open ? open : new RestoreRecord(key);
        var continues = record.Phase is RestorePhase.Ending && options is { Backup: null, Time: null };
        _chain = await repository.ChooseAsync(continues ? options with { Backup = record.Backup } : options, stop).ConfigureAwait(false);
        _manifest = _chain.Point;
        if (record.Phase is RestorePhase.Ending && key == RestoreRecord.First && record.Backup != _manifest.Id)
            throw Refused($"the cluster has the data of backup {record.Backup} already: name that one");
        if (record.Backup == _manifest.Id && record.Fingerprint != options.Fingerprint)
            throw Refused($"an interrupted restore of backup {record.Backup} has skipped or mapped other parts: give the same again");
        await SelectAsync(options).ConfigureAwait(false);
        if (options.Backup is null && record.Backup != _manifest.Id)
            RequireComplete(options.Selection);
        await NoteOriginAsync(options, key).ConfigureAwait(false);
        var contracts = new RestoredContracts(metadata.Table, parts.WhyMisread);
        var saved = await contracts.CheckAsync(_manifest, _targets, isFirst: key == RestoreRecord.First)
            .WaitAsync(stop).ConfigureAwait(false);
        var earlier = record;
        var needsKeys = options.Replace || _targets.Exists(target => !target.Exists);
        var beginsAgain = record.Phase is RestorePhase.Ending && needsKeys;     // the groups may have served since, or were deleted
        if (record.Backup != _manifest.Id || beginsAgain)
            record = new(key, Backup: _manifest.Id, Id: Incarnation.Draw(parts.Random).Value) { Fingerprint = options.Fingerprint };
        if (record.Phase is RestorePhase.Filling)
        {
            _erasures = await new LaterErasures(repository, options, stop).FindAsync(_manifest, _targets).ConfigureAwait(false);
            await PrepareAsync(options, earlier).ConfigureAwait(false);
            await contracts.RecordAsync(saved).WaitAsync(stop).ConfigureAwait(false);
            record = record with { IsIrreversible = options.Replace || earlier is { Phase: RestorePhase.Filling, IsIrreversible: true } };
            await RecordAsync(record).ConfigureAwait(false);
            await BeginAsync(record).ConfigureAwait(false);
        }

        await ResumablyAsync(CompleteAsync(record)).ConfigureAwait(false);
        await WarnOfPausedAsync().ConfigureAwait(false);
        return (_manifest with { Parts = _targets.ConvertAll(each => each.Restored) }).Summary with
        {
            Warnings = [.. _warnings, .. _targets.Select(WarningOf).Where(line => line.Length > 0)],
        };
    }

    private static async Task ResumablyAsync(Task step)
    {
        try
        {
            await step.ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            throw new OperationFailedException(Outcome.Unknown, $"{e.Message}; run the same restore again, and it continues");
        }
    }

    // The moment of the order counts. Otherwise the repeated tries of actors.restore-from would only wait for a wrong time to come.
    private async Task RequirePassedAsync(DateTimeOffset time, long orderedAt)
    {
        var (median, _) = await ClusterClock.ReadAsync(self, stop).ConfigureAwait(false);
        if (time - (median - self.Time.GetElapsedTime(orderedAt)) > ClusterClock.Tolerance)
        {
            throw Refused($"{time:u} had not come yet when the restore was ordered: check the zone of --time or actors.restore-time, "
                + "because Z means UTC, and a local time needs its offset, such as +01:00");
        }
    }

    private async Task SelectAsync(RestoreOptions options)
    {
        var mapping = new RestoreMapping(_chain, options, new LayerReader(repository, StepMeter.Silent, stop), catalog?.Reader, Exists);
        await mapping.DecideAsync().ConfigureAwait(false);
        _warnings.AddRange(mapping.Warnings);
        _targets = mapping.Parts.ConvertAll(each => new RestoreTarget(self, metadata.Local, held, each.Part, each.Name, stop)
        {
            Layers = _chain.LayersOf(each.Part),
            IsOfWholeCluster = mapping.IsWhole,
            IsCopy = options.As is not null && each.Name != each.Part.Name,
            Replaces = options.Replace,
        });
        if (options.Replace && _manifest.LeftOut.FirstOrDefault(name => ShardNames.IsKeptFor(options.Selection.Name, name)) is { } shard)
            throw Refused($"backup {_manifest.Id} lacks {shard}, so its keys would be lost: name another backup, or use --as");
        if (options.Time - _manifest.Time is { } distance && distance > FarFromTime)
            _warnings.Add($"the last point before {options.Time:u} is {distance.TotalMinutes:f0} minutes older: see 'actors backups list'");
        if (_manifest.LeftOut.Count > 0)
            _warnings.Add($"the backup lacks {string.Join(", ", _manifest.LeftOut)}");

        bool Exists(string name) => !_retired.ContainsKey(name)
            && (RestoreTarget.IsInCluster(self, Root, name, isKeyspace: false)
                || RestoreTarget.IsInCluster(self, Root, name, isKeyspace: true));
    }

    private void RequireComplete(BackupSelection selection)
    {
        var isOfOneName = selection.Scope is BackupScope.Group or BackupScope.Keyspace;
        var lacking = _manifest.LeftOut.Where(name => !isOfOneName || ShardNames.IsKeptFor(selection.Name, name)).ToList();
        if (lacking.Count == 0)
            return;
        throw Refused($"the latest backup, {_manifest.Id}, lacks {string.Join(", ", lacking)}: "
            + "name it or an earlier one with --backup or actors.restore-backup; see 'actors backups list'");
    }

    private async Task NoteOriginAsync(RestoreOptions options, string key)
    {
        if (key == RestoreRecord.First)
            _finalRows.Add(RestoreOrder.RowOf(parts.Backups, _manifest));
        if (options.Selection.Scope is BackupScope.All && _manifest.ClusterId != repository.Owner?.ClusterId)
            _finalRows.Add(ParentRecord.RowOf(await repository.ParentAtAsync(_manifest, stop).ConfigureAwait(false)));
    }

    private void RequireLaterClock(RestoreOptions options)
    {
        var now = self.Time.GetUtcNow();
        var lead = _manifest.Time - now;
        if (lead <= ClusterClock.Tolerance)
            return;
        var line = $"the clock of {self.Id} says {now:u}, before the backup: correct it, because it sets the later revisions";
        if (lead > LongestLead)
            throw Refused($"{line}; if it is right, name a time that has passed with --time or actors.restore-time");
        if (options.Backup is null)
            throw Refused($"{line}; if it is right, name the point {_manifest.Id} with --backup or actors.restore-backup");
        _warnings.Add($"the backup is dated ahead of the clock of {self.Id}, which says {now:u}: revisions and offsets may repeat");
    }

    // An earlier try may have closed only some groups, and clients may have written to the others.
    private async Task PrepareAsync(RestoreOptions options, RestoreRecord earlier)
    {
        try
        {
            await CheckAndCreateAsync(options, earlier).ConfigureAwait(false);
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            var hasBegun = earlier.Id != 0 || UnfinishedCopiesOf(earlier).Count > 0;
            var mayGiveUp = hasBegun && earlier is { Phase: RestorePhase.Filling, IsIrreversible: false };
            if (mayGiveUp && !await HasDataAsync().ConfigureAwait(false))
                await GiveUpAsync(earlier).ConfigureAwait(false);
            throw;
        }
    }

    private async Task CheckAndCreateAsync(RestoreOptions options, RestoreRecord earlier)
    {
        RequireLaterClock(options);
        var missing = _targets.FindAll(target => !target.Exists);
        var isFirst = earlier.Key == RestoreRecord.First;
        var definitions = missing.ConvertAll(target => SavedDefinitions.For(self, catalog, target, AdviceFor(target)));
        await Task.WhenAll(_targets.Select(CheckAsync)).ConfigureAwait(false);
        var checker = new LayerReader(repository, MeterOf("checking"), stop) { FirstKeys = _firstKeys };
        await checker.CheckAsync(_targets.SelectMany(target => target.Layers)).ConfigureAwait(false);
        if (_targets.Exists(target => target.IsCopy))
        {
            // The record comes before the copy, which would otherwise count for readiness at first.
            var begun = earlier.Phase is RestorePhase.Filling ? earlier : new RestoreRecord(earlier.Key);
            await RecordAsync(begun, _targets.Select(target => CopyOf(target, options, earlier.Key).ToRow())).ConfigureAwait(false);
        }

        foreach (var (target, definition) in missing.Zip(definitions))
        {
            await catalog!.Creations.CreateAsync(definition).WaitAsync(stop).ConfigureAwait(false);
            await target.CheckAsync().ConfigureAwait(false);
            if (!target.Part.IsCreated)
                _warnings.Add($"{definition} was created with the default nodes and limits, because its own were in a configuration");
        }

        string AdviceFor(RestoreTarget target) =>
            options.Selection.Scope is BackupScope.All ? $"; or {RestoreMapping.AdviceFor(target.Part, isFirst)}" : "";

        async Task CheckAsync(RestoreTarget target)
        {
            try
            {
                if (_retired.TryGetValue(target.Name, out var retired))
                    throw Refused(retired.Line);
                if (missing.Contains(target))
                    target.RequireHomes(Root.Usable.Select(node => node.Zone.Split('/')[0]));
                else
                    await target.CheckAsync().ConfigureAwait(false);
            }
            catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
            {
                throw Refused(e.Message + AdviceFor(target));
            }
        }
    }

    private RestoredCopy CopyOf(RestoreTarget target, RestoreOptions options, string key)
    {
        var isKeyspace = target.Part.IsKeyspace;
        var generation = target.Exists
            ? RestoredCopy.GenerationIn(Root, target.Name, isKeyspace)
            : (Root.DefinitionOf(target.Name, isKeyspace)?.Generation ?? 0) + 1;
        var (scope, name) = options.Selection;
        var command = $"actors restore --{scope.ToString().ToLowerInvariant()} {name} --as {options.As} --backup {_manifest.Id}";
        if (options.Replace)
            command += " --replace";
        if (repository.Name != parts.Backups.To?.Name)
            command += " --from TARGET";
        if (!_manifest.IsConsistentCut)
            command = $"actors restore --keyspace {target.Name} FILE...";
        return new RestoredCopy(target.Name, isKeyspace, generation, key, command);
    }

    private List<RestoredCopy> UnfinishedCopiesOf(RestoreRecord record) =>
        RestoredCopy.UnfinishedIn(Root).FindAll(copy => copy.RestoreKey == record.Key);

    private Task CloseAllAsync(RestoreRecord record)
    {
        var ownNames = _targets.Where(target => target.Name == target.Part.Name && !target.IsOfWholeCluster).Select(target => target.Name);

        // Without a cut, a target may have counted further than its sender. It would take new messages of that channel for copies.
        var plan = new RestorePlan(record.Id).WithTargets(_manifest.IsConsistentCut ? ownNames : []);
        return Task.WhenAll(_targets.Select(target => target.BeginAsync(plan)));
    }

    private async Task BeginAsync(RestoreRecord record)
    {
        var begun = CloseAllAsync(record);
        await begun.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!record.IsIrreversible && begun.Exception?.InnerException is OperationFailedException { Outcome: Outcome.Failed } refusal)
        {
            await GiveUpAsync(record).ConfigureAwait(false);        // a client has written since the check
            throw refusal;
        }

        await ResumablyAsync(begun).ConfigureAwait(false);
        if (_targets.Find(target => target.LacksPlan) is { } old)
        {
            _warnings.Add($"not all nodes of '{old.Name}' have been up with {VersionNames.Own}: "
                + "numbers of effects may repeat until they have"
                + (old.IsOfWholeCluster ? "" : ", and a paused message may have been applied already"));
        }
    }

    private async Task ReviewTokensAsync(RestoreRecord record)
    {
        var isOwn = _manifest.ClusterId == repository.Owner?.ClusterId && BackupLedger.HasRecorded(Root, _manifest.Id);
        var cipher = isOwn ? repository.CipherOf(_manifest) : null;
        await Task.WhenAll(_targets.Select(target => target.ReviewTokensAsync(record.Id, cipher))).ConfigureAwait(false);
        if (_targets.Find(target => target is { Replaces: true, LacksTokenReview: true }) is { } old)
            _warnings.Add($"not all nodes of '{old.Name}' have been up with {VersionNames.Own}: its tokens may confirm lost writes");
    }

    private async Task<RestoreRecord> RestoreBoundariesAsync(RestoreRecord record)
    {
        var boundaries = new RestoredBoundaries(self, metadata, repository, _manifest, stop);
        foreach (var target in _targets)
        {
            while (target.Map is { Order.IsSorted: true } map && _targets.TrueForAll(each => each.BeganEmpty))
            {
                var next = await boundaries.AddToAsync(map, target).ConfigureAwait(false);
                if (next is null)
                    _warnings.Add($"keyspace '{target.Name}' could not take the boundaries of the backup: its shards are split afterwards");
                if (next is null || next.Version == map.Version)
                    break;

                // A late chunk of an earlier try was cut for the earlier ranges. The new id keeps it out.
                record = record with { Id = Incarnation.Draw(parts.Random).Value, IsIrreversible = true };
                await RecordAsync(record).ConfigureAwait(false);
                await target.ReplaceMapAsync(next).ConfigureAwait(false);
                await CloseAllAsync(record).ConfigureAwait(false);
            }
        }

        return record;
    }

    private async Task<bool> HasDataAsync() =>
        (await Task.WhenAll(_targets.Where(each => each.Exists).Select(each => each.HasDataAsync())).ConfigureAwait(false)).Contains(true);

    /// <summary>Opens the groups that have got no data. The record comes first, so that no node fills them under the same id.</summary>
    private async Task GiveUpAsync(RestoreRecord record)
    {
        var tombstones = UnfinishedCopiesOf(record).Select(copy => RestoredCopy.TombstoneOf(copy.Name));
        await RecordAsync(record with { Backup = "" }, tombstones).ConfigureAwait(false);
        await Task.WhenAll(_targets.Where(each => each.Exists).Select(each => each.EndAsync(record.Id, isFilled: false)))
            .ConfigureAwait(false);
    }

    private async Task CompleteAsync(RestoreRecord record)
    {
        if (record.Phase is RestorePhase.Filling)
        {
            await ReviewTokensAsync(record).ConfigureAwait(false);
            record = await RestoreBoundariesAsync(record).ConfigureAwait(false);
            await FillAsync(record.Id).ConfigureAwait(false);
            await Task.WhenAll(_erasures.Select(each => each.Key.RepeatErasuresAsync(record.Id, each.Value))).ConfigureAwait(false);
            if (_erasures.Values.SelectMany(all => all).DistinctBy(each => each.Id).Count() is > 0 and var erased)
                _warnings.Add($"the restore has repeated later erasures, of {erased} entities");
        }

        await RecordAsync(record with { Phase = RestorePhase.Ending }).ConfigureAwait(false);
        await Task.WhenAll(_targets.Select(target => target.EndAsync(record.Id, isFilled: true))).ConfigureAwait(false);
        var formerCopies = _targets.Where(target => !target.IsCopy && RestoredCopy.In(Root, target.Name) is not null);
        _finalRows.AddRange(formerCopies.Select(target => RestoredCopy.TombstoneOf(target.Name)));
        await RecordAsync(record with { Phase = RestorePhase.Done }, _finalRows).ConfigureAwait(false);
    }

    private Task FillAsync(UInt128 id)
    {
        var meter = MeterOf("restoring");
        var ranges = _targets.SelectMany(target => ParallelFill.RangesOf(target, chunk => target.OwnerOf(_firstKeys[chunk])));
        return ParallelFill.RunAsync(ranges, end => new LayerReader(repository, meter, end), id, stop);
    }

    private async Task WarnOfPausedAsync()
    {
        if (_targets.TrueForAll(target => target.IsOfWholeCluster))
            return;
        var replicas = await self.Replication.StatusAsync(ILocalGroups.StatusTimeout).WaitAsync(stop).ConfigureAwait(false);
        if (replicas.Any(replica => replica.Backlog is { Paused: > 0 }))
            _warnings.Add("restored messages, timers or effects are paused: see 'actors status', then run or drop them");
    }

    private StepMeter MeterOf(string step) =>
        new(step, _targets.SelectMany(target => target.Layers).Sum(layer => layer.Part.Bytes), progress, self.Time);

    private Task RecordAsync(RestoreRecord record, params IEnumerable<RootRow> rows) =>
        held.ChangeAsync(same => same, [record.ToRow(), .. rows]);

    private string WarningOf(RestoreTarget target) =>
        self.DescriptorOf(new GroupId(target.Name))?.RestoreWarning ?? "";
}
