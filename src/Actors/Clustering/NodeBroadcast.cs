using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Order;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>The broadcast participants of one node.</summary>
internal sealed class NodeBroadcast
{
    private readonly NodeParts _parts;
    private readonly IReadOnlyList<BroadcastSettings> _groups;

    /// <summary>Starts the participants. They reach their order and their views through <paramref name="replicas"/>.</summary>
    public NodeBroadcast(NodeParts parts, Func<IReadOnlyList<NodeId>> nodes, IActorRef replicas, IReadOnlyList<BroadcastSettings> groups)
    {
        _parts = parts;
        _groups = parts.Cluster is { IsOpen: true } ? [.. groups.Select(group => group with { IsOpen = true })] : groups;
        var environment = new BroadcastEnvironment
        {
            Start = parts.Disk?.Start ?? 0,
            Node = parts.Node,
            Peers = parts.Peers,
            Clock = parts.Clock,
            Seed = parts.Random.Next(),
            Orderer = group =>
                new ReplicatedOrderer(ReplicatedOrderer.NameFor(group.Id), replicas, group.DeliveredKept, group.MaxBufferedBytes)
                {
                    Clock = group.HasRetention ? parts.Time : null,
                },
            Views = new ReplicatedRegister(replicas, ReplicatedRegister.Views),
            ClusterNodes = nodes,
            GroupBytes = parts.Disk?.Memory?.DeliveriesOf(groups.Count(group => group.Includes(parts.Node))) ?? long.MaxValue,
            Continuations = parts.Continuations,
            Ended = parts.Ended,
        };
        (Handle, Participants) = BroadcastHandle.Start(parts.ActorOf, environment, _groups);
        Moves = new BroadcastMoves(Handle, parts.Time);
    }

    public BroadcastHandle Handle { get; }

    public IActorRef Participants { get; }

    public BroadcastMoves Moves { get; }

    /// <summary>Starts the jobs that adapt the members of the groups to the nodes of the cluster.</summary>
    public void FollowCluster(ClusterRoot root, Jobs jobs)
    {
        if (_groups.Any(group => group.MayJoin is not null))
            jobs.Repeat("move broadcast groups", TimeSpan.FromSeconds(1), _ => root.Decommissions.MoveBroadcastAsync(_parts.Log));
        if (!root.Settings.IsOpen)
            return;
        foreach (var group in _groups.Where(group => !group.AllNodes))
        {
            var founders = new BroadcastFounders(Handle, root.Local, root.Settings.InitialNodes, _parts.Time, _parts.Log);
            jobs.Start($"begin broadcast group {group.Id}", stop => founders.RunAsync(group, stop));
        }
    }
}
