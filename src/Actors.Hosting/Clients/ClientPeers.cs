using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Actors.Clustering;
using Actors.Hosting.Connections;
using Actors.Membership;
using Actors.Replication;
using Akka.Actor;

namespace Actors.Hosting.Clients;

/// <summary>How a client node reaches the nodes: by one connection to each. It listens nowhere, and needs no Akka.Remote.</summary>
internal sealed class ClientPeers : IPeers, IClosedPeers, INodeNetwork
{
    /// <summary>After the end of a connection, messages to its address are lost for so long.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly string _id;
    private readonly GatewayPort _gateways;
    private readonly ConcurrentDictionary<(NodeAddress Address, string Id), NodeConnection> _connections = [];
    private readonly ConcurrentDictionary<NodeId, (string Address, IActorRef Door)> _nodes = [];
    private readonly IActorRefProvider _provider;
    private readonly Senders _receivers;
    private readonly ConnectionTls? _tls;
    private readonly Jobs _jobs;
    private readonly NodePlatform _platform;
    private Func<NodeId, string?> _doorOf = _ => null;
    private volatile Ending? _ending;

    /// <param name="jobs">The connections end with them.</param>
    public ClientPeers(ExtendedActorSystem system, NodePlatform platform, GatewayPort gateways, ConnectionTls? tls, Jobs jobs)
    {
        (_provider, _receivers, _tls, _jobs) = (system.Provider, new Senders(system, null), tls, jobs);
        _platform = platform;
        _gateways = gateways;
        var mark = _gateways.Open is null ? ClientFrames.FetchesParts : GatewayPort.ClientMark;
        _id = mark + RandomNumberGenerator.GetHexString(ClientFrames.IdLength - mark.Length, lowercase: true);
        jobs.RepeatAction("close the connections to silent nodes", TimeSpan.FromSeconds(1), () =>
        {
            foreach (var connection in _connections.Values)
                connection.Tick();
        });
    }

    public string Address => ClientFrames.Scheme + _id;

    /// <summary>Why a connection has ended lately; null when none has.</summary>
    public string? Failure => _ending is { IsRecent: true } ending ? $"{ending.Address}: {ending.Why}" : null;

    public IActorRef Replica(NodeId node, GroupId group) => _nodes.TryGetValue(node, out var known) ? known.Door : ActorRefs.Nobody;

    // Only a message opens the next connection, so clients must soon try the node again.
    public bool HasClosed(NodeId node) => _ending is { IsFresh: true } ending
        && NodeAddress.TryParse(AddressOf(node) ?? "", out var at) && at == ending.Address
        && _connections.GetValueOrDefault((at, _id)) is not { HasAnswered: true };

    public IActorRef Participant(NodeId node, GroupId group) => ActorRefs.Nobody;

    public IActorRef Client(string address) => ActorRefs.Nobody;

    public string AddressOf(IActorRef local) => $"{Address}{local.Path.ToStringWithoutAddress()}#{local.Path.Uid}";

    public string? AddressOf(NodeId node) => _nodes.GetValueOrDefault(node).Address;

    // A seed may be a second address of a known node, and a node keeps one connection for each id. So such an address gets its own id.
    public IActorRef At(string address)
    {
        if (_nodes.Any(node => node.Value.Address == address))
            return RefTo(address, _id, ReplicationNode.Name);
        var id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(_id + address)))[..ClientFrames.IdLength];
        return RefTo(address, id, ReplicationNode.Name, message =>
            message is Requests visit ? visit with { ReplyTo = visit.ReplyTo.Replace(_id, id, StringComparison.Ordinal) } : message);
    }

    public void UseDoors(Func<NodeId, string?> doorOf) => _doorOf = doorOf;

    public void Place(NodeId node, string? address)
    {
        if (address is null)
        {
            _nodes.TryRemove(node, out _);
            return;
        }

        _nodes[node] = (address, RefTo(address, _id, _doorOf(node)!));
        if (NodeAddress.TryParse(address, out var at))
            ConnectionTo(at, _id);      // the tail of a chain answers without being asked
    }

    private IActorRef RefTo(string address, string id, string actor, Func<object, object>? change = null) =>
        NodeAddress.TryParse(address, out var at)
            ? ClientFrames.RefTo($"/user/{actor}", frame => ConnectionTo(at, id).Send(frame), _provider, change)
            : ActorRefs.Nobody;

    private NodeConnection ConnectionTo(NodeAddress address, string id) =>
        _connections.GetValueOrDefault((address, id)) ?? Open(address, id);

    private NodeConnection Open(NodeAddress address, string id)
    {
        var fresh = new NodeConnection(address, ClientFrames.First(id), _receivers) { OpenGateway = _gateways.Open };
        var connection = _connections.GetOrAdd((address, id), fresh);
        if (connection == fresh)
            _jobs.Start($"talk to {address}", stop => Task.Run(() => KeepAsync(address, id, fresh, stop), stop));
        return connection;
    }

    private async Task KeepAsync(NodeAddress address, string id, NodeConnection connection, CancellationToken stop)
    {
        try
        {
            var why = await connection.RunAsync(_platform, _tls, stop).ConfigureAwait(false);

            // The line stays with one address, so that it does not change at each try.
            var wasDone = id != _id && connection.HasAnswered;
            if (!wasDone && (_ending is not { IsRecent: true } before || before.Address == address))
                _ending = new Ending(address, why, Environment.TickCount64);
            await Task.Delay(Pause, stop).ConfigureAwait(false);
        }
        finally
        {
            _connections.TryRemove((address, id), out _);
        }
    }

    private sealed record Ending(NodeAddress Address, string Why, long At)
    {
        public bool IsRecent => Environment.TickCount64 - At < 10_000;

        public bool IsFresh => Environment.TickCount64 - At < 1_000;
    }
}
