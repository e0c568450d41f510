using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>The clients of one backup. In the node's own clients, a release would wait behind the commands that are held.</summary>
internal sealed class BackupClients(LocalRoot local, NodeParts parts)
{
    private static readonly TimeSpan EndLimit = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(GroupId Group, NodeId Node), IActorRef> _clients = [];
    private bool _hasEnded;

    public GroupHandle Of(GroupId group) => HandleOf(group, default);

    /// <summary>The client of the <see cref="FrozenStates"/> of a node.</summary>
    public GroupHandle FrozenAt(NodeId node) => HandleOf(FrozenStates.Group, node);

    /// <summary>Ends the sessions, and then the clients.</summary>
    public void End()
    {
        lock (_clients)
        {
            _hasEnded = true;
            foreach (var client in _clients.Values)
                client.Tell(new EndSession(EndLimit, () => client.Tell(PoisonPill.Instance, ActorRefs.NoSender)), ActorRefs.NoSender);
        }
    }

    private GroupHandle HandleOf(GroupId group, NodeId node)
    {
        IActorRef? client;
        lock (_clients)
        {
            if (_hasEnded)
                throw new OperationCanceledException();
            if (!_clients.TryGetValue((group, node), out client))
            {
                List<NodeId> nodes = node.IsNone ? [.. (local.HoldersOf(group) ?? []).Union(local.Nodes)] : [node];
                _clients[(group, node)] = client = parts.ActorOf(
                    GroupClient.Props(group, nodes, default, parts.Peers, parts.Clock, parts.Client),
                    $"{ReplicationNode.ClientNodePrefix}backup-{parts.Random.NextInt64():x}");
            }
        }

        return new GroupHandle(group.Name, Tell, Tell) { Time = parts.Time, Continuations = parts.Continuations, Ended = parts.Ended };

        void Tell(object message) => client.Tell(message, ActorRefs.NoSender);
    }
}
