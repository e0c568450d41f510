using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Dispatch.MessageQueues;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Failover;

/// <summary>Keeps a shard in its region when its hand-off has outlived the coordinator, or its timeout.</summary>
/// <remarks>
/// A region reports each finished hand-off with <c>ShardStopped</c>. A coordinator that does not wait for it gives the shard a new home,
/// and does not tell the regions that have learnt the old one meanwhile. Each entity would then run twice, so this queue drops the report.
/// A hand-off in time does not need it, because the shard itself answers.
/// </remarks>
internal sealed class LateDeallocationGuard(IMessageQueue inner, ActorCell region) : IMessageQueue, IQueueWrapper
{
    private Action? _restore;

    public IMessageQueue Inner => inner;

    public bool HasMessages => inner.HasMessages;

    public int Count => inner.Count;

    public static void Wrap(IActorRef region)
    {
        if (region is ActorRefWithCell { Underlying: ActorCell cell })
            Wrap(cell);
    }

    public static void Wrap(ActorCell region)
    {
        if (LateDeallocations.Use.IsComplete && region.Mailbox is { } mailbox)
            MailboxQueues.WrapOnce(mailbox, queue => new LateDeallocationGuard(queue, region));
    }

    public void Enqueue(IActorRef receiver, Envelope envelope) => inner.Enqueue(receiver, envelope);

    public bool TryDequeue(out Envelope envelope)
    {
        _restore?.Invoke();
        _restore = null;
        if (!inner.TryDequeue(out envelope))
            return false;
        if (envelope.Message is Terminated stopped && stopped.ActorRef.Path.Parent == region.Self.Path)
            FilterDuringThisMessage();
        return true;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters) => inner.CleanUp(owner, deadletters);

    private void FilterDuringThisMessage()
    {
        var field = LateDeallocations.Coordinator!;
        if (LateDeallocations.Actor!.GetValue(region) is not ShardRegion actor || field.GetValue(actor) is not IActorRef coordinator)
            return;
        field.SetValue(actor, new WithoutReport(coordinator));
        _restore = () => field.SetValue(actor, coordinator);
    }

    private sealed class WithoutReport(IActorRef coordinator) : ForwardingRef(coordinator)
    {
        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message.GetType() != LateDeallocations.Report)
                Target.Tell(message, sender);
        }
    }
}
