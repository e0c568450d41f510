using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Sharding;

/// <summary>The settings of a keyspace: data that is spread over many groups. All nodes of the cluster should have the same settings.</summary>
public sealed record KeyspaceSettings
{
    /// <summary>The most shards that a keyspace can have, at its beginning and after splits.</summary>
    public const int MaxShards = 1024;

    private const int MaxParts = 16;

    /// <summary>The name of the keyspace. Its groups are named <c>NAME.s1</c>, <c>NAME.s2</c> and so on.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// Keys that have this many parts in common stay together in one shard. A slash separates the parts: with 2, <c>orders/17/lines/3</c> is in the shard of <c>orders/17</c>. With 0, the
    /// default, each key counts as a whole. It cannot be changed later.
    /// </summary>
    public int ShardKeyParts { get; init; }

    /// <summary>Stores the shard keys in their order, so that a scan of neighbouring ones reads few shards. Without it, they are spread evenly. It cannot be changed later.</summary>
    public bool IsSorted { get; init; }

    /// <summary>The first part of each key names the region that holds all its copies, as in <c>eu/articles/7</c>. It cannot be changed later.</summary>
    public bool HasHomes { get; init; }

    /// <summary>The region that holds all copies, as with <c>home = eu</c>. Empty, the default, allows every region.</summary>
    public string HomeRegion { get; init; } = "";

    /// <summary>Puts the copies of each shard into different regions, so that the keyspace survives the loss of one. Each write then waits for another region.</summary>
    public bool SurvivesRegion { get; init; }

    /// <summary>
    /// The number of shards with which the keyspace begins, at most <see cref="MaxShards"/>. It cannot be changed later.
    /// 0, the default, means one for each of <see cref="Nodes"/>, or as many as the keyspace has already. A shard is then split
    /// whenever there are more nodes than shards.
    /// With <see cref="IsSorted"/>, a keyspace always begins with one shard, or with one for each region.
    /// </summary>
    public int Shards { get; init; }

    /// <summary>The number of nodes that hold each shard, at most the number of <see cref="Nodes"/>. 0, the default, means 3, or fewer if there are fewer nodes.</summary>
    public int Copies { get; init; }

    /// <summary>A shard that has become larger is split. Two neighbours that together have less than a quarter are merged after an hour without writes, if the keyspace did not begin with them.</summary>
    public long SplitAboveBytes { get; init; } = 512 << 20;

    /// <summary>A shard with more writes per second is split, if it also has more than 1.25 times a node's even share of all writes. 0 turns such splits off.</summary>
    public int SplitAboveWrites { get; init; } = 1_000;

    /// <summary>One node of a region holds the near copy of a key, and the other nodes ask that node. Without it, each node fetches and keeps copies of its own.</summary>
    public bool SharesNearCopies { get; init; }

    /// <summary>The nodes that may hold shards.</summary>
    public required IReadOnlyList<NodeId> Nodes { get; init; }

    /// <summary>
    /// The zones of the nodes, as <c>REGION</c> or <c>REGION/ZONE</c>. The copies of a shard are in different zones as far as possible, because the nodes of one zone may fail together. A node without
    /// an entry is a zone of its own.
    /// </summary>
    public IReadOnlyDictionary<NodeId, string> Zones { get; init; } = new Dictionary<NodeId, string>();

    /// <summary>Makes the state machine of a replica. It sees only the data of the shard key that a command names.</summary>
    public required Func<IStateMachine> StateMachine { get; init; }

    /// <summary>Changes other settings of the groups. The groups always elect their primary, and store on disk.</summary>
    public Func<GroupSettings, GroupSettings> Group { get; init; } = group => group;

