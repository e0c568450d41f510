using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>The regions and the promises of all keyspaces, by this node's maps and its copy of the root. It sends no message.</summary>
internal sealed class RegionSurvey
{
    private readonly RootCopy _root;
    private readonly ILookup<GroupId, NodeId> _copies;
    private readonly List<(KeyspaceSettings Settings, ShardMap? Map, KeyspaceRegions Regions)> _keyspaces;

    /// <param name="answers">Where the caller has asked the replicas, a copy that is still on its way does not count.</param>
    public RegionSurvey(IReadOnlyList<ShardBalancer> keyspaces, RootCopy root, IEnumerable<ReplicaStatus> answers)
    {
        var learners = answers.Where(ReplicaStatus.Leads)
            .SelectMany(leader => leader.Learners, (leader, node) => (leader.Group, node)).ToHashSet();
        _root = root;
        _copies = (
            from record in root.Groups.Values
            from node in record.Nodes
            let isArriving = record.Nodes.Count > record.Copies && learners.Contains((record.Group.Name, node))
            where !isArriving && !root.IsGone(node)
            select (record.Group, Node: node)).ToLookup(copy => copy.Group, copy => copy.Node);
        _keyspaces =
        [
            .. from keyspace in root.Cluster.IsSettled ? keyspaces : []
               let settings = keyspace.Settings
               let map = keyspace.Keyspace.Map
               select (settings, map, new KeyspaceRegions(settings, map, _copies)),
        ];
    }

    /// <summary>One line for each broken promise.</summary>
    public IEnumerable<string> Breaches => _keyspaces.SelectMany(keyspace => keyspace.Regions.Breaches).Select(breach => breach.Line);

    /// <summary>The regions whose keys cannot be served before more nodes have come.</summary>
    public IEnumerable<Trouble> Waits =>
        from keyspace in _keyspaces
        from wait in keyspace.Regions.Waits
        select new Trouble(new GroupId(keyspace.Settings.Name), TroubleKind.NotBegun, wait.Line);

    public IEnumerable<RegionStatus> Regions
    {
        get
        {
            var nodes = _root.Nodes.Values.Where(node => node.State is not NodeState.Removed)
                .ToLookup(node => node.Card.Zone.Split('/')[0], node => node.Name);
            var named = _keyspaces.SelectMany(each => (each.Map?.Regions ?? []).Append(each.Settings.HomeRegion));
            return nodes.Select(region => region.Key).Union(named).Where(name => name.Length > 0).Order(StringComparer.Ordinal)
                .Select(name => StatusOf(name, [.. nodes[name]]));
        }
    }

    /// <summary>Names the region of a group that cannot begin for lack of nodes there.</summary>
    public Trouble Explained(Trouble trouble)
    {
        var shortages =
            from keyspace in trouble.Kind is TroubleKind.NotBegun ? _keyspaces : []
            from shard in keyspace.Map?.Groups ?? []
            where shard.Group.Name == trouble.Group
            select KeyspaceRegions.Shortage(keyspace.Settings, shard.Home);
        return shortages.FirstOrDefault() is { } why ? trouble with { Line = $"group {trouble.Group} has not begun: {why}" } : trouble;
    }

    private RegionStatus StatusOf(string region, List<NodeId> nodes)
    {
        var shards =
            from keyspace in _keyspaces
            from shard in keyspace.Map?.Shards ?? []
            where keyspace.Settings.RegionOfHome(shard.Home) == region || _copies[shard.Group].Any(nodes.Contains)
            select shard.Group.Name;
        var promises =
            from keyspace in _keyspaces
            let settings = keyspace.Settings
            let isHome = settings.HasHomes ? keyspace.Map?.IsClosed(region) is not true : settings.HomeRegion == region
            where isHome || (settings.SurvivesRegion && settings.Nodes.Any(nodes.Contains))
            let home = settings.HasHomes ? region : ""
            let lines = keyspace.Regions.Waits.Concat(keyspace.Regions.Breaches).Where(each => each.Home == home)
            select new RegionPromise(settings.Name, KeyspacePromise.TextOf(settings), [.. lines.Select(each => each.Line)]);
        var maps = _keyspaces.Where(keyspace => keyspace.Settings.HasHomes).Select(keyspace => keyspace.Map).ToList();
        var isClosed = maps.Count > 0 && maps.TrueForAll(map => map is not null && map.IsClosed(region) && !map.HasShardIn(region));
        return new RegionStatus(region, isClosed, nodes, [.. shards], [.. promises]);
    }
}
