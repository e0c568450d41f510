using Actors.Flow;
using Actors.Persistence;
using Akka.Actor;

namespace Actors.EntityRuntime;

/// <summary>Keeps the asks that wait for one slow entity few. The shard's thread admits them, and the entity's starts them.</summary>
/// <param name="entity">Such as <c>Cart 'ann'</c>.</param>
internal sealed class EntityAdmission(string entity, IScheduler scheduler)
{
    private readonly Backlog _waiting = new(Backlog.DefaultMaxBytes);

    private CallRefusal Overload => new($"{entity} has more requests than it can answer in time: send it fewer", IsOverload: true);

    /// <summary>False when the message is an ask, and has got its refusal.</summary>
    public bool TryAdmit(Envelope envelope)
    {
        if (envelope is not { Message: EntityRequest request, Sender: ICaller caller })
            return true;
        lock (_waiting)
        {
            if (_waiting.TryAdd(caller, request.Payload.Length, scheduler.MonotonicClock))
                return true;
        }

        caller.Tell(Overload, ActorRefs.NoSender);
        return false;
    }

    /// <summary>The ask gets its answer without a start.</summary>
    public void Leave(EntityRequest request, IActorRef sender)
    {
        if (sender is not AskSender { Caller: not null })
            return;
        lock (_waiting)
            _waiting.Remove(request.Payload.Length);
    }

    /// <summary>False when the ask has got a refusal, because its caller has gone or it has waited in an overload.</summary>
    public bool TryStart(EntityRequest request, IActorRef sender)
    {
        if (sender is not AskSender { Caller: { } caller })
            return true;
        lock (_waiting)
        {
            if (_waiting.TryTake(caller, request.Payload.Length, scheduler.MonotonicClock))
                return true;
        }

        sender.Tell(Overload, ActorRefs.NoSender);
        return false;
    }
}
