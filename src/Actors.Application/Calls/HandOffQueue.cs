using Actors.Persistence;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Dispatch.MessageQueues;

namespace Actors.Calls;

/// <summary>Stands between a region's mailbox and its actor, so that the move of a shard loses and reorders no message.</summary>
/// <remarks>
/// The coordinator sends <c>BeginHandOff</c> to all regions, and after their answers <c>HandOff</c> to the shard's region. That region
/// would drop what arrives between the two. So it gets both together, and the others answer only when their requests have arrived.
/// </remarks>
internal sealed class HandOffQueue(IMessageQueue inner, ActorRefWithCell region, CallPeers peers) : IMessageQueue, IQueueWrapper
{
    private static readonly ShardMessage Begin = new("BeginHandOff");
    private static readonly ShardMessage Ack = new("BeginHandOffAck");
    private static readonly ShardMessage HandOff = new("HandOff");

    private Envelope? _handOff;
    private bool _isWatched;

    public static bool IsPossible => MailboxQueues.CanReplace && Begin.Exists && Ack.Exists && HandOff.Exists;

    public IMessageQueue Inner => inner;

    public bool HasMessages => _handOff is not null || inner.HasMessages;

    public int Count => inner.Count;

    public static void Wrap(IActorRef region, CallPeers peers)
    {
        if (region is ActorRefWithCell { Underlying: ActorCell { Mailbox: { } mailbox } } actor)
            MailboxQueues.WrapOnce(mailbox, queue => new HandOffQueue(queue, actor, peers));
    }

    public void Enqueue(IActorRef receiver, Envelope envelope) => inner.Enqueue(receiver, envelope);

    public bool TryDequeue(out Envelope envelope)
    {
        if (!_isWatched)
            ForgottenBuffers.WatchRegion(region);
        _isWatched = true;
        if (_handOff is { } due)
        {
            envelope = due;
            _handOff = null;
            return true;
        }

        while (inner.TryDequeue(out envelope))
        {
            if (Begin.ShardIn(envelope.Message) is { } moving)
            {
                _ = AcknowledgeAsync(moving, envelope.Sender);
                if (ActorTree.ShardIn(region, moving) is not null)
                    continue;
                envelope = new Envelope(envelope.Message, ActorRefs.Nobody);
            }
            else if (HandOff.ShardIn(envelope.Message) is { } leaving)
            {
                ForgottenBuffers.WatchShard(ActorTree.ShardIn(region, leaving));
                _handOff = envelope;
                envelope = new Envelope(Begin.For(leaving), ActorRefs.Nobody);
            }

            return true;
        }

        return false;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters) => inner.CleanUp(owner, deadletters);

    private async Task AcknowledgeAsync(string shard, IActorRef worker)
    {
        await peers.FlushAsync().ConfigureAwait(false);
        worker.Tell(Ack.For(shard), region);
    }

    /// <summary>A private message of Akka's coordinator that names one shard.</summary>
    private sealed class ShardMessage(string name)
    {
        private readonly Type? _type = typeof(ShardRegion).Assembly.GetType($"Akka.Cluster.Sharding.ShardCoordinator+{name}");

        public bool Exists => _type?.GetConstructor([typeof(string)]) is not null && _type.GetField("Shard") is not null;

        public object For(string shard) => Activator.CreateInstance(_type!, shard)!;

        public string? ShardIn(object message) => message.GetType() == _type ? (string?)_type.GetField("Shard")!.GetValue(message) : null;
    }
}
