using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>Takes the place of <see cref="ReplicationNode"/> on a node without replicas. It starts a client for each group.</summary>
internal sealed class GroupClients(NodeParts parts)
{
    private readonly ConcurrentDictionary<GroupId, Lazy<IActorRef>> _clients = [];

    public void Tell(object message)
    {
        if (message is ForClient request)
            Of(request.Group).Tell(request.Message, ActorRefs.NoSender);
        else if (message is ForReplica watch)
            Of(watch.Group).Tell(watch.Message, ActorRefs.NoSender);
    }

    private IActorRef Of(GroupId group) =>
        _clients.GetOrAdd(group, static (id, parts) => new Lazy<IActorRef>(() => Start(id, parts)), parts).Value;

    private static IActorRef Start(GroupId group, NodeParts parts) =>
        parts.ActorOf(GroupClient.Props(group, parts.Nodes, default, parts.Peers, parts.Clock, parts.Client), $"c-{group}");
}
