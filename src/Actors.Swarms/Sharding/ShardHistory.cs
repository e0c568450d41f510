using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.StateTransfer;
using Actors.Sharding;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>What the shards of a simulated keyspace have applied: the places that each of them serves, and all changes of each key.</summary>
/// <param name="world">Reports violations, and has the time.</param>
/// <param name="founded">The first map of the keyspace.</param>
internal sealed class ShardHistory(World world, ShardMap founded)
{
    private readonly Dictionary<GroupId, Progress> _shards = founded.Groups.ToDictionary(shard => shard.Group, shard => new Progress { Served = founded.RangeOf(shard.Group) });
    private readonly Dictionary<string, List<Change>> _changes = [];
    private readonly Dictionary<long, byte[]> _maps = [];      // by version

    /// <summary>Called with each step of a hand-over that a group has applied.</summary>
    public Action<GroupId, byte[]>? OnStep { get; set; }

    /// <summary>Called when a group has begun to serve other places than before.</summary>
    public Action<GroupId>? OnServesOthers { get; set; }

    /// <summary>Called when a key has changed while its range is being copied.</summary>
    public Action? OnChangeDuringCopy { get; set; }

    /// <summary>Watches the state machine of one run of a replica.</summary>
    public IStateMachine Watched(GroupId group, IStateMachine shard)
    {
        _shards.TryAdd(group, new Progress());
        return new Machine(this, group, (ShardMachine)shard);
    }

    /// <summary>All keys that were ever written.</summary>
    public IEnumerable<string> Keys => _changes.Keys;

    /// <summary>All changes of a key, in their order.</summary>
    public IReadOnlyList<Change> ChangesOf(string key) => _changes.GetValueOrDefault(key) ?? [];

    /// <summary>True when the key had this revision at <paramref name="since"/> or later. A key that does not exist has revision 0.</summary>
    public bool HadSince(string key, long revision, TimeSpan since)
    {
        var changes = ChangesOf(key);
        var i = changes.Count - 1;
        while (i >= 0 && changes[i].Revision != revision && changes[i].At >= since)
            i--;
        return (i < 0 ? 0 : changes[i].Revision) == revision;
    }

    /// <summary>Checks a map that a node has read: its ranges follow each other, each group is there once, and no other map has its version.</summary>
    public void RequireWhole(ShardMap map)
    {
        var isInOrder = map.Shards[0].From.Length == 0 && map.Shards.Zip(map.Shards.Skip(1)).All(pair => BytesComparer.Instance.Compare(pair.First.From, pair.Second.From) < 0);
        world.Require(isInOrder && map.Groups.CountBy(shard => shard.Group).All(group => group.Value == 1), "The Map Is Whole", $"version {map.Version} has a gap or an overlap");
        world.Require(_maps.TryAdd(map.Version, map.Encode()) || _maps[map.Version].SequenceEqual(map.Encode()), "The Map Is Whole", $"two maps have version {map.Version}");
    }

    /// <summary>Another replica may have applied the entry before. Only the first one counts.</summary>
    private bool OnApplied(GroupId group, long index, IReadOnlyList<GroupEvent> published)
    {
        var shard = _shards[group];
        if (index <= shard.Index)
            return false;
        shard.Index = index;
        foreach (var change in published)
            Add(group, change);
        if (shard.Given is { } given && published.Any(change => given.Contains(change.Key.Span)))
            OnChangeDuringCopy?.Invoke();
        return true;
    }

    /// <summary>The log of the group continues from an earlier entry.</summary>
    private void OnLoss(GroupId group, long index, RangeOwner owned)
    {
        _shards[group].Index = index;
        OnOwned(group, owned);
    }

    private void OnOwned(GroupId group, RangeOwner owned)
    {
        var shard = _shards[group];
        if (owned.Served != shard.Served)
            OnServesOthers?.Invoke(group);
        (shard.Served, shard.Given) = (owned.Served, owned.Move is { IsIncoming: false } move ? move.Range : null);
        foreach (var (other, progress) in _shards)
            world.Require(other == group || shard.Served is null || progress.Served is null || !shard.Served.Overlaps(progress.Served), "One Owner", $"{group} serves {shard.Served} while {other} serves {progress.Served}");
    }

    private void Add(GroupId group, in GroupEvent change)
    {
        var name = change.Key.Span[ShardKey.HashBytes..];
        var key = Encoding.UTF8.GetString(name);
        world.Require(BinaryPrimitives.ReadUInt64BigEndian(change.Key.Span) == XxHash3.HashToUInt64(name), "Every Process Finds A Key", $"{key} is not stored under its XXH3 hash");
        if (!_changes.TryGetValue(key, out var changes))
            _changes.Add(key, changes = []);
        var last = changes.Count > 0 ? changes[^1].Index : 0;
        world.Require(change.Index > last, "Revisions Grow", $"{key} got revision {change.Index} in {group} after revision {last}");
        changes.Add(new Change(change.Index, KeyValueCodec.ReadChange(change).Deleted, new TimeSpan(world.LocalNow)));
    }

    /// <summary>A change of a key.</summary>
    /// <param name="Index">Its revision.</param>
    /// <param name="Deleted">True when the key was deleted.</param>
    /// <param name="At">The true time at which the first replica applied it.</param>
    internal readonly record struct Change(long Index, bool Deleted, TimeSpan At)
    {
        /// <summary>The revision that a reader gets after the change.</summary>
        public long Revision => Deleted ? 0 : Index;
    }

    private sealed class Progress
    {
        /// <summary>The last entry that any replica has applied.</summary>
        public long Index { get; set; }

        /// <summary>The places that the shard serves after that entry.</summary>
        public PlaceRange? Served { get; set; }

        /// <summary>The places that the shard is handing over.</summary>
        public PlaceRange? Given { get; set; }
    }

    private sealed class Machine(ShardHistory history, GroupId group, ShardMachine shard)
        : IStateMachine, IShardMachine, IDividedMachine, ILossAware, INeedsNoGuard, IPrefetches
    {
        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
        {
            var (index, watched) = (context.Index, new WatchedContext(context));
            shard.Apply(command, watched, reply);
            if (!history.OnApplied(group, index, watched.Published) || command[0] is ShardRequest.InSpace)
                return;
            history.OnOwned(group, OwnerIn(context.State));
            history.OnStep?.Invoke(group, command.ToArray());
        }

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => shard.Query(query, state, reply);

        public QueryReads ReadsOf(ReadOnlySpan<byte> query) => shard.ReadsOf(query);

        public Prefetch PrefetchOf(ReadOnlyMemory<byte> query, IStateReader state) => shard.PrefetchOf(query, state);

        public IStateMachine Inner => shard.Inner;

        public string RangeIn(IStateReader state) => shard.RangeIn(state);

        public byte[]? PartOf(ReadOnlySpan<byte> command, IStateReader state) => shard.PartOf(command, state);

        public void OnAcceptedLoss(ApplyContext context)
        {
            shard.OnAcceptedLoss(context);
            history.OnLoss(group, context.Index, OwnerIn(context.State));
        }

        public void OnRestored(ApplyContext context) => shard.OnRestored(context);

        public string? RangeDoubtIn(IStateReader state) => shard.RangeDoubtIn(state);

        private RangeOwner OwnerIn(IStateReader state)
        {
            var owner = new ArrayBufferWriter<byte>();
            shard.Query(new RangeRead(RangeReadKind.Owner, 0, 0, StateCursor.Start).Encode(), state, owner);
            return RangeOwner.Decode(owner.WrittenMemory);
        }
    }
}
