using System.Runtime.Serialization;
using Actors.Persistence;
using Akka.Actor;
using Akka.Event;

namespace Actors;

/// <summary>The sender of a <c>Tell</c> on a single node. It treats a reply as the network between two nodes would, and says so.</summary>
internal sealed class CheckedSender(IActorRef sender, MessageCheck check, ILoggingAdapter log) : ForwardingRef(sender)
{
    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is Status.Failure { Cause: { } cause } failure && check.CopyOf(failure) is null)
            log.Warning("between nodes, {0} would get a Status.Failure without its {1}: reply with a named record", Path, cause.GetType());
        else if (!CanTravel(message))
            return;
        Target.Tell(message, sender);
    }

    private bool CanTravel(object message)
    {
        try
        {
            check.Pass(message);
            return true;
        }
        catch (SerializationException e)
        {
            log.Error("a reply to {0} is dropped, as it would be between nodes: {1}", Path, e.Message);
            return false;
        }
    }
}
