using Actors.Broadcast;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Akka.Actor;

namespace Actors.TestKit;

/// <summary>How one process of a <see cref="SimCluster"/> reaches the others. An address is the name of a simulated machine.</summary>
internal sealed class SimAddresses : IPeers, INodeNetwork
{
    private readonly IPeers _machines;
    private readonly Dictionary<NodeId, string> _addresses;
    private readonly Dictionary<(NodeId Node, string Actor), IActorRef> _links = [];
    private Func<NodeId, string?> _doorOf = _ => null;

    /// <summary>Each of <paramref name="listed"/> is on the machine of its own name.</summary>
    public SimAddresses(SimNodeContext machine, NodeId self, IEnumerable<NodeId> listed)
    {
        (_machines, _addresses) = (machine.Peers, listed.ToDictionary(node => node, node => node.Value));
        _addresses[self] = Address = machine.Id.Value;
    }

    public string Address { get; }

    public IActorRef Replica(NodeId node, GroupId group) => LinkTo(node, ReplicationNode.Name);

    public IActorRef Participant(NodeId node, GroupId group) => LinkTo(node, BroadcastNode.Name);

    public IActorRef Client(string address) => _machines.Client(address);

    public IActorRef At(string address) => Name.IsValid(address) ? Client($"{address}/{ReplicationNode.Name}") : ActorRefs.Nobody;

    public string AddressOf(IActorRef local) => _machines.AddressOf(local);

    public string? AddressOf(NodeId node) => _addresses.GetValueOrDefault(node);

    public void Place(NodeId node, string? address)
    {
        _links.Clear();
        if (address is null)
            _addresses.Remove(node);
        else
            _addresses[node] = address;
    }

    public void UseDoors(Func<NodeId, string?> doorOf)
    {
        _links.Clear();
        _doorOf = doorOf;
    }

    private IActorRef LinkTo(NodeId node, string actor) => _links.TryGetValue((node, actor), out var link)
        ? link
        : _links[(node, actor)] = AddressOf(node) is { } address ? Client($"{address}/{_doorOf(node) ?? actor}") : ActorRefs.Nobody;
}
