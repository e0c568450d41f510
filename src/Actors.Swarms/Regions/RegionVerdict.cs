using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>Compares one status of a cluster without faults with the true zones of its nodes. It shares no rule with the status.</summary>
/// <remarks>All keyspaces have three copies, and a group begins on two nodes.</remarks>
internal sealed class RegionVerdict
{
    public const string Named = "the status named a broken promise";
    public const string TooFew = "the status named a region with too few nodes";

    private readonly SimCluster _cluster;
    private readonly DiskNode _node;
    private readonly ClusterReport _report;
    private readonly List<SimMember> _staying;

    public RegionVerdict(SimCluster cluster, DiskNode node)
    {
        _cluster = cluster;
        _node = node;
        _report = cluster.Await(node.Admin.ExamineAsync());
        _staying = [.. cluster.Running.Where(member => !cluster.Root.IsLeaving(member.Name))];
    }

    /// <summary>True when nodes are off for good, so that groups may have no leader.</summary>
    public bool HasLostNodes =>
        _cluster.Members.Any(member => !member.IsOn && _cluster.Root.Node(member.Name)?.State is not NodeState.Removed);

    public static string RegionOf(SimMember member) => member.Settings.Zone.Split('/')[0];

    /// <summary>Null when each promise holds, or cannot hold and is named.</summary>
    public string? Flaw() => _node.Balancers.Select(each => FlawOf(each.Settings, each.Keyspace.Map)).Append(FlawOfDecommissions())
        .FirstOrDefault(flaw => flaw is not null);

    /// <summary>True when the region has shards, and all have a leader.</summary>
    public bool Serves(string region) =>
        _node.Balancers[0].Keyspace.Map is { } map && map.HasShardIn(region)
        && map.Shards.Where(shard => shard.Home == region).All(shard => !IsStuck(shard.Group));

    private string? FlawOf(KeyspaceSettings keyspace, ShardMap? map)
    {
        if (map is null)
        {
            var canBegin = keyspace.SurvivesRegion ? _staying.DistinctBy(RegionOf).Count() >= 3
                : _staying.CountBy(RegionOf).Any(region => region.Value >= 2 && (keyspace.HasHomes || region.Key == keyspace.HomeRegion));
            if (canBegin)
                return $"{keyspace.Name} has not begun";
            return HasLostNodes ? null : Unnamed(keyspace, "region");
        }

        var broken = map.Shards.Where(shard => !IsStuck(shard.Group) && !Keeps(keyspace, shard.Home, NodesOf(shard.Group))).ToList();
        if (broken.Find(shard => CanKeep(keyspace, shard.Home)) is { } curable)
            return $"{curable.Group} stays on {string.Join(", ", NodesOf(curable.Group))}";
        var isNamed = _report.Warnings.Any(line => line.Contains($"'{keyspace.Name}' breaks its promise", StringComparison.Ordinal));
        if (broken.Count > 0 && !isNamed)
            return $"the status does not name {broken[0].Group} on {string.Join(", ", NodesOf(broken[0].Group))}";
        var mayAwaitCopy = HasLostNodes || _cluster.Root.Draining.Count > 0;
        if (isNamed && broken.Count == 0 && !mayAwaitCopy)
            return $"the promise of {keyspace.Name} holds, and the status says: {string.Join("; ", _report.Warnings)}";
        if (isNamed)
            _cluster.Simulation.Reached(Named);
        return FlawOfGroups(keyspace, map) ?? (keyspace.HasHomes ? FlawOfRegions(keyspace, map) : null);
    }

    private string? FlawOfGroups(KeyspaceSettings keyspace, ShardMap map)
    {
        var stuck = map.Groups.Where(group => IsStuck(group.Group) && !HasLostNodes);
        if (stuck.FirstOrDefault(group => CountIn(keyspace.RegionOfHome(group.Home)) >= 2) is { } idle)
            return _report.Troubles.First(trouble => trouble.Group == idle.Group).Line;
        var named = _report.Troubles.Where(trouble => trouble.Kind is TroubleKind.HandOver).Select(trouble => trouble.Group);
        var unnamed = map.Moves.FirstOrDefault(move => move.IsUnderWay && !named.Contains(move.Source));
        return unnamed is null ? null : $"{unnamed} does not end";
    }

    private string? FlawOfRegions(KeyspaceSettings keyspace, ShardMap map)
    {
        foreach (var region in _staying.Select(RegionOf).Distinct())
        {
            var isBlocked = HasLostNodes && map.Groups.Any(group => IsStuck(group.Group));
            if (map.IsClosed(region) ? !map.HasShardIn(region) || isBlocked : map.HasShardIn(region))
                continue;
            var couldBegin = CountIn(region) >= 2 && !isBlocked;
            var holder = map.HolderOf(region);
            if (map.IsClosed(region) || (couldBegin && !IsStuck(holder)))
                return $"region {region} waits: {string.Join("; ", _report.Troubles.Select(trouble => trouble.Line))}";
            if (Unnamed(keyspace, couldBegin ? $"shard {holder} has a leader" : $"region {region} ") is { } unnamed)
                return unnamed;
        }

        return null;
    }

    private string? FlawOfDecommissions() =>
        _cluster.Root.Draining is [var node, ..] && !HasLostNodes && _report.Troubles.All(each => each.Kind is not TroubleKind.Decommission)
            ? $"{node} waits: {WhyWaits(node)}"
            : null;

    private string WhyWaits(NodeId leaving)
    {
        try
        {
            return string.Join("; ", _cluster.Await(_node.Admin.GetDecommissionAsync(leaving)).Waiting);
        }
        catch (OperationFailedException refusal)
        {
            return refusal.Message;     // just after the last fault, the root may have no primary yet
        }
    }

    private string? Unnamed(KeyspaceSettings keyspace, string words)
    {
        if (!_report.Troubles.Any(each => each.Group.Value == keyspace.Name && each.Line.Contains(words, StringComparison.Ordinal)))
            return $"the status of {keyspace.Name} lacks '{words}'";
        _cluster.Simulation.Reached(TooFew);
        return null;
    }

    private bool Keeps(KeyspaceSettings keyspace, string home, IReadOnlyList<NodeId> nodes)
    {
        var regions = nodes.Select(node => RegionOf(_cluster[node.Value])).ToList();
        var region = keyspace.RegionOfHome(home);
        return keyspace.SurvivesRegion
            ? regions.Distinct().Count() >= 3
            : regions.TrueForAll(each => each == region) && regions.Count >= Math.Min(3, CountIn(region));
    }

    private bool CanKeep(KeyspaceSettings keyspace, string home) =>
        keyspace.SurvivesRegion ? _staying.DistinctBy(RegionOf).Count() >= 3 : CountIn(keyspace.RegionOfHome(home)) >= 3;

    private int CountIn(string region) => _staying.Count(member => region.Length == 0 || RegionOf(member) == region);

    private bool IsStuck(GroupId group) =>
        _report.Troubles.Any(trouble => trouble.Group == group && trouble.Kind is not TroubleKind.HandOver);

    private IReadOnlyList<NodeId> NodesOf(GroupId group) =>
        ReplicaStatus.LeaderIn(_report.Replicas.Where(replica => replica.Group == group))?.Nodes ?? [];
}
