using Actors.Persistence;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace Actors.Calls;

/// <summary>Stands in front of the mailbox of a region or a shard, and knows when its actor has no message under way.</summary>
/// <remarks>The dispatcher asks for a message only when the one before is done. So an actor that got none is idle.</remarks>
internal sealed class IdleQueue(IMessageQueue inner) : IMessageQueue, IQueueWrapper, IUnboundedDequeBasedMessageQueueSemantics
{
    private volatile bool _isBusy = true;

    public IMessageQueue Inner => inner;

    public bool HasMessages => inner.HasMessages;

    public int Count => inner.Count;

    /// <summary>While somebody holds it, the actor takes no further message.</summary>
    public Lock Turn { get; } = new();

    // In this order, because the flag is set before a message leaves the queue.
    public bool IsIdle => inner.Count == 0 && !_isBusy;

    /// <summary>Null before the actor's start, and when Akka's mailboxes cannot be wrapped.</summary>
    public static IdleQueue? Of(IActorRef actor)
    {
        if (actor is not ActorRefWithCell { Underlying: ActorCell { Mailbox: { } mailbox } })
            return null;
        if (MailboxQueues.Find<IdleQueue>(mailbox) is null)
            MailboxQueues.WrapOnce(mailbox, queue => new IdleQueue(queue));
        return MailboxQueues.Find<IdleQueue>(mailbox);
    }

    public void Enqueue(IActorRef receiver, Envelope envelope) => inner.Enqueue(receiver, envelope);

    public void EnqueueFirst(Envelope envelope) => ((IDequeBasedMessageQueueSemantics)inner).EnqueueFirst(envelope);

    public bool TryDequeue(out Envelope envelope)
    {
        if (!_isBusy)
        {
            lock (Turn)
                _isBusy = true;
        }

        _isBusy = inner.TryDequeue(out envelope);
        return _isBusy;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        _isBusy = true;
        inner.CleanUp(owner, deadletters);
    }
}
