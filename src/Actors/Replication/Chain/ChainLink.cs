using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication.Chain;

/// <summary>The link to a neighbour in a chain: the member, and the ref that reaches it. Each new view rewires the links.</summary>
internal sealed class ChainLink(IPeers peers, GroupId group, MemberId member)
{
    private IActorRef _ref = ActorRefs.Nobody;
    private long? _routeVersion;

    public MemberId Member => member;

    /// <summary>A member may come back at a new address or in a new process, and keep its view. The ref then follows it.</summary>
    public IActorRef Ref
    {
        get
        {
            var version = peers.RouteVersion;
            var isCurrent = version is not null && version == _routeVersion;
            if (isCurrent && !_ref.IsNobody())
                return _ref;
            _routeVersion = version;
            _ref = peers.Replica(member.Node, group);
            return _ref;
        }
    }
}
