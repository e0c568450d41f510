using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>A client for one caller. In the node's own client, its requests would wait behind the application's writes.</summary>
internal sealed class SeparateClient
{
    private readonly Func<NodesChanged> _locate;
    private readonly IActorRef _client;
    private readonly GroupHandle _handle;
    private NodesChanged? _told;

    /// <param name="locate">Says where the group is now.</param>
    public SeparateClient(GroupId group, string purpose, ClientSettings settings, NodeParts parts, Func<NodesChanged> locate)
    {
        _locate = locate;
        var props = GroupClient.Props(group, locate().Nodes, default, parts.Peers, parts.Clock, settings);
        _client = parts.ActorOf(props, $"{ReplicationNode.ClientNodePrefix}{group}+{purpose}");
        _handle = new GroupHandle(group.Name, Tell, Tell) { Time = parts.Time, Continuations = parts.Continuations, Ended = parts.Ended };
    }

    /// <summary>For a few requests, at the nodes that the group has now.</summary>
    public IReplicatedGroup Group
    {
        get
        {
            Follow();
            return _handle;
        }
    }

    /// <summary>A read behind a barrier.</summary>
    public Task<GroupReply> ReadAsync(byte[] query, TimeSpan timeout)
    {
        Follow();
        return _handle.TryQueryAsync(query, ReadMode.Barrier, timeout);
    }

    public Task<GroupReply> SubmitAsync(byte[] command, TimeSpan timeout)
    {
        Follow();
        return _handle.TrySubmitAsync(command, timeout: timeout);
    }

    /// <summary>Call it now and then while a request waits. The client's own timer needs the thread pool, which may be blocked.</summary>
    public void Tick()
    {
        Follow();
        Tell(GroupClient.ClientTick.Instance);
    }

    private void Follow()
    {
        var where = _locate();
        if (_told is null || _told.WhyWaits != where.WhyWaits || !_told.Nodes.SequenceEqual(where.Nodes))
            Tell(_told = where);
    }

    private void Tell(object message) => _client.Tell(message, ActorRefs.NoSender);
}
