using System.Collections.Concurrent;
using Actors.Broadcast;
using Actors.Clustering;
using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Actors.Membership;
using Actors.Replication;
using Actors.Timing;
using Akka.Actor;

namespace Actors.Hosting;

/// <summary>Finds the actors of the other nodes: node name → address → ActorRef. Thread-safe.</summary>
/// <remarks>
/// Addresses use the protocol and system name of this system, so the transport may change. Refs of other nodes are resolved once for each address. Actors of this node are
/// looked up for each call: a local ref ends with the actor's incarnation, but a remote ref names only the path.
/// </remarks>
internal sealed class RemotePeers : IPeers, IClosedPeers, IMemberNetwork
{
    private const int MaxClients = 1024;   // resolved return addresses that are kept; when there are more, the cache is cleared

    private static readonly TimeSpan FailureLifetime = TimeSpan.FromSeconds(2);

    private readonly IClock _clock;
    private readonly IActorRefProvider _provider;
    private readonly DirectConnections _connections;
    private readonly ClientConnections _clientNodes;
    private readonly ConcurrentDictionary<NodeId, NodeAddress> _nodes;
    private readonly Lock _moving = new();      // keeps a ref to the old address of a node out of the caches
    private readonly ConcurrentDictionary<NodeId, Target> _replicas = new();
    private readonly ConcurrentDictionary<NodeId, Target> _participants = new();
    private readonly ConcurrentDictionary<string, Target> _clients = new();
    private readonly ConcurrentDictionary<Address, TimeSpan> _failedAt = new();
    private readonly Func<NodeId, TimeSpan>? _delayTo;
    private Func<NodeId, string?> _doorOf = _ => null;
    private Func<NodeId, string, bool> _maySend = (_, _) => true;
    private int _clientCount;
    private long _routeVersion;

    /// <param name="system">This node's system; it must have its remoting address.</param>
    /// <param name="nodes">All nodes.</param>
    /// <param name="delayTo">How long messages to a node are held back; null for not at all.</param>
    public RemotePeers(
        ExtendedActorSystem system, IClock clock, DirectConnections connections, ClientConnections clientNodes,
        IReadOnlyDictionary<NodeId, NodeAddress> nodes, Func<NodeId, TimeSpan>? delayTo = null)
    {
        _clock = clock;
        _delayTo = delayTo;
        _provider = system.Provider;
        _connections = connections;
        _clientNodes = clientNodes;
        _nodes = new(nodes.Where(node => node.Value != NodeAddress.FromCluster));
    }

    long? IPeers.RouteVersion => Volatile.Read(ref _routeVersion);

    // Messages go to the node's top-level actor, which passes them on. Akka.Remote caches resolved refs, and a replica's own ref ends when the replica restarts.
    public IActorRef Replica(NodeId node, GroupId group) => OfNode(node, _replicas, ReplicationNode.Name);

    public IActorRef Participant(NodeId node, GroupId group) => OfNode(node, _participants, BroadcastNode.Name);

    public IActorRef Client(string address)
    {
        if (_clients.TryGetValue(address, out var known))
            return Ref(known);
        if (_clientNodes.Find(address) is { } client)
            return Faults?.Around(client) ?? client;
        if (SystemPeers.Parse(address) is not { } path)
            return _provider.DeadLetters;
        if (Interlocked.Increment(ref _clientCount) > MaxClients)
        {
            _clients.Clear();
            Volatile.Write(ref _clientCount, 1);
        }

        return Ref(_clients[address] = Resolve(path));
    }

    // The address includes the actor's uid. After a restart of this process, another actor has the same path, and must not get the answers to this one.
    public string AddressOf(IActorRef local) => local.Path.ToSerializationFormatWithAddress(_provider.DefaultAddress);

    int IPeers.MaxMessageBytes(string address)
    {
        var path = _clients.TryGetValue(address, out var known) ? known.Path : SystemPeers.Parse(address);
        return _provider.DefaultAddress.Equals(path?.Address) ? int.MaxValue : _connections.MaxMessageBytes;
    }

    public bool HasClosed(NodeId node) => _replicas.TryGetValue(node, out var target) && _connections.HasClosed(target.Path.Address);

    /// <summary>Notes that Akka.Remote has connected to an address.</summary>
    public void OnConnected(Address address) => _failedAt.TryRemove(address, out _);

    /// <summary>Notes that Akka.Remote cannot connect to an address. A process that has just started has no other sign of an end.</summary>
    public void OnConnectFailed(Address address)
    {
        foreach (var old in _failedAt.Keys.Where(each => !HasFailedLately(each)))
            _failedAt.TryRemove(old, out _);
        _failedAt[address] = _clock.Elapsed;
    }

    /// <inheritdoc cref="QuarantineBackoff.IsPaused"/>
    public bool IsPaused(Address address) => _connections.Backoff.IsPaused(address);

    /// <summary>False for a node without an address, and for one that has not admitted this process.</summary>
    public bool MaySend(NodeId node) => _nodes.TryGetValue(node, out var at) && _maySend(node, at.ToString());

