using Actors.EntityRuntime;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Cluster.Sharding;
using Akka.Event;

namespace Actors.Calls;

/// <summary>Tells each caller at once when a region or a shard drops its request. It runs inside the actor that drops it.</summary>
/// <param name="regions">The names of the actors of the regions that <c>AddEntity</c> has started.</param>
internal sealed class DroppedCalls(ExtendedActorSystem system, CallPeers peers, IReadOnlySet<string> regions) : MinimalActorRef
{
    public override ActorPath Path { get; } = system.Provider.TempPath();

    public override IActorRefProvider Provider => system.Provider;

    public static void Refuse(ShardingEnvelope request, IActorRef? sender, string why, bool isOverload = false)
    {
        var entity = EntityType.NameOf("the entity", request.EntityId);
        Refuse(sender, $"{EntityRequest.NameOf(request.Message)} has not reached {entity}: {why}", isOverload);
    }

    /// <remarks>Akka's own ask does not know whether an entity has forwarded it, so its failure does not say "not applied".</remarks>
    public static void Refuse(IActorRef? sender, string reason, bool isOverload = false)
    {
        if (sender is ICaller)
            sender.Tell(new CallRefusal(reason, isOverload), ActorRefs.NoSender);
        else if (sender is AskSender forwarded)
            forwarded.Fail(new EntityFailure(reason, IsTransient: true));
        else if (AskSender.IsAsk(sender))
            sender.Tell(new Status.Failure(new EntityFailedException(reason, isTransient: true)), ActorRefs.NoSender);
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
                Refuse(request, Listening(dropped.Sender, dropped.Recipient), dropped.Reason);
                break;
            case AllDeadLetters { Message: ShardingEnvelope request } letter when IsOfSharding(letter.Recipient):
                Refuse(request, Listening(letter.Sender, letter.Recipient), "its shard or its region stops");
                break;

            // Here the region names itself as the sender.
            case DeadLetter { Message: ShardingEnvelope request } letter when IsOfSharding(letter.Sender) && publisher is not null:
                var caller = Listening(publisher.Sender, letter.Sender);
                Refuse(request, caller, "its region's buffer is full: see akka.cluster.sharding.buffer-size", isOverload: true);
                break;
        }
    }

    // The application's own regions keep Akka's timeouts.
    private IActorRef? Listening(IActorRef? sender, IActorRef? dropper)
    {
        if (sender is null or ICaller or AskSender)
            return sender;
        var isOurs = dropper is CallInlet || IsOfEntities(dropper) || IsOfEntities(InternalCurrentActorCellKeeper.Current?.Self);
        var hasDirectCalls = sender.Path.Address.HasLocalScope || peers.Find(sender.Path.Address) is not null;
        return isOurs && hasDirectCalls ? sender : null;
    }

    private bool IsOfEntities(IActorRef? actor) => actor is not null && IsOfSharding(actor) && regions.Contains(actor.Path.Elements[2]);

    // A stopped actor has no type any more.
    private bool IsOfSharding(IActorRef? actor) =>
        actor is LocalActorRef { Path: { Depth: 3 or 4, Elements: ["system", var guardian, ..] } }
        && guardian == ActorTree.GuardianOfSharding(system);
}