    /// <summary>Checks every value and combination.</summary>
    /// <exception cref="ArgumentException">A value is out of range. The message names the setting as it is written in HOCON, and the range.</exception>
    public KeyspaceSettings Validated()
    {
        Require(Membership.Name.IsValid($"{Name}.s{MaxShards}") && !ReservedGroups.Contains(new GroupId(Name)), "", $"is not a valid name: 1 to {Membership.Name.MaxLength - 6} of a-z, 0-9, '-', '_', '.', beginning with a letter or digit and not with '{ReservedGroups.Prefix}'");
        Require(ShardKeyParts is >= 0 and <= MaxParts, "shard-key ", $"must be from 0 to {MaxParts}, is {ShardKeyParts}");
        Require(HomeRegion.Length == 0 || !HasHomes, "home ", $"is either key or {HomeRegion}: set HasHomes or HomeRegion, not both");
        if (!IsOpen && WhyHomeIsUnknown() is { } unknown)
            throw new ArgumentException($"keyspace '{Name}': {unknown}");
        if (HomeRegion.Length > 0 && !IsAlone && Nodes.Any(node => RegionOf(node) != HomeRegion))
            return (this with { Nodes = [.. Nodes.Where(node => RegionOf(node) == HomeRegion)] }).Validated();
        if (IsOpen && Nodes.Count == 0)
            return ValidatedWithoutNodes();
        Require(Nodes.Count > 0, "", "no node may hold shards: change home or on");
        Require(Shards is >= 0 and <= MaxShards, "shards ", $"must be from 1 to {MaxShards}, is {Shards}");
        RequireRegionsFit();
        var most = IsOpen ? ViewRecord.MaxMembers : Math.Min(ViewRecord.MaxMembers, Homes.Min(home => NodesOf(home).Count));
        Require(Copies >= 0 && Copies <= most, "copies ", $"must be from 1 to the number of nodes that may hold {(HasHomes ? "the shards of a region" : "shards")} ({most}), is {Copies}");
        Require(!IsSorted || Shards == 0 || Shards == Homes.Count, "shards ", $"= {Shards} does not go with by = range: such a keyspace begins with one shard{(HasHomes ? " in each region" : "")}, and is split as it grows");
        Require(Shards == 0 || Shards >= Homes.Count, "shards ", $"must be at least the number of regions ({Homes.Count}), is {Shards}");
        Require(SplitAboveBytes >= 1 << 20, "split-above ", "must be at least 1 MiB");
        Require(SplitAboveWrites >= 0, "split-above-writes ", $"must be a number of writes per second, or 0 for no splits by load, is {SplitAboveWrites}");
        var map = ShardMap.Found(this);
        Require(map.Encode().Length <= KeyValueLimits.MaxValueBytes, "shards ", $"= {map.Shards.Count} with copies = {CopiesWanted} is too much for the map of the keyspace: use fewer");
        var wanted = Group(DefaultsOf(map, map.Shards.MinBy(shard => CopiesIn(shard.Home))!)).MinInView;
        Require(wanted <= CopiesWanted, "min-in-view ", $"must be from 1 to copies ({CopiesWanted}), is {wanted}");
        var group = GroupOf(map, map.Shards[0]);
        Require(group.Protocol is Protocol.PrimaryBackup && group.Authority is ViewAuthority.Self, "protocol ", "must be primary-backup with authority = self: the groups of a keyspace elect their primary");
        Require(!group.IsLossy, "durability ", "must be fsync: a keyspace loses no write");
        return this;
    }

    /// <summary>True when no other group may have this name.</summary>
    internal bool Owns(GroupId group) => ShardNames.IsKeptFor(Name, group.Value);

    /// <summary>How often the name has been created. Each generation has other <see cref="ShardNames"/>.</summary>
    internal int Generation { get; init; } = 1;

    /// <summary>See <see cref="GroupSettings.FirstRevision"/>.</summary>
    internal long FirstRevision { get; init; }

    internal GroupId FirstShard => ShardNames.GroupOf(Name, ShardNames.FirstNumberOf(Generation));

    /// <summary>The number of copies, also when <see cref="Copies"/> has its default.</summary>
    internal int CopiesWanted => Copies > 0 ? Copies : IsOpen ? 3 : Math.Min(3, Homes.Min(home => NodesOf(home).Count));

    /// <summary>The number of copies in one home. By default, a small region does not lower that of the others.</summary>
    internal int CopiesIn(string home)
    {
        var dependsOnList = Copies == 0 && !IsOpen;
        return dependsOnList && NodesOf(home).Count is > 0 and var nodes ? Math.Min(3, nodes) : CopiesWanted;
    }