    /// <summary>Reports the nodes whose messages go by Akka.Remote, because they refuse direct connections: each with the reason, in one text.</summary>
    public void OnDetours(Action<string> report)
    {
        var refusals = new SortedDictionary<NodeId, string>();
        _connections.Refused = (address, why) =>
        {
            if (NodeAt(address) is not { IsNone: false } node)
                return;
            refusals.Remove(node);
            if (why is not null)
                refusals.Add(node, why);
            report(string.Join("; ", refusals.Select(refusal => $"{refusal.Key}, because {refusal.Value}")));
        };
    }

    /// <summary>Null unless a person may cut this node off.</summary>
    public FaultSwitch? Faults { get; init; }

    /// <summary>This node. None when the system listens on another address than the node's.</summary>
    public NodeId Self => NodeAt(_provider.DefaultAddress);

    /// <summary>The node at <paramref name="address"/>, or none.</summary>
    public NodeId NodeAt(Address address)
    {
        foreach (var (node, at) in _nodes)
        {
            if (at.Host == address.Host && at.Port == address.Port)
                return node;
        }

        return default;
    }

    /// <summary>The address of a node's actor system.</summary>
    public Address AddressOf(NodeAddress node) => _provider.DefaultAddress.WithHost(node.Host).WithPort(node.Port);

    /// <summary>Sends further messages for <paramref name="node"/> to <paramref name="address"/>. Returns false when they go there already.</summary>
    public bool Move(NodeId node, Address address)
    {
        lock (_moving)
        {
            var before = NodeAt(address);
            if (before == node)
                return false;
            foreach (var moved in (NodeId[])[before, node])     // a container may get the address that another node had
            {
                _nodes.TryRemove(moved, out _);
                ForgetRefs(moved);
            }

            _nodes[node] = new NodeAddress(address.Host, address.Port!.Value);
            return true;
        }
    }

    /// <summary>The address of a node's actor system; null while it is not known.</summary>
    public Address? Find(NodeId node) => _nodes.TryGetValue(node, out var at) ? AddressOf(at) : null;

    string INodeNetwork.Address => new NodeAddress(_provider.DefaultAddress.Host, _provider.DefaultAddress.Port!.Value).ToString();

    string? INodeNetwork.AddressOf(NodeId node) => _nodes.TryGetValue(node, out var at) ? at.ToString() : null;

    IActorRef INodeNetwork.At(string address) =>
        NodeAddress.TryParse(address, out var at) ? Client($"{AddressOf(at)}/user/{ReplicationNode.Name}") : _provider.DeadLetters;

    void INodeNetwork.Place(NodeId node, string? address)
    {
        lock (_moving)
        {
            if (NodeAddress.TryParse(address ?? "", out var at))
                _nodes[node] = at;
            else
                _nodes.TryRemove(node, out _);
            ForgetRefs(node);
        }
    }

    void INodeNetwork.UseDoors(Func<NodeId, string?> doorOf)
    {
        lock (_moving)
        {
            _doorOf = doorOf;
            _replicas.Clear();
            _participants.Clear();
            Interlocked.Increment(ref _routeVersion);
        }
    }

    bool IMemberNetwork.HasClosed(string address) =>
        NodeAddress.TryParse(address, out var at) && (_connections.HasClosed(AddressOf(at)) || HasFailedLately(AddressOf(at)));

    void IMemberNetwork.Restrict(Func<NodeId, string, bool> maySend)
    {
        lock (_moving)
        {
            _maySend = maySend;
            foreach (var node in _replicas.Keys.Union(_participants.Keys).Where(node => !MaySend(node)))
                ForgetRefs(node);
        }
    }

    private void ForgetRefs(NodeId node)
    {
        _replicas.TryRemove(node, out _);
        _participants.TryRemove(node, out _);
        Interlocked.Increment(ref _routeVersion);
    }

    private bool HasFailedLately(Address address) =>
        IsPaused(address) || (_failedAt.TryGetValue(address, out var at) && _clock.Elapsed - at < FailureLifetime);

    private IActorRef OfNode(NodeId node, ConcurrentDictionary<NodeId, Target> known, string actor)
    {
        if (known.TryGetValue(node, out var target))
            return Ref(target);
        lock (_moving)
        {
            if (!_nodes.TryGetValue(node, out var at))
                return _provider.DeadLetters;
            return MaySend(node) ? Ref(known[node] = Resolve(new RootActorPath(AddressOf(at)) / "user" / Receiver())) : ActorRefs.Nobody;
        }

        string Receiver() => _doorOf(node) ?? actor;
    }

    private Target Resolve(ActorPath path)
    {
        if (path.Address == _provider.DefaultAddress)
            return new Target(path, null);
        IActorRef remote = new RoutedRef(_connections, _provider.ResolveActorRef(path), path, _provider);
        remote = Faults?.Around(remote) ?? remote;
        return new Target(path, _delayTo?.Invoke(NodeAt(path.Address)) is { Ticks: > 0 } delay ? new DelayedRef(remote, delay, _provider) : remote);
    }

    private IActorRef Ref(Target target) => target.Remote ?? _provider.ResolveActorRef(target.Path);

    private readonly record struct Target(ActorPath Path, IActorRef? Remote);
}
