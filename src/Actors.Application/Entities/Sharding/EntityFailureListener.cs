using Actors.Hosting;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Dispatch.SysMsg;
using Akka.Event;
using Akka.Persistence;

namespace Actors;

/// <summary>Learns the failures of one region's entities from the event stream, so their code and their supervision stay.</summary>
/// <remarks>It has no mailbox. So it runs inside the actor that publishes the event, and can ask for that actor's message.</remarks>
internal sealed class EntityFailureListener : MinimalActorRef
{
    private readonly EntityType _type;
    private readonly ActorPath _region;

    private EntityFailureListener(ExtendedActorSystem system, EntityType type, string region)
    {
        _type = type;
        _region = system.SystemGuardian.Path / ActorTree.GuardianOfSharding(system) / Uri.EscapeDataString(region);
        Provider = system.Provider;
        Path = system.Provider.TempPath();
    }

    public override ActorPath Path { get; }

    public override IActorRefProvider Provider { get; }

    public static void Subscribe(ExtendedActorSystem system, EntityType type, string region)
    {
        var listener = new EntityFailureListener(system, type, region);
        foreach (var channel in (Type[])[typeof(Error), typeof(UnhandledMessage), typeof(DeadLetter)])
            system.EventStream.Subscribe(listener, channel);
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        var publisher = InternalCurrentActorCellKeeper.Current;
        switch (message)
        {
            case Error when SupervisedFailureIn(publisher) is { } failed:
                OnSupervision(failed);
                break;
            case Error { Cause: { } cause } when IsEntity(publisher?.Self):
                OnErrorInEntity(EntityQueue.Of(publisher), cause);
                break;
            case UnhandledMessage unhandled when IsEntity(unhandled.Recipient):
                OnUnhandled(EntityQueue.Of(publisher), unhandled);
                break;
            case DeadLetter letter when IsEntity(letter.Recipient):
                OnDeadLetter(letter);
                break;
        }
    }

    private static void OnSupervision(Failed failed)
    {
        var entity = (failed.Child as ActorRefWithCell)?.Underlying as ActorCell;
        var failures = EntityQueue.Of(entity)?.Failures;
        if (failed.Cause is ActorInitializationException)
            failures?.OfStart(EntityFailure.OfConstructor(failed.Cause.GetBaseException()));
        else
            failures?.OfMessage(entity?.Sender, EntityFailure.OfHandler(failed.Cause));
    }

    // When a handler of the recovery throws, Akka logs the exception and stops the actor. No supervisor hears of it.
    private static void OnErrorInEntity(EntityQueue? queue, Exception cause)
    {
        if (queue?.Actor is Eventsourced { IsRecovering: true })
            queue.Failures.OfStart(EntityFailure.OfStart(cause));
    }

    private Failed? SupervisedFailureIn(ActorCell? supervisor) =>
        supervisor?.CurrentMessage is Failed failed && IsEntity(failed.Child) ? failed : null;

    private bool IsEntity(IActorRef? actor) => actor is LocalActorRef && _region.Equals(actor.Path.Parent?.Parent);

    private void OnUnhandled(EntityQueue? queue, UnhandledMessage unhandled)
    {
        var message = unhandled.Message;
        var isAsked = unhandled.Sender is AskSender ask && ask.OpenRequest == message;

        // Few actors handle Akka's news, such as that of a saved snapshot.
        if (queue is null || (HostLogger.IsAkka(message.GetType()) && !isAsked))
            return;
        _type.Log.Warning("{0} has no handler for {1}", queue.Entity, message.GetType());
        if (isAsked)
            queue.Failures.OfMessage(unhandled.Sender, EntityFailure.Unhandled);
    }

    private void OnDeadLetter(DeadLetter letter)
    {
        if (letter.Sender is AskSender ask)
        {
            if (ask.Owner.Self.Equals(letter.Recipient))
                _ = ask.Owner.Failures.OfLateMessageAsync(ask);
        }
        else if (AskSender.IsAsk(letter.Sender) && letter.Message is not IAutoReceivedMessage)
        {
            // The shard has passed a request to an entity that had just stopped.
            var entity = _type.NameOf(Uri.UnescapeDataString(letter.Recipient.Path.Name));

            // Without our queue, a handler gets the sender as it is, and may have passed it on.
            var reply = MailboxQueues.CanReplace
                ? EntityFailure.Stopped.RefusalFor(entity, letter.Message, letter.Sender)
                : EntityFailure.Stopped.ReplyFor(entity, letter.Message);
            letter.Sender.Tell(reply, ActorRefs.NoSender);
        }
    }
}
