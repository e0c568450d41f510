using Actors.Membership;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;

namespace Actors.Hosting;

/// <summary>Tells replicas and participants what Akka.Cluster and Akka.Remote notice about other nodes.</summary>
/// <remarks>
/// These are hints, never votes. A hint about the primary starts an election at once, before the election time-out. A wrong hint costs one election that nobody
/// wins. When a process is killed, its sockets close at once, seconds before the cluster's failure detector notices. Events about downed or removed members are
/// not passed on. Such a member was unreachable before, and a restarted process may already run when its old incarnation is removed.
/// </remarks>
internal sealed class MembershipHints : UntypedActor
{
    /// <summary>The name of the actor at top level. Each node with a disk has it, in all versions.</summary>
    public const string Name = "replication-hints";

    private readonly IReadOnlyList<IActorRef> _receivers;
    private readonly RemotePeers _peers;
    private readonly HashSet<NodeId> _suspected = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public MembershipHints(IReadOnlyList<IActorRef> receivers, RemotePeers peers)
    {
        _receivers = receivers;
        _peers = peers;
    }

    public static Props Props(RemotePeers peers, params IReadOnlyList<IActorRef> receivers) =>
        LocalProps.Create(() => new MembershipHints(receivers, peers));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(AssociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
        if (HasCluster)
            Cluster.Get(Context.System).Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IReachabilityEvent), typeof(ClusterEvent.MemberUp));
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        if (HasCluster)
            Cluster.Get(Context.System).Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        if (message is AssociatedEvent connected)
            _peers.OnConnected(connected.RemoteAddress);
        else if (message is AssociationErrorEvent { IsInbound: false } failed)
            _peers.OnConnectFailed(failed.RemoteAddress);

        switch (message)
        {
            case AssociatedEvent e: Hint(e.RemoteAddress, false, "is connected"); break;
            case DisassociatedEvent e: Hint(e.RemoteAddress, true, "closed its connection"); break;
            case AssociationErrorEvent e: Hint(e.RemoteAddress, true, "cannot be reached"); break;
            case ClusterEvent.UnreachableMember e: Hint(e.Member.Address, true, "does not answer the cluster's heartbeats"); break;
            case ClusterEvent.ReachableMember e: Hint(e.Member.Address, false, "answers the cluster's heartbeats again"); break;
            case ClusterEvent.MemberUp e: Hint(e.Member.Address, false, "is up"); break;
            default: Unhandled(message); break;
        }
    }

    private void Hint(Address address, bool suspected, string why)
    {
        var node = _peers.NodeAt(address);
        if (node.IsNone || node == _peers.Self)
            return;
        if (suspected ? _suspected.Add(node) : _suspected.Remove(node))
            _log.Info("Node {0} {1}", node, why);
        foreach (var receiver in _receivers)
            receiver.Tell(new PeerHint(node, suspected));
    }

    private static bool HasCluster => ((ExtendedActorSystem)Context.System).Provider is IClusterActorRefProvider;
}
