using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Storage;
using Actors.Wire;
using static Actors.Membership.ShardNames;

namespace Actors.Sharding;

/// <summary>A range of places, and the group that holds their data.</summary>
/// <param name="From">The first place. The range ends where the next shard begins.</param>
/// <param name="Group">The group.</param>
/// <param name="Nodes">The nodes that found the group. The first usually leads it in the beginning.</param>
internal sealed record Shard(byte[] From, GroupId Group, IReadOnlyList<NodeId> Nodes)
{
    /// <summary>The region that holds all copies, because its keys are at home there; empty when keys have no home.</summary>
    /// <remarks>A group never serves another region, because a client with an old map may still send it keys of this one.</remarks>
    public string Home { get; init; } = "";

    /// <summary>The group's last revision in ranges that it has given away, and the revision from which it has those that it took, as far as the map has forgotten the hand-overs.</summary>
    public (long Given, long Taken) Forgotten { get; init; }
}

/// <summary>The shards of a keyspace, in the order of their places.</summary>
/// <param name="Founding">How the keyspace began.</param>
/// <param name="Shards">At least one. The first begins with the empty place.</param>
internal sealed record ShardMap(FoundingShards Founding, IReadOnlyList<Shard> Shards)
{
    /// <summary>The number of ended hand-overs that are kept. A watch that is further behind must begin again.</summary>
    private const int MovesKept = 64;

    private const int ClosedField = 1;

    /// <summary>Every change of the map has a higher version.</summary>
    public long Version { get; init; }

    /// <summary>Groups without a range. The next split uses one of them.</summary>
    public IReadOnlyList<Shard> Spares { get; init; } = [];

    /// <summary>The hand-overs that are under way, and the latest that have ended, in the order of their beginning.</summary>
    public IReadOnlyList<RangeMove> Moves { get; init; } = [];

    /// <summary>The latest decision about a hand-over that is no longer in <see cref="Moves"/>.</summary>
    public long Forgotten { get; init; }

    /// <summary>The latest loss of the group that holds the map, after which the map was compared with the groups. See <see cref="ShardMapTable.LossAsync"/>.</summary>
    public long LossAt { get; init; }

    /// <summary>The regions that an operator has closed. One that still has a shard opens again if it has keys.</summary>
    public IReadOnlyList<string> Closed { get; init; } = [];

    /// <summary>The regions that have groups, or are closed.</summary>
    public IEnumerable<string> Regions => Groups.Select(group => group.Home).Where(home => home.Length > 0).Union(Closed);

    /// <summary>All groups of the keyspace.</summary>
    public IEnumerable<Shard> Groups => Shards.Concat(Spares);

    /// <summary>See <see cref="KeyspaceSettings.Generation"/>.</summary>
    public int Generation => OwnerOf(Shards[0].Group).Generation;

    /// <summary>Where the keys are.</summary>
    public PlaceOrder Order => Founding.Order;

    /// <summary>The first map of a keyspace. Each node holds and leads equally many of its shards.</summary>
    /// <param name="load">The copies of other groups. Nodes with few come first.</param>
    public static ShardMap Found(KeyspaceSettings settings, CopiesPerNode? load = null)
    {
        var rings = RingsOf(settings, load);
        var (founding, first) = (settings.Founding, FirstNumberOf(settings.Generation));
        var shards =
            from i in Enumerable.Range(0, founding.Count)
            let home = founding.HomeOf(i)
            let holders = HoldersOf(rings[home], i, settings.CopiesIn(home), settings)
            select new Shard(founding.RangeOf(i).From, GroupOf(settings.Name, first + i), holders) { Home = home };

        // The positions of watches in an earlier generation are too old for this map.
        return new ShardMap(founding, [.. shards]) { Version = settings.FirstRevision, Forgotten = settings.FirstRevision };
    }

