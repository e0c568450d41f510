using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>Takes the place of <see cref="ReplicationNode"/> on a node without replicas. It starts a client for each group.</summary>
internal sealed class GroupClients(NodeParts parts)
{
    private readonly ConcurrentDictionary<GroupId, IActorRef> _clients = [];
    private readonly Lock _lock = new();
    private volatile ClientView? _view;      // null with a fixed list of nodes
    private volatile bool _isClosed;

    /// <summary>The present nodes.</summary>
    public IReadOnlyList<NodeId> Nodes => _view?.Nodes ?? parts.Nodes;

    /// <summary>Null with a fixed list of nodes.</summary>
    public RootCopy? Metadata => _view?.Copy;

    /// <summary>The groups that have been used, in order.</summary>
    public IEnumerable<GroupId> Used => _clients.Keys.Order();

    /// <summary>Called at the first use of a group that the view lacks.</summary>
    public Action<GroupId>? Lacks { get; set; }

    /// <summary>Later requests throw, because the use of a closed connection is a mistake of the program.</summary>
    public void Close() => _isClosed = true;

    public void Tell(object message)
    {
        if (_isClosed && message is not (ForClient { Message: EndSession } or ForReplica { Message: Unsubscribe }))
            throw new ObjectDisposedException(null, "the connection to the cluster is closed: keep it open while you use its groups");
        if (message is ForClient request)
            Of(GroupOf(request)).Tell(request.Message, ActorRefs.NoSender);
        else if (message is ForReplica watch)
            Of(watch.Group).Tell(watch.Message, ActorRefs.NoSender);
    }

    /// <summary>Null with a fixed list of nodes.</summary>
    public NodesChanged? NodesFor(GroupId group) => _view?.NodesFor(group);

    /// <summary>Tells each client where its group is now.</summary>
    public void Follow(ClientView view)
    {
        lock (_lock)
        {
            _view = view;
            foreach (var group in Used)
                _clients[group].Tell(view.NodesFor(group), ActorRefs.NoSender);
        }
    }

    // When a deleted name is used again, the nodes pass only reads, writes and watches on to its present generation.
    private GroupId GroupOf(ForClient request) =>
        request.Message is Submit or Query or EndSession ? request.Group : _view?.Copy.PresentOf(request.Group) ?? request.Group;

    private IActorRef Of(GroupId group)
    {
        if (_clients.TryGetValue(group, out var client))
            return client;
        try
        {
            lock (_lock)
                return _clients.GetOrAdd(group, Start);
        }
        catch (InvalidOperationException)
        {
            return ActorRefs.Nobody;        // Akka starts no actor while the system ends, and the end completes the call
        }
    }

    private IActorRef Start(GroupId group)
    {
        var known = NodesFor(group);
        var client = parts.ActorOf(
            GroupClient.Props(group, known?.Nodes ?? parts.Nodes, default, parts.Peers, parts.Clock, parts.Client),
            known is null ? $"c-{group}" : ReplicationNode.ClientNodePrefix + group);
        if (known is not null)
            client.Tell(known, ActorRefs.NoSender);
        if (known is { WhyWaits.Length: > 0 })
            Lacks?.Invoke(group);
        return client;
    }
}
