using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace Actors.Persistence.Failover;

/// <summary>Replaces Akka's default mailbox. Only entities, singletons and their descendants get another queue.</summary>
internal sealed class GatedMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UnboundedMessageQueue>
{
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) =>
        GatedQueue.For(owner, system) ?? HeldJoins.QueueFor(owner, system) ?? new UnboundedMessageQueue();
}

/// <summary>Replaces the mailbox of actors with a stash, such as persistent ones.</summary>
internal sealed class GatedDequeMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UnboundedDequeMessageQueue>
{
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) =>
        GatedQueue.For(owner, system) ?? (IMessageQueue)new UnboundedDequeMessageQueue();
}

/// <summary>Keeps its messages while its gate is closed.</summary>
internal sealed class GatedQueue(IActorRef actor, Gate gate) : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics
{
    private readonly UnboundedDequeMessageQueue _queue = new();

    // The clock is read after the message has arrived. So the request began before any successor, wherever the process pauses.
    public bool HasMessages => _queue.HasMessages && gate.Admits(actor);

    public int Count => _queue.Count;

    /// <summary>Null for an actor that needs no lease.</summary>
    public static GatedQueue? For(IActorRef owner, ActorSystem system)
    {
        // A router would pass the wake on. Its routees have their own queues.
        if (owner is not LocalActorRef local || system.Settings.Setup.Get<Gates>() is not { HasValue: true, Value: var gates })
            return null;
        for (ActorRefWithCell child = local; child.Parent is ActorRefWithCell parent && parent != child; child = parent)
        {
            if (TypeOf(parent) == typeof(ClusterSingletonManager))
                return TypeOf(child)?.Assembly == typeof(ClusterSingletonManager).Assembly ? null : new GatedQueue(owner, gates.Singletons);
            if (TypeOf(parent.Parent) == typeof(ShardRegion))       // a shard fails when its store of remembered entities pauses
                return TypeOf(owner)?.Assembly == typeof(ShardRegion).Assembly ? null : new GatedQueue(owner, gates.Entities);
        }

        return null;
    }

    public static Type? TypeOf(IActorRef? actor) => (actor as ActorRefWithCell)?.Underlying?.Props?.Type;

    public bool TryDequeue(out Envelope envelope)
    {
        envelope = default;
        return HasMessages && _queue.TryDequeue(out envelope);
    }

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        if (envelope.Message is not Wake)
            _queue.Enqueue(receiver, envelope);
    }

    public void EnqueueFirst(Envelope envelope) => _queue.EnqueueFirst(envelope);

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        _queue.CleanUp(owner, deadletters);
        gate.Forget(actor);
    }
}
