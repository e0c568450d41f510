using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace Actors.Persistence.Failover;

/// <summary>Replaces Akka's default mailbox. Only entities, singletons and their descendants get another queue.</summary>
internal sealed class GatedMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UnboundedMessageQueue>
{
    public override IMessageQueue Create(IActorRef owner, ActorSystem system)
    {
        // Akka's list of plugins is not thread-safe. The root is the first actor, so no other thread reads that list yet.
        if (owner.Path is RootActorPath)
            FailoverPlugin.Register(system);
        return GatedQueue.For(owner, system) ?? HeldJoins.QueueFor(owner, system) ?? new UnboundedMessageQueue();
    }
}

/// <summary>Replaces the mailbox of actors with a stash, such as persistent ones.</summary>
internal sealed class GatedDequeMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UnboundedDequeMessageQueue>
{
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) =>
        GatedQueue.For(owner, system) ?? (IMessageQueue)new UnboundedDequeMessageQueue();
}

/// <summary>Wraps any queue, and keeps its messages while the gate is closed.</summary>
internal sealed class GatedQueue(IActorRef actor, Gate gate, IMessageQueue queue)
    : IMessageQueue, IQueueWrapper, IUnboundedDequeBasedMessageQueueSemantics
{
    private Envelope? _held;        // taken from the queue, but not admitted

    public IMessageQueue Inner => queue;

    public bool HasMessages => (_held is not null || queue.HasMessages) && gate.Admits(actor);

    public int Count => queue.Count + (_held is null ? 0 : 1);

    /// <summary>Null for an actor that needs no lease.</summary>
    public static GatedQueue? For(IActorRef owner, ActorSystem system) =>
        system.Settings.Setup.Get<Gates>() is { HasValue: true, Value: var gates } && ActorTree.GateOf(owner, gates) is { } gate
            ? new GatedQueue(owner, gate, new UnboundedDequeMessageQueue())
            : null;

    // The clock is read after the message is taken. So its request began before any successor, wherever the process pauses.
    // In the other order, a priority queue could hand out a message that has arrived after the check.
    public bool TryDequeue(out Envelope envelope)
    {
        if (_held is { } held)
            envelope = held;
        else if (!queue.TryDequeue(out envelope))
            return false;

        var isAdmitted = gate.Admits(actor);
        _held = isAdmitted ? null : envelope;
        return isAdmitted;
    }

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        if (envelope.Message is not Wake)
            queue.Enqueue(receiver, envelope);
    }

    public void EnqueueFirst(Envelope envelope)
    {
        var deque = (IDequeBasedMessageQueueSemantics)queue;
        if (_held is { } held)
            deque.EnqueueFirst(held);
        _held = null;
        deque.EnqueueFirst(envelope);
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        if (_held is { } held)
            deadletters.Enqueue(owner, held);
        _held = null;
        queue.CleanUp(owner, deadletters);
        gate.Forget(actor);
    }
}
