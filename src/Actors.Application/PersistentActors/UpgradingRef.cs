using Actors.Hosting.NamedTypes;
using Akka.Actor;
using Akka.Persistence;

namespace Actors.Persistence;

/// <summary>Upgrades the events of one recovery on their way to the actor. Akka has no other place after its event adapters.</summary>
internal sealed class UpgradingRef(IActorRef actor, Upgrades upgrades) : ForwardingRef(actor)
{
    private volatile bool _hasFailed;

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (!_hasFailed)
            Target.Tell(message is ReplayedMessage replayed ? Upgrade(replayed.Persistent) : message, sender);
    }

    private object Upgrade(IPersistentRepresentation stored)
    {
        try
        {
            return new ReplayedMessage(stored.WithPayload(upgrades.ToNewest(stored.Payload)));
        }
        catch (InvalidOperationException e)
        {
            _hasFailed = true;
            return new ReplayMessagesFailure(PayloadCodec.Unreadable($"event {stored.SequenceNr} of '{stored.PersistenceId}'", e));
        }
    }
}
