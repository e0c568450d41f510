using System.Reflection;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Dispatch.MessageQueues;
using Akka.Event;

namespace Actors.Persistence.Failover;

/// <summary>Keeps a shard in its region when its hand-off has outlived the coordinator, or its timeout.</summary>
/// <remarks>
/// A region reports each finished hand-off with <c>ShardStopped</c>. A coordinator that does not wait for it gives the shard a new home,
/// and does not tell the regions that have learnt the old one meanwhile. Each entity would then run twice, so this queue drops the report.
/// A hand-off in time does not need it, because the shard itself answers.
/// </remarks>
internal sealed class LateDeallocationGuard(IMessageQueue inner, ActorCell region) : IMessageQueue, IQueueWrapper
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly FieldInfo? Coordinator = typeof(ShardRegion).GetField("_coordinator", Private);
    private static readonly Type? Report = typeof(ShardRegion).Assembly.GetType("Akka.Cluster.Sharding.ShardCoordinator+ShardStopped");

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
        var isPossible = MailboxQueues.CanReplace && ActorTree.SeesActors && Coordinator is not null && Report is not null;
        if (!isPossible)
            region.System.Log.Warning("with this Akka, entities of {0} may run twice: update Actors.Persistence", region.Self.Path.Name);
        else if (region.Mailbox is { } mailbox)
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
        if (ActorTree.ActorIn(region) is not ShardRegion actor || Coordinator?.GetValue(actor) is not IActorRef coordinator)
            return;
        Coordinator.SetValue(actor, new WithoutReport(coordinator));
        _restore = () => Coordinator.SetValue(actor, coordinator);
    }

    private sealed class WithoutReport(IActorRef coordinator) : ForwardingRef(coordinator)
    {
        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message.GetType() != Report)
                Target.Tell(message, sender);
        }
    }
}
