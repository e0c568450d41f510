using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication;

// An outside client knows only the nodes in its list. This node passes its requests on when the group has nodes that came later.
public sealed partial class ReplicationNode
{
    /// <summary>The actors of a client node have names that begin like this. They know all nodes, and need no relay.</summary>
    internal const string ClientNodePrefix = "replication-client-";

    private const int MaxRelays = 10_000;

    private static readonly TimeSpan RelayLife = TimeSpan.FromMinutes(1);

    private readonly Dictionary<(GroupId Group, string Client), (IActorRef Actor, TimeSpan UsedAt)> _relays = [];

    /// <summary>
    /// True when a relay has taken the request. The clients and relays of nodes are children of this actor, and need none.
    /// </summary>
    private bool Relay(ReplicationMessage request, string client)
    {
        if (_environment.Root is not { } root || IsOfNode(client) || client.Contains(ClientNodePrefix, StringComparison.Ordinal)
            || _roles.GetValueOrDefault(request.Group) is ReplicaRole.Primary || !root.HasUnlistedNode(request.Group))
        {
            return false;
        }

        if (!_relays.TryGetValue((request.Group, client), out var relay) && _relays.Count >= MaxRelays)
            return false;
        var actor = relay.Actor ?? Context.ActorOf(RequestRelay.Props(_environment, request.Group, client));
        _relays[(request.Group, client)] = (actor, Now);
        actor.Tell(request);
        if (!Timers.IsTimerActive(RelayTick.Instance))
            Timers.StartPeriodicTimer(RelayTick.Instance, RelayTick.Instance, RelayLife);
        return true;
    }

    private static bool IsOfNode(string client) => client.Contains($"/{Name}/", StringComparison.Ordinal);

    private void OnRelayTick()
    {
        foreach (var (key, relay) in _relays.Where(relay => Now - relay.Value.UsedAt >= RelayLife).ToList())
        {
            Context.Stop(relay.Actor);
            _relays.Remove(key);
        }
    }

    private sealed class RelayTick : INoSerializationVerificationNeeded
    {
        public static readonly RelayTick Instance = new();
    }
}
