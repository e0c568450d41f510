using System.Collections.Concurrent;
using System.Security.Cryptography;
using Actors.Clustering;
using Actors.Hosting.Connections;
using Actors.Membership;
using Actors.Replication;
using Akka.Actor;
using Google.Protobuf;

namespace Actors.Hosting.Clients;

/// <summary>How a client node reaches the nodes: by one connection to each. It listens nowhere, and needs no Akka.Remote.</summary>
internal sealed class ClientPeers : IPeers, INodeNetwork
{
    /// <summary>After the end of a connection, messages to its address are lost for so long.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly string _id = RandomNumberGenerator.GetHexString(ClientFrames.IdLength, lowercase: true);
    private readonly ConcurrentDictionary<NodeAddress, NodeConnection> _connections = [];
    private readonly ConcurrentDictionary<NodeId, (string Address, IActorRef Door)> _nodes = [];
    private readonly IActorRefProvider _provider;
    private readonly Senders _receivers;
    private readonly ConnectionTls? _tls;
    private readonly Jobs _jobs;
    private Func<NodeId, string?> _doorOf = _ => null;
    private volatile Ending? _ending;

    /// <param name="jobs">The connections end with them.</param>
    public ClientPeers(ExtendedActorSystem system, ConnectionTls? tls, Jobs jobs)
    {
        (_provider, _receivers, _tls, _jobs) = (system.Provider, new Senders(system, null), tls, jobs);
        jobs.Repeat("close the connections to silent nodes", TimeSpan.FromSeconds(1), _ =>
        {
            foreach (var connection in _connections.Values)
                connection.Tick();
            return Task.CompletedTask;
        });
    }

    public string Address => ClientFrames.Scheme + _id;

    /// <summary>Why a connection has ended lately; null when none has.</summary>
    public string? Failure => _ending is { IsRecent: true } ending ? $"{ending.Address}: {ending.Why}" : null;

    public IActorRef Replica(NodeId node, GroupId group) => _nodes.TryGetValue(node, out var known) ? known.Door : ActorRefs.Nobody;

    public IActorRef Participant(NodeId node, GroupId group) => ActorRefs.Nobody;

    public IActorRef Client(string address) => ActorRefs.Nobody;

    public string AddressOf(IActorRef local) => $"{Address}{local.Path.ToStringWithoutAddress()}#{local.Path.Uid}";

    public string? AddressOf(NodeId node) => _nodes.GetValueOrDefault(node).Address;

    public IActorRef At(string address) => RefTo(address, ReplicationNode.Name);

    public void UseDoors(Func<NodeId, string?> doorOf) => _doorOf = doorOf;

    public void Place(NodeId node, string? address)
    {
        if (address is null)
            _nodes.TryRemove(node, out _);
        else
            _nodes[node] = (address, RefTo(address, _doorOf(node)!));
    }

    private IActorRef RefTo(string address, string actor) =>
        NodeAddress.TryParse(address, out var at)
            ? ClientFrames.RefTo($"/user/{actor}", frame => Send(at, frame), _provider)
            : ActorRefs.Nobody;

    private void Send(NodeAddress address, ByteString frame)
    {
        if (!_connections.TryGetValue(address, out var connection))
        {
            var fresh = new NodeConnection(address, ClientFrames.First(_id), _receivers);
            if ((connection = _connections.GetOrAdd(address, fresh)) == fresh)
                _jobs.Start($"talk to {address}", stop => Task.Run(() => KeepAsync(address, fresh, stop), stop));
        }

        connection.Send(frame);
    }

    private async Task KeepAsync(NodeAddress address, NodeConnection connection, CancellationToken stop)
    {
        try
        {
            var why = await connection.RunAsync(_tls, stop).ConfigureAwait(false);

            // The line stays with one address, so that it does not change at each try.
            if (_ending is not { IsRecent: true } before || before.Address == address)
                _ending = new Ending(address, why, Environment.TickCount64);
            await Task.Delay(Pause, stop).ConfigureAwait(false);
        }
        finally
        {
            _connections.TryRemove(address, out _);
        }
    }

    private sealed record Ending(NodeAddress Address, string Why, long At)
    {
        public bool IsRecent => Environment.TickCount64 - At < 10_000;
    }
}
