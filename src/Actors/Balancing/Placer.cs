using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;

namespace Actors.Sharding;

/// <summary>The report of a shard's replicas.</summary>
internal sealed record ShardLook(PlacedShard Shard, IReadOnlyList<NodeId> Answered, bool IsInDoubt, long Bytes)
{
    public bool IsRestoring { get; init; }
}

/// <summary>All shards of a keyspace at about one moment.</summary>
/// <param name="Homes">The shards of one home share its nodes.</param>
internal sealed record ShardSurvey(IReadOnlyList<(Placement Placement, IReadOnlyList<PlacedShard> Shards)> Homes, IReadOnlyList<ShardLook> Looks)
{
    /// <summary>See <see cref="Placement.Plan"/>.</summary>
    public IReadOnlyList<PlacementStep> Plan() => [.. Homes.SelectMany(home => home.Placement.Plan(home.Shards))];

    /// <summary>See <see cref="Placement.Why"/>.</summary>
    public string Why(GroupId shard)
    {
        var (placement, shards) = Homes.First(home => home.Shards.Any(placed => placed.Group == shard));
        return placement.Why(shard, shards);
    }
}

/// <summary>Finds out where the copies of shards are, and takes the steps of a <see cref="Placement"/>.</summary>
/// <remarks>Two placers at once do no harm: the groups decide on their members, and the next survey shows their decisions.</remarks>
/// <param name="group">The client of a group.</param>
/// <param name="time">Measures how long a node is silent.</param>
/// <param name="replaceAfter">How long a node must be down before other nodes take its place.</param>
internal sealed class CopyPlacer(Func<GroupId, GroupHandle> group, TimeProvider time, TimeSpan replaceAfter)
{
    /// <summary>How long a survey waits for the status of a replica.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan StepLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan JoinLimit = TimeSpan.FromMinutes(1);       // a node that has not begun to fetch the data by then cannot join at present

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, long> _seen = [];                       // when each node last answered
    private readonly Dictionary<GroupId, (NodeId Node, long At)> _joining = []; // the nodes that were asked to join

    /// <summary>Forgets how long the nodes have been silent, because another placer has taken over.</summary>
    public void Rest()
    {
        lock (_lock)
            _seen.Clear();
    }

    /// <summary>Asks all replicas of all groups in <paramref name="map"/>.</summary>
    /// <param name="keyspace">The settings.</param>
    /// <param name="map">The map; null when this node knows none.</param>
    /// <param name="drained">The nodes that should hold no copies.</param>
    public async Task<ShardSurvey> SurveyAsync(KeyspaceSettings keyspace, ShardMap? map, IEnumerable<NodeId> drained)
    {
        var homeOf = map?.Groups.ToDictionary(shard => shard.Group, shard => shard.Home) ?? [];
        var looks = await Task.WhenAll(homeOf.Keys.Select((shard, index) => LookAtAsync(shard, asksAll: index == 0))).ConfigureAwait(false);
        var up = looks.SelectMany(look => look.Answered).ToHashSet();
        var unused = SilentOf(keyspace.Nodes).Concat(drained).ToList();
        return new ShardSurvey([.. looks.GroupBy(look => homeOf[look.Shard.Group], look => look.Shard).Select(home => (PlacementOf(keyspace.NodesOf(home.Key), home), (IReadOnlyList<PlacedShard>)[.. home]))], looks);

        Placement PlacementOf(IReadOnlyList<NodeId> nodes, IEnumerable<PlacedShard> held)
            => new(keyspace.CopiesWanted, nodes.Where(up.Contains).ToHashSet(), unused.Concat(held.SelectMany(shard => shard.Nodes).Except(nodes)).ToHashSet(), keyspace.ZoneOf);
    }

    /// <summary>Takes a step.</summary>
    /// <exception cref="Replication.Operations.OperationFailedException">The group does not change.</exception>
    public async Task TakeAsync(PlacementStep step)
    {
        var (operations, joins) = (group(step.Group).Operator, step.Action is PlacementAction.Join);
        if (step.Action is PlacementAction.Lead)
            await operations.HandOverAsync(step.Node, StepLimit, default).ConfigureAwait(false);
        else
            await operations.ChangeMembersAsync(step.Node, joins, StepLimit, default).ConfigureAwait(false);
        lock (_lock)
        {
            if (joins)
                _joining[step.Group] = (step.Node, time.GetTimestamp());
            else if (_joining.GetValueOrDefault(step.Group).Node == step.Node)
                _joining.Remove(step.Group);
        }
    }

    /// <summary>The nodes that have been silent for so long that other nodes take their place.</summary>
    private List<NodeId> SilentOf(IReadOnlyList<NodeId> nodes)
    {
        lock (_lock)
        {
            foreach (var node in nodes)
                _seen.TryAdd(node, time.GetTimestamp());
            return [.. _seen.Where(node => time.GetElapsedTime(node.Value) > replaceAfter).Select(node => node.Key)];
        }
    }

    /// <summary>Asks the replicas of a group. A node does not count with a stuck disk, or with too early a state machine.</summary>
    public async Task<ShardLook> LookAtAsync(GroupId id, bool asksAll)
    {
        var replicas = await group(id).StatusAsync(Patience, asksAll).ConfigureAwait(false);
        var primary = ReplicaStatus.LeaderIn(replicas);
        replicas = [.. replicas.Where(replica => !replica.HasAny(ReplicaCondition.DiskStuck))];
        var able = replicas.Where(
            each => each is not { Role: ReplicaRole.Outside, Purge: not null } || !(each.MachineLevel < primary?.MachineLevel));
        IReadOnlyList<NodeId> members = primary?.Members ?? [];
        lock (_lock)
        {
            foreach (var replica in replicas)
                _seen[replica.Node] = time.GetTimestamp();
            if (_joining.TryGetValue(id, out var joining) && (members.Contains(joining.Node) || time.GetElapsedTime(joining.At) > JoinLimit))
                _joining.Remove(id);
            var placed = new PlacedShard(id, primary?.Node ?? default, members, primary?.Nodes is { Count: > 0 } nodes ? nodes : members, primary?.Learners.Count > 0 || _joining.ContainsKey(id)) { EntriesPerSecond = primary?.EntriesPerSecond ?? 0 };
            placed = placed with { Learners = primary?.Learners ?? [] };
            return new ShardLook(
                placed, [.. able.Select(replica => replica.Node)], primary?.HasAny(ReplicaCondition.RangeInDoubt) is true, primary?.StateBytes ?? 0)
            {
                IsRestoring = primary?.HasAny(ReplicaCondition.Restoring) is true,
            };
        }
    }
}