    /// <summary>The nodes on which a group begins. The next number begins with the next node.</summary>
    private static List<NodeId> HoldersOf(List<NodeId> ring, int number, int copies, KeyspaceSettings settings)
    {
        var first = number % ring.Count;
        var nodes = ring[first..].Concat(ring[..first]).Select(node => new FirstNodes.Candidate(node, settings.ZoneOf(node)));
        return FirstNodes.Choose(nodes, copies, []);
    }

    /// <summary>The nodes of each home, in the order in which they get shards.</summary>
    private static Dictionary<string, List<NodeId>> RingsOf(KeyspaceSettings settings, CopiesPerNode? load = null) =>
        settings.Homes.ToDictionary(home => home, home =>
        {
            var nodes = settings.NodesOf(home).Order().Select(node => new FirstNodes.Candidate(node, settings.ZoneOf(node), LoadOf(node)));
            return FirstNodes.Choose(nodes, int.MaxValue, []);

            int LoadOf(NodeId node) => load?[node] ?? 0;
        });

    /// <summary>The number of the shard that holds <paramref name="place"/>.</summary>
    public int Find(ReadOnlySpan<byte> place)
    {
        var (first, end) = (0, Shards.Count);       // the shard is not before 'first', and before 'end'
        while (end - first > 1)
        {
            var middle = (first + end) / 2;
            if (place.SequenceCompareTo(Shards[middle].From) < 0)
                end = middle;
            else
                first = middle;
        }

        return first;
    }

    public PlaceRange RangeOf(int number) => new(Shards[number].From, number + 1 < Shards.Count ? Shards[number + 1].From : null);

    /// <summary>The range of <paramref name="group"/>; null when it has none.</summary>
    public PlaceRange? RangeOf(GroupId group) => Shards.Index().FirstOrDefault(shard => shard.Item.Group == group) is { Item: not null } found ? RangeOf(found.Index) : null;

    /// <summary>The range with which <paramref name="group"/> began; null when it was founded for a split.</summary>
    public PlaceRange? FoundingRangeOf(GroupId group)
    {
        var number = NumberOf(group) - FirstNumberOf(Generation) + 1;
        return number > Founding.Count ? null : Founding.RangeOf(number - 1);
    }

    public bool IsClosed(string region) => Closed.Contains(region);

    public bool HasShardIn(string region) => Shards.Any(shard => shard.Home == region);

    /// <summary>False when the place of a request is in a region without a shard.</summary>
    public bool Accepts(ReadOnlySpan<byte> place, string region)
    {
        var home = Shards[Find(place)].Home;
        var takesAllRegions = home.Length == 0;     // on a development node
        return home == region || takesAllRegions || (IsClosed(region) && IsWhereScanContinues(place));

        // The previous shard may have named this place just before the region was closed. No key has it.
        bool IsWhereScanContinues(ReadOnlySpan<byte> at) => at.SequenceEqual(Order.HomeOf(region));
    }

    /// <summary>True for the hand-over in which a region gives its last range to another one. It must not carry a key.</summary>
    public bool ClosesRegion(RangeMove move) => HomeOf(move.Source) != HomeOf(move.Target) && RangeOf(move.Target) is not null;

    /// <summary>True when a region without a shard can get one now from the shard that has its places.</summary>
    public bool CanExtend(string home, Func<GroupId, bool> hasLeader) =>
        HolderOf(home) is var holder && hasLeader(holder) && !IsMoving(holder) && !IsArriving(home);

    /// <summary>The shard that has the first places of a region. A region without a shard gets its first one from it.</summary>
    public GroupId HolderOf(string home) => Shards[Find(Order.HomeOf(home))].Group;

    // ---- Earlier versions ----

    /// <summary>The first hand-over that was decided after <paramref name="version"/> and moved a range; null when there is none.</summary>
    public RangeMove? TakenAfter(long version) => Moves.Where(move => move.State is MoveState.Taken or MoveState.Ended && move.Decision > version).MinBy(move => move.Decision);

