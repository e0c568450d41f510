using Actors.Persistence;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Dispatch.MessageQueues;
using static Actors.Wire.AkkaInternals;

namespace Actors.Calls;

/// <summary>Stands between a region's mailbox and its actor, so that the move of a shard loses and reorders no message.</summary>
/// <remarks>
/// The coordinator sends <c>BeginHandOff</c> to all regions, and after their answers <c>HandOff</c> to the shard's region. That region
/// would drop what arrives between the two. So it gets both together, and the others answer only when their requests have arrived.
/// </remarks>
internal sealed class HandOffQueue(IMessageQueue inner, ActorRefWithCell region, CallPeers peers) : IMessageQueue, IQueueWrapper
{
    private Envelope? _handOff;
    private bool _isWatched;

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
            if (DirectSends.Begin.ShardIn(envelope.Message) is { } moving)
            {
                _ = AcknowledgeAsync(moving, envelope.Sender);
                if (ActorTree.ShardIn(region, moving) is not null)
                    continue;
                envelope = new Envelope(envelope.Message, ActorRefs.Nobody);
            }
            else if (DirectSends.HandOff.ShardIn(envelope.Message) is { } leaving)
            {
                ForgottenBuffers.WatchShard(ActorTree.ShardIn(region, leaving));
                _handOff = envelope;
                envelope = new Envelope(DirectSends.Begin.For(leaving), ActorRefs.Nobody);
            }

            return true;
        }

        return false;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters) => inner.CleanUp(owner, deadletters);

    private async Task AcknowledgeAsync(string shard, IActorRef worker)
    {
        await peers.FlushAsync().ConfigureAwait(false);
        worker.Tell(DirectSends.Ack.For(shard), region);
    }
}
