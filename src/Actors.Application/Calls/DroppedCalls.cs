using Actors.Persistence;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Cluster.Sharding;
using Akka.Event;

namespace Actors.Calls;

/// <summary>Tells each caller at once when a region or a shard drops its request. It runs inside the actor that drops it.</summary>
internal sealed class DroppedCalls(ExtendedActorSystem system) : MinimalActorRef
{
    public override ActorPath Path { get; } = system.Provider.TempPath();

    public override IActorRefProvider Provider => system.Provider;

    public static void Refuse(ShardingEnvelope request, IActorRef? sender, string why, bool isOverload = false)
    {
        var reason = $"{request.Message.GetType().Name} has not reached the entity '{request.EntityId.ReplaceLineEndings(" ")}': {why}";
        if (sender is ICaller)
            sender.Tell(new CallRefusal(reason, isOverload), ActorRefs.NoSender);
        else if (sender is AskSender forwarded)
            forwarded.Fail(new EntityFailure(reason, IsTransient: true));
    }

    public void Subscribe()
    {
        system.EventStream.Subscribe(this, typeof(DeadLetter));
        system.EventStream.Subscribe(this, typeof(UnhandledMessage));
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        var publisher = InternalCurrentActorCellKeeper.Current;
        switch (message)
        {
            case DeadLetter { Message: Dropped { Message: ShardingEnvelope request } dropped }:
                Refuse(request, dropped.Sender, dropped.Reason);
                break;
            case AllDeadLetters { Message: ShardingEnvelope request } letter when IsOfSharding(letter.Recipient):
                Refuse(request, letter.Sender, "its shard or its region stops");
                break;

            // Here the region names itself as the sender.
            case DeadLetter { Message: ShardingEnvelope request } letter when IsOfSharding(letter.Sender) && publisher is not null:
                Refuse(request, publisher.Sender, "its region's buffer is full: see akka.cluster.sharding.buffer-size", isOverload: true);
                break;
        }
    }

    // A stopped actor has no type any more.
    private bool IsOfSharding(IActorRef? actor) =>
        actor is LocalActorRef { Path: { Depth: 3 or 4, Elements: ["system", var guardian, ..] } }
        && guardian == ActorTree.GuardianOfSharding(system);
}