    /// <summary>The shards as they were at an earlier version; null when that is too long ago.</summary>
    public ShardMap? At(long version)
    {
        if (version < Forgotten)
            return null;
        var map = this;
        foreach (var move in Moves.Where(move => move.State is MoveState.Taken or MoveState.Ended && move.Decision > version).OrderByDescending(move => move.Decision))
            map = map.WithOwner(move.Range, move.Source);
        return map;
    }

    /// <summary>The last revision of changes that <paramref name="group"/> made in ranges that it had given away by <paramref name="version"/>.</summary>
    public long GivenUpTo(GroupId group, long version)
        => Moves.Where(move => move.State is MoveState.Taken or MoveState.Ended && move.Source == group && move.Decision <= version)
            .Select(move => move.Revision).Append(Groups.First(shard => shard.Group == group).Forgotten.Given).Max();

    /// <summary>Where a watch of <paramref name="place"/> after <paramref name="revision"/> begins: the version of the map, and the revision in the group that held the place then. Null when that is not known any more.</summary>
    public (long Version, long Revision)? After(long revision, byte[] place)
    {
        var version = Version;
        foreach (var move in Moves.Where(move => move.State is MoveState.Taken or MoveState.Ended && move.Range.Contains(place)).OrderByDescending(move => move.Decision))
        {
            if (revision >= move.Revision)
                return (version, Math.Max(revision, move.CompleteAt));
            version = move.Decision - 1;
        }

        return At(version) is { } map && revision >= map.Shards[map.Find(place)].Forgotten.Taken ? (version, revision) : null;
    }

    // ---- Changes ----

    /// <summary>Begins to hand the upper part of a shard's places to a group without a range.</summary>
    /// <param name="group">The shard's group.</param>
    /// <param name="keyspace">The name of the keyspace.</param>
    /// <param name="nodes">The nodes on which a new group begins.</param>
    /// <param name="middle">The first place of that part; null for half of the places.</param>
    /// <exception cref="OperationFailedException">The shard cannot be split now.</exception>
    public ShardMap Split(GroupId group, string keyspace, IReadOnlyList<NodeId> nodes, byte[]? middle = null)
    {
        var (range, home) = (Movable(group), HomeOf(group));
        if (IsClosed(home))
            throw Refused($"region {home} is being closed, so {group} cannot be split");
        middle ??= Order.IsSorted ? null : range.Middle(Order.HomeOf(home));
        if (middle is null || !range.Contains(middle) || middle.AsSpan().SequenceEqual(range.From))
            throw Refused($"{group} has only one {(Order.IsSorted ? "shard key" : "place")}, and cannot be split");
        return Begin(range with { From = middle }, group, home, keyspace, nodes);
    }

    /// <summary>Lets a new shard begin at each place, without a hand-over. The same map when nothing is to add.</summary>
    /// <remarks>Only for empty shards that a restore has closed. They take their ranges from the map when it ends.</remarks>
    public ShardMap Presplit(IEnumerable<byte[]> places, KeyspaceSettings settings)
    {
        var number = Groups.Max(shard => NumberOf(shard.Group));
        var added = new List<Shard>();
        var rings = RingsOf(settings);
        foreach (var place in places.Except(Shards.Select(shard => shard.From), BytesComparer.Instance))
        {
            var home = Shards[Find(place)].Home;
            var hasRoom = Groups.Count() + added.Count < KeyspaceSettings.MaxShards;
            if (!hasRoom || settings.NodesOf(home).Count == 0)
                continue;
            var holders = HoldersOf(rings[home], number, settings.CopiesIn(home), settings);
            added.Add(new Shard(place, GroupOf(settings.Name, number + 1), holders) { Home = home });
            number++;
        }

        return added.Count == 0 ? this : this with
        {
            Shards = [.. Shards.Concat(added).OrderBy(shard => shard.From, BytesComparer.Instance)],
            Version = Version + 1,
            Forgotten = Version + 1,
        };
    }