    /// <summary>The number of nodes with which a group can begin in a home.</summary>
    internal int NodesNeededIn(string home)
    {
        var copies = Math.Min(CopiesIn(home), ClusterSize ?? int.MaxValue);
        var example = new GroupSettings { Id = FirstShard, InitialMembers = Nodes, StateMachine = StateMachine };
        return FirstNodes.Needed(copies, Group(example with { MinInView = Math.Min(2, copies) }).MinInView);
    }

    /// <summary>The number of nodes that the root can give copies. Null until the root has settled.</summary>
    internal int? ClusterSize { get; init; }

    /// <summary>False while <see cref="Nodes"/> may lack nodes of the cluster.</summary>
    internal bool KnowsNodes => !IsOpen || ClusterSize is not null;

    /// <summary>See <see cref="IShardNodes.Leaving"/>.</summary>
    internal IReadOnlyList<NodeId> Leaving { get; init; } = [];

    /// <summary>True on a development node. It stands in for all regions.</summary>
    internal bool IsAlone { get; init; }

    /// <summary>True when <see cref="Nodes"/> has only those that this node's settings name. See <see cref="IShardNodes"/>.</summary>
    internal bool IsOpen { get; init; }

    /// <summary>The most memory that the <see cref="ChangeNotes"/> of a hand-over take.</summary>
    internal long NoteBytes { get; init; } = ChangeNotes.MostBytes;

    internal ShardPace Pace { get; init; } = ShardPace.Default;

    /// <summary>Where the keys are.</summary>
    internal PlaceOrder Order => new(ShardKeyParts, IsSorted, HasHomes);

    /// <summary>The shards with which the keyspace begins.</summary>
    internal FoundingShards Founding =>
        new(Order, Shards > 0 ? Shards : IsSorted ? Homes.Count : Math.Min(Nodes.Count + AwaitedNodes, MaxShards), Homes);

    /// <summary>The nodes that do not know the keyspace yet. They count at its beginning, because splits give unequal shards.</summary>
    internal int AwaitedNodes { get; init; }

    /// <summary>True when each node should have a shard to lead.</summary>
    internal bool GrowsWithNodes => Shards == 0 && !IsSorted;

    /// <summary>The regions in which keys are at home, in order; a single empty name when keys have none.</summary>
    internal IReadOnlyList<string> Homes => HasHomes ? [.. Nodes.Select(RegionOf).Distinct().Order(StringComparer.Ordinal)] : [""];

    /// <summary>The nodes that may hold the keys of a home. Any node may hold a group without one.</summary>
    internal IReadOnlyList<NodeId> NodesOf(string home) => home.Length > 0 ? [.. Nodes.Where(node => RegionOf(node) == home)] : Nodes;

    /// <summary>The region that must hold all copies of a shard with this <see cref="Shard.Home"/>; empty for none.</summary>
    internal string RegionOfHome(string home) => HasHomes ? home : HomeRegion;

    /// <summary>Says that no known node is in <see cref="HomeRegion"/>, which may be mistyped; usually null.</summary>
    internal string? WhyHomeIsUnknown()
    {
        if (HomeRegion.Length == 0 || IsAlone)
            return null;
        var regions = Zones.Keys.Select(RegionOf).Where(region => region.Length > 0).Distinct().Order(StringComparer.Ordinal).ToList();
        if (regions.Contains(HomeRegion))
            return null;
        var advice = regions.Count > 0 ? $"set home to one of {string.Join(", ", regions)}" : "remove home";
        return $"home = {HomeRegion}, but no node is in that region: {advice}, or start nodes with actors.zone = {HomeRegion}";
    }

    /// <summary>The copies of a shard should be in different zones.</summary>
    internal string ZoneOf(NodeId node) => SurvivesRegion ? RegionOf(node) : Zones.GetValueOrDefault(node, node.Value);

    /// <summary>All nodes in the region of <paramref name="node"/>; only the node itself when it has no region.</summary>
    internal IReadOnlyList<NodeId> RegionAround(NodeId node) => [.. Zones.Keys.Where(other => RegionOf(other) == RegionOf(node)).Union([node])];

