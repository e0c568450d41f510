using Actors.Membership;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Takes the addresses of nodes from the members of the Akka cluster. A member has the name of its node as a role.</summary>
/// <remarks>A node keeps its last address when its member is removed, so a decision of the downing provider cuts no link between replicas.</remarks>
internal sealed class ClusterAddresses(IReadOnlyList<NodeId> nodes, RemotePeers peers) : UntypedActor
{
    private readonly Dictionary<UniqueAddress, Member> _members = [];
    private readonly HashSet<UniqueAddress> _unreachable = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public static string RoleOf(NodeId node) => $"actors-node-{node}";

    /// <exception cref="ConfigurationException">An address must come from the cluster, and the system has no cluster or has lost its role.</exception>
    public static void RequireMember(ExtendedActorSystem system, NodeSettings settings)
    {
        if (settings.NodesFromCluster is [var first, ..] nodes
            && (system.Provider is not IClusterActorRefProvider || (nodes.Contains(settings.Node) && !Cluster.Get(system).SelfRoles.Contains(RoleOf(settings.Node)))))
        {
            throw new ConfigurationException($"actors.nodes.{first} = {ReplicationOptions.FromCluster} needs Akka.Cluster: call WithClustering(...) in AddAkka(...)");
        }
    }

    /// <summary>The actor that keeps the addresses of the other nodes in <paramref name="peers"/> up to date.</summary>
    public static Props Props(NodeSettings settings, RemotePeers peers)
    {
        List<NodeId> others = [.. settings.NodesFromCluster.Where(node => node != settings.Node)];
        return LocalProps.Create(() => new ClusterAddresses(others, peers));
    }

    protected override void PreStart()
        => Cluster.Get(Context.System).Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));

    protected override void PostStop() => Cluster.Get(Context.System).Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.IMemberEvent { Member: { Status: MemberStatus.Down or MemberStatus.Removed } gone }:
                _members.Remove(gone.UniqueAddress);
                _unreachable.Remove(gone.UniqueAddress);
                break;
            case ClusterEvent.IMemberEvent e: _members[e.Member.UniqueAddress] = e.Member; break;
            case ClusterEvent.UnreachableMember e: _unreachable.Add(e.Member.UniqueAddress); break;
            case ClusterEvent.ReachableMember e: _unreachable.Remove(e.Member.UniqueAddress); break;
        }

        foreach (var node in nodes)
        {
            if (MemberOf(node) is { } member && peers.Move(node, member.Address))
                _log.Info("Node {0} is at {1}", node, member.Address);
        }
    }

    // After a crash, the old member of a node stays in the cluster for a while, beside the new one.
    private Member? MemberOf(NodeId node) => _members.Values
        .Where(member => member.HasRole(RoleOf(node)))
        .OrderBy(member => _unreachable.Contains(member.UniqueAddress))
        .ThenByDescending(member => member, Member.AgeOrdering)
        .FirstOrDefault();
}