    /// <summary>Begins to hand all places of a shard to the shard before it, or to the next if it is the first.</summary>
    /// <remarks>Only the last shard of a closed region goes to another region.</remarks>
    /// <exception cref="OperationFailedException">The shard cannot be merged now.</exception>
    public ShardMap Merge(GroupId group)
    {
        var (range, home) = (Movable(group), HomeOf(group));
        var number = Find(range.From);
        var target = number > 0 && Shards[number - 1].Home == home ? Shards[number - 1] : number + 1 < Shards.Count && Shards[number + 1].Home == home ? Shards[number + 1]
            : IsClosed(home) && Shards.Count > 1 ? Shards[number > 0 ? number - 1 : 1]
            : throw Refused($"{group} is the only shard{(home.Length > 0 ? $" of region {home}" : "")}, so there is no other to merge it into");
        _ = Movable(target.Group);
        return Begin(range, group, target.Group);
    }

    /// <summary>Begins to give the places of a region that is new to a group there. They have no keys yet.</summary>
    /// <exception cref="OperationFailedException">The shard that has these places cannot be split now.</exception>
    public ShardMap Extend(string home, KeyspaceSettings settings)
    {
        if (HasShardIn(home) || IsArriving(home) || IsClosed(home))
            return this;
        var first = Order.HomeOf(home);
        var holder = Shards[Find(first)];
        var range = Movable(holder.Group);
        // The holder's own keys come before those of the new region, unless the new region is the first of all.
        var next = Order.HomeOf(holder.Home);
        var part = next.AsSpan().SequenceCompareTo(first) < 0 ? range with { From = first } : range with { To = next };
        return Begin(part, holder.Group, home, settings.Name, HoldersOf(RingsOf(settings)[home], 0, settings.CopiesIn(home), settings));
    }

    /// <summary>Notes that a region should have no shard.</summary>
    /// <exception cref="OperationFailedException">No open region could take its places.</exception>
    public ShardMap Close(string region, string keyspace) =>
        IsClosed(region) ? this
        : Shards.All(shard => shard.Home == region || IsClosed(shard.Home))
            ? throw Refused($"{region} is the last region of keyspace '{keyspace}': start another region first, or delete the keyspace")
        : Next() with { Closed = [.. Closed, region] };

    public ShardMap Open(string region) => IsClosed(region) ? Next() with { Closed = [.. Closed.Except([region])] } : this;

    /// <summary>Takes the home from the groups of a region without a shard. Any node may hold them, and no split uses them.</summary>
    /// <remarks>So the nodes of the region can leave, and a hand-over that was given up can end.</remarks>
    public ShardMap ReleaseSpares(string region)
    {
        var inUse = Moves.Where(move => move.State is MoveState.Open or MoveState.Taken);
        var released = Spares.Where(spare => spare.Home == region && !inUse.Any(move => move.Occupies(spare.Group))).ToList();
        return released.Count == 0 || HasShardIn(region)
            ? this
            : Next() with { Spares = [.. Spares.Select(spare => released.Contains(spare) ? spare with { Home = "" } : spare)] };
    }

    /// <summary>Decides which shard owns the range of a hand-over. Nothing changes when that is decided already.</summary>
    public ShardMap Decide(long number, bool isTaken, long revision = 0, long completeAt = 0)
    {
        if (Moves.FirstOrDefault(move => move.Number == number) is not { State: MoveState.Open } open)
            return this;
        var decided = open with { State = isTaken ? MoveState.Taken : MoveState.GivenUp, Decision = Version + 1, Revision = revision, CompleteAt = completeAt };
        var next = this with { Version = Version + 1, Moves = [.. Moves.Select(move => move == open ? decided : move)] };
        return isTaken ? next.WithOwner(open.Range, open.Target) : next;
    }