    internal string RegionOf(NodeId node) => Zones.GetValueOrDefault(node, "").Split('/')[0];

    /// <summary>The settings of a group of the keyspace.</summary>
    /// <param name="map">The map.</param>
    /// <param name="shard">The group's record in the map.</param>
    internal GroupSettings GroupOf(ShardMap map, Shard shard)
    {
        var defaults = DefaultsOf(map, shard);
        var group = Group(defaults);
        return (group with
        {
            Id = defaults.Id,
            InitialMembers = defaults.InitialMembers,
            Founder = defaults.InitialMembers[0],
            Placing = Placing.Shard,
            SharesLog = group.LogLimitBytes == defaults.LogLimitBytes,
            FirstRevision = FirstRevision,
            Copies = CopiesIn(shard.Home),
            MinInView = Math.Min(group.MinInView, defaults.InitialMembers.Count),       // there may be more copies now than at the beginning
            HasMinInViewOfOneNode = defaults.InitialMembers.Count == 1 && group.MinInView > 1,
            StateMachine = defaults.StateMachine,
        }).Validated();
    }

    private GroupSettings DefaultsOf(ShardMap map, Shard shard)
    {
        var group = new GroupSettings
        {
            Id = shard.Group,
            InitialMembers = shard.Nodes,
            MinInView = Math.Min(2, CopiesIn(shard.Home)),
            LogCacheBytes = 2 << 20,        // a node has many shards
            LogLimitBytes = 32 << 20,
            StateMachine = () => new ShardMachine(StateMachine, map.FoundingRangeOf(shard.Group), Order, NoteBytes),
        };

        // Other regions answer late, and a write should not wait for the farthest one.
        return !SurvivesRegion ? group : group with
        {
            Commit = CommitRule.Majority,
            RegionOf = RegionOf,
            HeartbeatInterval = TimeSpan.FromMilliseconds(250),
            ElectionTimeout = TimeSpan.FromMilliseconds(1_500),
            LeaseDuration = TimeSpan.FromMilliseconds(1_200),
            KickAfter = TimeSpan.FromSeconds(5),
        };
    }

    /// <summary>False when the present nodes cannot keep the promise of <see cref="SurvivesRegion"/>.</summary>
    internal bool HasEnoughRegions => !SurvivesRegion || IsAlone || Nodes.Select(RegionOf).Distinct().Count() >= 3;

    // The nodes that hold the shards are not in this node's settings, so the other settings are checked with an example.
    private KeyspaceSettings ValidatedWithoutNodes()
    {
        var example = new NodeId("example");
        var zones = new Dictionary<NodeId, string> { [example] = example.Value };
        _ = (this with { Nodes = [example], Zones = zones, HomeRegion = "" }).Validated();
        return this;
    }

    private void RequireRegionsFit()
    {
        if (!HasHomes && !SurvivesRegion)
            return;
        var setting = HasHomes ? "home = key" : "survive = region";
        var lost = Nodes.FirstOrDefault(node => RegionOf(node).Length == 0);
        Require(lost.IsNone || IsAlone, setting, $" needs the region of each node, and {lost} is in none: add it to actors.regions");
        Require(!HasHomes || !SurvivesRegion, setting, " keeps all copies of a key in one region, so it does not go with survive = region");
        var regions = Nodes.CountBy(RegionOf).Select(region => region.Value).Order().ToList();
        regions = IsOpen ? [CopiesWanted, CopiesWanted, CopiesWanted] : regions;      // see HasEnoughRegions
        Require(!SurvivesRegion || KeyspacePromise.SurvivesLoss(CopiesWanted, regions), setting,
            " needs so many copies and regions that most copies are left when a region is lost: "
            + $"use copies = 3 in three regions, or more; there are {CopiesWanted} copies and {regions.Count} regions");
    }

    private void Require(bool condition, string setting, string rule)
    {
        if (!condition)
            throw new ArgumentException($"keyspace '{Name}': {setting}{rule}");
    }
}
