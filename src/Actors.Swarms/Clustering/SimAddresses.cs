using Actors.Broadcast;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>How one process of a <see cref="SimCluster"/> reaches the others. An address is the name of a simulated machine.</summary>
internal sealed class SimAddresses : IPeers, IMemberNetwork
{
    private readonly IPeers _machines;
    private readonly Dictionary<NodeId, string> _addresses;
    private readonly Dictionary<(NodeId Node, string Actor), IActorRef> _links = [];
    private Func<NodeId, string?> _doorOf = _ => null;
    private Func<NodeId, string, bool> _maySend = (_, _) => true;
    private long _routeVersion;

    /// <summary>Each of <paramref name="listed"/> is on the machine of its own name.</summary>
    public SimAddresses(SimNodeContext machine, NodeId self, IEnumerable<NodeId> listed)
    {
        (_machines, _addresses) = (machine.Peers, listed.ToDictionary(node => node, node => node.Value));
        _addresses[self] = Address = machine.Id.Value;
    }

    public string Address { get; }

    long? IPeers.RouteVersion => _routeVersion;

    public IActorRef Replica(NodeId node, GroupId group) => LinkTo(node, ReplicationNode.Name);

    public IActorRef Participant(NodeId node, GroupId group) => LinkTo(node, BroadcastNode.Name);

    public IActorRef Client(string address) => _machines.Client(address);

    public IActorRef At(string address) => Name.IsValid(address) ? Client($"{address}/{ReplicationNode.Name}") : ActorRefs.Nobody;

    public string AddressOf(IActorRef local) => _machines.AddressOf(local);

    int IPeers.MaxMessageBytes(string address) => _machines.MaxMessageBytes(address);

    public string? AddressOf(NodeId node) => _addresses.GetValueOrDefault(node);

    public void Place(NodeId node, string? address)
    {
        ForgetLinks();
        if (address is null)
            _addresses.Remove(node);
        else
            _addresses[node] = address;
    }

    public void UseDoors(Func<NodeId, string?> doorOf)
    {
        ForgetLinks();
        _doorOf = doorOf;
    }

    public bool HasClosed(string address) => _machines is IClosedPeers peers && peers.HasClosed(new NodeId(address));

    public void Restrict(Func<NodeId, string, bool> maySend)
    {
        ForgetLinks();
        _maySend = maySend;
    }

    private void ForgetLinks()
    {
        _links.Clear();
        _routeVersion++;
    }

    private IActorRef LinkTo(NodeId node, string actor)
    {
        if (_links.TryGetValue((node, actor), out var link))
            return link;
        if (AddressOf(node) is not { } address || !_maySend(node, address))
            return ActorRefs.Nobody;
        return _links[(node, actor)] = Client($"{address}/{_doorOf(node) ?? actor}");
    }
}