    /// <summary>Both groups have carried out the decision.</summary>
    public ShardMap End(long number)
    {
        if (Moves.FirstOrDefault(move => move.Number == number) is not { State: MoveState.Taken or MoveState.GivenUp } decided)
            return this;
        var moves = Moves.Where(move => move != decided).Concat(decided.State is MoveState.Taken ? [decided with { State = MoveState.Ended }] : []).OrderBy(move => move.Number).ToList();
        var tooMany = moves.Where(move => !move.IsUnderWay).OrderBy(move => move.Decision).SkipLast(MovesKept).ToList();
        return this with
        {
            Version = Version + 1,
            Moves = [.. moves.Except(tooMany)],
            Forgotten = tooMany.Select(move => move.Decision).Append(Forgotten).Max(),
            Shards = [.. Shards.Select(Remembering)],
            Spares = [.. Spares.Select(Remembering)],
        };

        Shard Remembering(Shard shard) => tooMany.Aggregate(shard, (known, move) => known with
        {
            Forgotten = (move.Source == known.Group ? Math.Max(known.Forgotten.Given, move.Revision) : known.Forgotten.Given, move.Target == known.Group ? Math.Max(known.Forgotten.Taken, move.CompleteAt) : known.Forgotten.Taken),
        });
    }

    /// <summary>The same map with a new version. It gives a number to a decision that is only confirmed.</summary>
    public ShardMap Next() => this with { Version = Version + 1 };

    /// <summary>Begins to hand a range to a group without one: a spare group, or a new one.</summary>
    private ShardMap Begin(PlaceRange range, GroupId source, string home, string keyspace, IReadOnlyList<NodeId> nodes)
    {
        var target = Spares.FirstOrDefault(spare => spare.Home == home && !IsMoving(spare.Group));
        if (target is null && Groups.Count() >= KeyspaceSettings.MaxShards)
            throw Refused($"keyspace '{keyspace}' has {KeyspaceSettings.MaxShards} groups, the most that it can have");
        target ??= new Shard([], GroupOf(keyspace, Groups.Max(shard => NumberOf(shard.Group)) + 1), nodes) { Home = home };
        return Begin(range, source, target.Group) with { Spares = Spares.Contains(target) ? Spares : [.. Spares, target] };
    }

    private ShardMap Begin(PlaceRange range, GroupId source, GroupId target)
        => this with { Version = Version + 1, Moves = [.. Moves, new RangeMove(Version + 1, range, source, target)] };

    private PlaceRange Movable(GroupId group)
        => IsMoving(group) ? throw Refused($"places of {group} are being handed over: wait until that has ended")
        : RangeOf(group) ?? throw Refused($"{group} holds no places");

    private string HomeOf(GroupId group) => Groups.First(shard => shard.Group == group).Home;

    /// <summary>True while a group cannot take part in another hand-over.</summary>
    public bool IsMoving(GroupId group) => Moves.Any(move => move.Occupies(group));

    private bool IsArriving(string home) => Spares.Any(spare => spare.Home == home && IsMoving(spare.Group));

    private static OperationFailedException Refused(string why) => new(Outcome.Failed, why);

    private ShardMap WithOwner(PlaceRange range, GroupId owner)
    {
        var holder = Groups.First(shard => shard.Group == owner);
        var shards = new List<Shard>();
        foreach (var from in Shards.Select(shard => shard.From).Append(range.From).Append(range.To ?? []).Distinct(BytesComparer.Instance).Order(BytesComparer.Instance))
        {
            var shard = range.Contains(from) ? holder : Shards[Find(from)];
            if (shards.Count == 0 || shards[^1].Group != shard.Group)
                shards.Add(shard with { From = from });
        }

        return this with { Shards = shards, Spares = [.. Groups.Where(group => !shards.Exists(shard => shard.Group == group.Group)).Select(group => group with { From = [] })] };
    }

    // ---- Codec ----

