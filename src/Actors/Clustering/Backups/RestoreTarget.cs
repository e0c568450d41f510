using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Sharding;
using Actors.Timing;
using Actors.Wire;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>The group or keyspace that gets one part of a backup. Each step may be repeated.</summary>
internal sealed class RestoreTarget(
    ILocalGroups self, LocalRoot local, BackupLock held, SavedPart part, string name, CancellationToken stop)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private DataSet _set = null!;
    private StateFacts[] _facts = [];
    private long[] _next = [];      // for each owner, the number of chunks that it had at the beginning
    private long _filledKeys;
    private long _filledBytes;

    public SavedPart Part => part;

    public string Name => name;

    /// <summary>The rows of the part, oldest first.</summary>
    public required IReadOnlyList<Layer> Layers { get; init; }

    /// <summary>The part under its new name. Only the fill counts the rows of merged layers.</summary>
    public SavedPart Restored => (Layers is [_] ? part : part with { Keys = _filledKeys, Bytes = _filledBytes }) with { Name = name };

    /// <summary>See <see cref="Restore.OfWholeCluster"/>.</summary>
    public bool IsOfWholeCluster { get; init; }

    /// <summary>See <see cref="RestoreOptions.Replace"/>.</summary>
    public bool Replaces { get; init; }

    /// <summary>See <see cref="RestoredCopy"/>.</summary>
    public bool IsCopy { get; init; }

    /// <summary>True when an owner was closed below <see cref="GroupLevel.RestorePlans"/>.</summary>
    public bool LacksPlan { get; private set; }

    /// <summary>True when an owner was closed below <see cref="GroupLevel.TokenReviews"/>.</summary>
    public bool LacksTokenReview => Array.Exists(_facts, each => each.Level < GroupLevel.TokenReviews);

    /// <summary>The ranges whose owners may have idempotency tokens. Only a hand-over can take those to another shard.</summary>
    public IReadOnlyList<PlaceRange> RangesWithTokens { get; private set; } = [];

    /// <summary>True when no owner had a chunk of this restore when it was closed.</summary>
    public bool BeganEmpty => Array.TrueForAll(_next, next => next == 0);

    /// <summary>The map of the closed keyspace; null for a group.</summary>
    public ShardMap? Map => _set.Map;

    public bool Exists => IsInCluster(self, Root, name, part.IsKeyspace);

    private RootCopy Root => local.Copy;

    private GroupId Id => DataSet.IdOf(Root, name, part.IsKeyspace);

    private ShardMapTable Table => DataSet.TableOf(self, Id);

    /// <summary>Above all revisions of the backup's cluster, also those after the backup.</summary>
    private long Revision => RevisionJumps.AfterRestore(part.Revision, self.Time.GetUtcNow());

    public static bool IsInCluster(ILocalGroups self, RootCopy root, string name, bool isKeyspace)
    {
        if (root.DefinitionOf(name, isKeyspace) is { IsDeleted: false })
            return true;
        if (isKeyspace)
            return self.Replication.Keyspaces.Contains(name) || root.Keyspaces().Contains(name);
        var id = DataSet.IdOf(root, name, isKeyspace);
        return root.Group(id) is not null || self.SettingsOf(id) is not null;
    }

    /// <summary>Throws unless the part fits. Changes nothing.</summary>
    public async Task CheckAsync()
    {
        var set = await FindAsync().ConfigureAwait(false);
        if (set.Map?.Order != part.Order)
        {
            var wanted = SavedDefinitions.SettingsOf(part.Order!).Select(setting => $"{setting.Key} = {setting.Value}");
            throw Refused($"{set} spreads its keys in another way than the backup: it needs {string.Join(", ", wanted)}");
        }

        RequireHomes(set.Map?.Shards.Select(shard => shard.Home) ?? []);
        foreach (var facts in await Task.WhenAll(set.Owners.Select(DescribeAsync)).ConfigureAwait(false))
        {
            if (!facts.Machine.Accepts(part.StateMachine))
            {
                throw Refused($"{set} has the state machine {facts.Machine.Name}, and the backup needs {part.StateMachine}: "
                    + MachineNames.RenameAdvice(part.StateMachine));
            }

            if (facts.MachineLevel < part.MachineLevel)
                throw Refused($"the state machine of {set} is at level {facts.MachineLevel}, and the backup needs {part.MachineLevel}");
            if (Replaces && !facts.TakesPlans)
                throw Refused($"{set} can be replaced when all its nodes have been up with {VersionNames.Own}: finish the upgrade first");
            if (!Replaces && facts is { SavesKeys: true, IsEmpty: false, Restoring: null })
            {
                throw Refused($"{set} has keys: restore it under another name with --as, "
                    + $"{(part.IsKeyspace ? "over its keys with --keyspace and --replace, " : "")}"
                    + "or into a new cluster with actors.restore-from");
            }
        }
    }

    /// <summary>True when a restore under way has put keys into an owner.</summary>
    public async Task<bool> HasDataAsync()
    {
        var owners = (await FindAsync().ConfigureAwait(false)).Owners;
        return (await Task.WhenAll(owners.Select(DescribeAsync)).ConfigureAwait(false)).Any(facts => facts.Restoring is { Next: not 0 });
    }

    public void RequireHomes(IEnumerable<string> regions)
    {
        if (part.Homes.Except(regions).FirstOrDefault() is { } home)
            throw Refused($"the backup of keyspace '{part.Name}' has keys of region {home}: start nodes there first");
    }

    /// <summary>Closes all owners. A closed shard takes no step of a hand-over, so the ranges stay from then on.</summary>
    public async Task BeginAsync(RestorePlan plan)
    {
        for (var isStable = false; !isStable;)
        {
            var set = await FindAsync().ConfigureAwait(false);
            var facts = await PlanAsync(set.Owners, plan with { Replaces = Replaces }).ConfigureAwait(false);
            _facts = facts;
            LacksPlan = Array.Exists(facts, each => !each.TakesPlans);
            _next = await Task.WhenAll(set.Owners.Zip(facts, (group, own) => BeginAsync(group, own, plan.Id))).ConfigureAwait(false);
            _set = part.IsKeyspace ? set with { Map = await Table.ChangeAsync(Frozen).ConfigureAwait(false) } : set;
            isStable = _set.IsUnchangedSince(set);
        }

        if (Replaces)
            await FenceBacklogAsync().ConfigureAwait(false);

        // The new version stops a late change by an earlier holder of the lock.
        static ShardMap Frozen(ShardMap map) => map.Moves.Aggregate(map.Next(), (next, move) => next.Decide(move.Number, isTaken: false));
    }

    /// <summary>Keeps the tokens of the closed owners from confirming a write that the backup may lack.</summary>
    /// <param name="cipher">Null for a backup that this cluster has not made.</param>
    public async Task ReviewTokensAsync(UInt128 id, BackupCipher? cipher)
    {
        var saved = SavedRanges(cipher);
        var ranges = _set.Ranges;
        var hasTokens = await Task.WhenAll(_set.Owners.Zip(ranges, _facts).Select(ReviewAsync)).ConfigureAwait(false);
        RangesWithTokens = [.. ranges.Where((_, owner) => hasTokens[owner])];

        async Task<bool> ReviewAsync((GroupId Group, PlaceRange Range, StateFacts Facts) owner)
        {
            if (!owner.Facts.SavesKeys || owner.Facts.Level < GroupLevel.TokenReviews)
                return Replaces;
            var found = false;
            foreach (var (range, revision) in saved.Where(each => each.Range.Overlaps(owner.Range)))
            {
                var (from, to) = range.Within(owner.Range);
                var review = new TokenReview(id, revision, from, to).RunAsync(OperationsOf(owner.Group), stop);
                await NamedAsync(owner.Group, review).ConfigureAwait(false);
                found |= await review.ConfigureAwait(false);
            }

            return found;
        }
    }

    /// <summary>Stores the successor of <see cref="Map"/>, unless the map has changed. The new shards must be closed next.</summary>
    public Task ReplaceMapAsync(ShardMap next) => Table.ChangeAsync(map => map.Version == _set.Map!.Version ? next : map);

    /// <summary>The number of the group that gets a full key.</summary>
    public int OwnerOf(ReadOnlySpan<byte> key) => _set.Map?.Find(key[1..]) ?? 0;

    /// <summary>Sends each key to its owner. Each try cuts the same chunks, so a group gets only those that it lacks.</summary>
    public async Task FillAsync(FillRange range, LayerReader reader, UInt128 id)
    {
        var (owner, feed) = (range.FirstOwner, FeedOf(range.FirstOwner));
        await reader.ReadAsync(range.Layers, IsWanted, async pairs =>
        {
            Interlocked.Add(ref _filledKeys, pairs.Count);
            Interlocked.Add(ref _filledBytes, pairs.Sum(pair => (long)pair.Key.Length + pair.Value.Length));
            foreach (var owned in pairs.GroupBy(pair => OwnerOf(pair.Key)))
            {
                if (owned.Key != owner)
                {
                    await NamedAsync(_set.Owners[owner], feed.FlushAsync()).ConfigureAwait(false);
                    (owner, feed) = (owned.Key, FeedOf(owned.Key));
                }

                await NamedAsync(_set.Owners[owner], SendAsync(owned, feed)).ConfigureAwait(false);
            }
        }).ConfigureAwait(false);
        await NamedAsync(_set.Owners[owner], feed.FlushAsync()).ConfigureAwait(false);

        bool IsWanted(ReadOnlyMemory<byte> key) => OwnerOf(key.Span) is var own && own >= range.FirstOwner && own < range.EndOwner;

        RestoreFeed FeedOf(int number) => new(OperationsOf(_set.Owners[number]), id, _next[number], stop);
    }

    /// <summary>Erases entities in the filled group of a journal. A new group reaches the level for that within moments.</summary>
    public async Task RepeatErasuresAsync(UInt128 id, List<ListedErasure> erasures)
    {
        foreach (var some in erasures.Chunk(ListedErasure.PerCommand))
        {
            var step = Operation.RepeatErasures(id, Revision, ListedErasure.EncodeStep(self.Time.GetUtcNow(), some));
            await RepeatAsync(() => OperateAsync(_set.Owners[0], step)).ConfigureAwait(false);
        }
    }

    /// <summary>Lets the groups serve again.</summary>
    /// <param name="isFilled">False opens only the groups that have got no data.</param>
    public async Task EndAsync(UInt128 id, bool isFilled)
    {
        var set = await FindAsync().ConfigureAwait(false);

        // A shard may have lost its range just after it was closed. Other spare groups may not even have begun.
        var givers = set.Map?.Moves.Where(move => move.State is MoveState.Taken or MoveState.Ended).Select(move => move.Source) ?? [];
        var groups = set.Owners.Union(givers).ToList();

        // A late step must not close a group that this restore does not fill.
        await PlanAsync([.. groups.Except(isFilled ? set.Owners : [])], new RestorePlan(0)).ConfigureAwait(false);
        await Task.WhenAll(groups.Select(OpenAsync)).ConfigureAwait(false);
        foreach (var shard in part.IsKeyspace && isFilled ? set.Owners : [])
            await RepeatAsync(() => new RangeMover(Table, self.ClientOf, self.Time, _ => { }).ConfirmAsync(shard)).ConfigureAwait(false);
        if (IsCopy && isFilled)
            await Task.WhenAll(set.Owners.Select(AwaitFollowersAsync)).ConfigureAwait(false);

        async Task OpenAsync(GroupId group)
        {
            if ((await DescribeAsync(group).ConfigureAwait(false)).Restoring is not { } own)
                return;
            var isReady = own.Backup == id && (isFilled || own.Next == 0);
            var isSpare = !set.Owners.Contains(group);      // an earlier try may have closed it under another id
            var end = Operation.EndRestore(own.Backup, own.Next, Revision);
            if (isReady || isSpare)
                await OperateAsync(group, end).ConfigureAwait(false);
        }
    }

    private static async Task SendAsync(IEnumerable<KeyValuePair<byte[], byte[]>> owned, RestoreFeed feed)
    {
        using var pairs = owned.GetEnumerator();
        for (StateCursor? at = pairs.MoveNext() ? StateCursor.Start : null; at is { } from;)
        {
            var (pieces, w) = (new List<StatePiece>(), new ByteWriter(BackupFile.ChunkBytes + sizeof(int)));
            at = StateRange.Take(pairs, from, BackupFile.ChunkBytes, pieces);
            StateRange.Write(w, pieces);
            await feed.AddAsync(w.Memory).ConfigureAwait(false);
        }
    }

    private static async Task NamedAsync(GroupId group, Task step)
    {
        try
        {
            await step.ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            throw new OperationFailedException(e.Outcome, $"group '{group.Name}': {e.Message}");
        }
    }

    /// <summary>For each range, the revision up to which the backup provably has its writes.</summary>
    private List<(PlaceRange Range, long Revision)> SavedRanges(BackupCipher? cipher)
    {
        if (cipher is null || part.Revisions is not { } saved || saved.History != _set.HistoryIn(Root))
            return [(PlaceRange.All, 0)];
        var places = saved.Places.Open(cipher);
        return [.. places.Select((from, shard) => new PlaceRange(from, places.ElementAtOrDefault(shard + 1))).Zip(saved.Revisions)];
    }

    // The lock is checked after the revisions are read. So each later holder has higher fencing tokens.
    private async Task<StateFacts[]> PlanAsync(IReadOnlyList<GroupId> groups, RestorePlan plan)
    {
        var facts = await Task.WhenAll(groups.Select(DescribeAsync)).ConfigureAwait(false);
        await held.RequireHeldAsync().WaitAsync(stop).ConfigureAwait(false);
        await Task.WhenAll(groups.Zip(facts, SendPlanAsync)).ConfigureAwait(false);
        return facts;

        Task SendPlanAsync(GroupId group, StateFacts own) =>
            own.TakesPlans ? OperateAsync(group, (plan with { Fence = own.Revision }).ToOperation()) : Task.CompletedTask;
    }

    private async Task<long> BeginAsync(GroupId group, StateFacts facts, UInt128 id)
    {
        if (!facts.SavesKeys)
        {
            await OperateAsync(group, Operation.Advance(id, Revision)).ConfigureAwait(false);
            return 0;
        }

        var begin = Operation.BeginClusterRestore(id, IsOfWholeCluster);
        var begun = OperationsOf(group).BeginRestoreAsync(begin, stop);
        await NamedAsync(group, begun).ConfigureAwait(false);
        var (next, _) = await begun.ConfigureAwait(false);
        return next >= 0 ? next : throw Refused($"another node has ended the restore of group '{group.Name}'");
    }

    // A message between two replaced keys may still be on its way, although the command that has sent it is undone.
    private async Task FenceBacklogAsync()
    {
        var facts = await Task.WhenAll(_set.Owners.Select(DescribeAsync)).ConfigureAwait(false);
        await held.RequireHeldAsync().WaitAsync(stop).ConfigureAwait(false);
        var fence = Operation.FenceBacklog(facts.Max(each => each.Revision));
        await Task.WhenAll(_set.Owners.Select(group => OperateAsync(group, fence))).ConfigureAwait(false);
    }

    // A complete copy counts for readiness, and a follower hears of the end only with the next heartbeat.
    private async Task AwaitFollowersAsync(GroupId group)
    {
        for (var start = self.Time.GetTimestamp(); self.Time.GetElapsedTime(start) < GroupOperations.AbsenceLimit;)
        {
            var replicas = await self.ClientOf(group).StatusAsync(ILocalGroups.StatusTimeout).ConfigureAwait(false);
            if (replicas.All(replica => replica.Condition.Length == 0))
                return;
            await self.Time.PauseAsync(Pause, stop).ConfigureAwait(false);
        }
    }

    private async Task<DataSet> FindAsync()
    {
        ShardMap? map = null;
        if (part.IsKeyspace)
            await RepeatAsync(async () => map = await BackupLayout.MapOfAsync(self, Root, Id).ConfigureAwait(false)).ConfigureAwait(false);
        return new DataSet(Id, map);
    }

    // A new keyspace gets its map within moments, and the balancer may be confirming the same shard.
    private async Task RepeatAsync(Func<Task> step)
    {
        for (var start = self.Time.GetTimestamp(); ; await self.Time.PauseAsync(Pause, stop).ConfigureAwait(false))
        {
            try
            {
                await step().WaitAsync(stop).ConfigureAwait(false);
                return;
            }
            catch (OperationFailedException) when (self.Time.GetElapsedTime(start) < Patience)
            {
                // The last failure is reported.
            }
        }
    }

    private Task OperateAsync(GroupId group, Operation operation) => NamedAsync(group, OperationsOf(group).OperateAsync(operation, stop));

    private Task<StateFacts> DescribeAsync(GroupId group) => OperationsOf(group).DescribeAsync(looksForKeys: true, stop);

    private GroupOperations OperationsOf(GroupId group) => self.ClientOf(group).Operations;
}