    public byte[] Encode()
    {
        var nodes = Groups.SelectMany(shard => shard.Nodes).Distinct().Order().ToList();
        var homes = Groups.Select(shard => shard.Home).Distinct().ToList();
        var writer = new ByteWriter();
        Founding.Write(writer);
        writer.Int64(Version);
        writer.Int64(Forgotten);
        writer.Int64(LossAt);
        Fields.WriteNodes(writer, nodes);
        writer.Int32(homes.Count);
        foreach (var home in homes)
            writer.Text(home);
        foreach (var groups in (IReadOnlyList<Shard>[])[Shards, Spares])
        {
            writer.Int32(groups.Count);
            foreach (var shard in groups)
            {
                writer.Block(shard.From);
                writer.Int32(NumberOf(shard.Group));
                writer.Int32(homes.IndexOf(shard.Home));
                writer.Int32(shard.Nodes.Count);
                foreach (var node in shard.Nodes)
                    writer.Int32(nodes.IndexOf(node));
            }
        }

        writer.Int32(Moves.Count);
        foreach (var move in Moves)
            move.Write(writer, NumberOf);
        var remembering = Groups.Where(shard => shard.Forgotten != default).ToList();
        writer.Int32(remembering.Count);
        foreach (var shard in remembering)
        {
            writer.Int32(NumberOf(shard.Group));
            writer.Int64(shard.Forgotten.Given);
            writer.Int64(shard.Forgotten.Taken);
        }

        // Numbered fields follow.
        foreach (var region in Closed)
            new FieldWriter(writer).Text(ClosedField, region);
        return writer.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not a map.</exception>
    public static ShardMap Decode(string keyspace, ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var (founding, version, forgotten, lossAt) = (FoundingShards.Read(ref reader), reader.Int64(), reader.Int64(), reader.Int64());
        var nodes = ByteReader.Array(ref reader, 4, Fields.ReadNode);
        var homes = ByteReader.Array(ref reader, 4, (ref ByteReader r) => r.Text());
        var shards = Read(ref reader);
        var spares = Read(ref reader);
        var moves = ByteReader.Array(ref reader, 8, (ref ByteReader r) => RangeMove.Read(ref r, number => GroupOf(keyspace, number)));
        var remembered = ByteReader.Array(ref reader, 4 + 8 + 8, (ref ByteReader r) => (Group: GroupOf(keyspace, r.Int32()), Forgotten: (r.Int64(), r.Int64()))).ToLookup(shard => shard.Group, shard => shard.Forgotten);
        if (shards is not [{ From: [] }, ..] || shards.Zip(shards.Skip(1)).Any(pair => pair.First.From.AsSpan().SequenceCompareTo(pair.Second.From) >= 0))
            throw Malformed;
        var closed = new List<string>();
        for (var field = new FieldReader(bytes[^reader.Remaining..]); field.Next();)
        {
            if (field.Number == ClosedField)
                closed.Add(field.Text());
        }

        return new ShardMap(founding, [.. shards.Select(Remembering)])
        {
            Version = version,
            Forgotten = forgotten,
            LossAt = lossAt,
            Spares = [.. spares.Select(Remembering)],
            Moves = moves,
            Closed = closed,
        };

        Shard Remembering(Shard shard) => shard with { Forgotten = remembered[shard.Group].FirstOrDefault() };

        Shard[] Read(ref ByteReader from) => ByteReader.Array(ref from, 4 + 4 + 4 + 4, (ref ByteReader r) =>
        {
            var (first, group, home) = (r.Block().ToArray(), GroupOf(keyspace, r.Int32()), Named(homes, r.Int32()));
            return new Shard(first, group, ByteReader.Array(ref r, 4, (ref ByteReader n) => Named(nodes, n.Int32())) is { Length: > 0 } holders ? holders : throw Malformed) { Home = home };
        });

        static T Named<T>(IReadOnlyList<T> names, int number) => number >= 0 && number < names.Count ? names[number] : throw Malformed;
    }

    private static MalformedException Malformed => new("the map of the keyspace has a gap, or is not in order");
}
