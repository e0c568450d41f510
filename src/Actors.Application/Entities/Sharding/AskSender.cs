using System.Diagnostics.CodeAnalysis;
using Actors.EntityRuntime;
using Actors.Persistence;
using Akka.Actor;

namespace Actors;

/// <summary>The <c>Sender</c> that an entity sees for an ask. It knows whether the ask has its reply, and lets each reply travel.</summary>
internal sealed class AskSender(IActorRef asker, object request, EntityQueue owner, OpenAsks.Ask open) : ForwardingRef(asker), ITracedSender
{
    private volatile object? _openRequest = request;

    /// <summary>Akka reads the path to send a reference to another node. A reply from there does not pass this object.</summary>
    public override ActorPath Path
    {
        get
        {
            open.End();
            return base.Path;
        }
    }

    public string? TraceParent => (Target as ITracedSender)?.TraceParent;

    /// <summary>Null for Akka's own ask, and for a forwarded one.</summary>
    public ICaller? Caller => Target as ICaller;

    public EntityQueue Owner => owner;

    /// <summary>False when the request was still in the mailbox at the actor's stop.</summary>
    public required bool HasReachedActor { get; init; }

    /// <summary>Null after the first reply.</summary>
    public object? OpenRequest => _openRequest;

    /// <summary>The sender of an ask is a temporary actor, on any node and in any release.</summary>
    public static bool IsAsk([NotNullWhen(true)] IActorRef? sender) =>
        sender is ICaller || sender?.Path.Parent is { Depth: 1, Name: "temp" } or { Depth: 2, Name: CallTable.Name, Parent.Name: "temp" };

    /// <summary>The sender of the ask itself, for a request that the entity forwards to another node.</summary>
    public IActorRef HandOn()
    {
        open.End();
        return Target is AskSender earlier ? earlier.HandOn() : Target;
    }

    /// <summary>Does nothing if the entity has replied.</summary>
    public void Fail(EntityFailure failure)
    {
        if (Interlocked.Exchange(ref _openRequest, null) is not { } unanswered)
            return;
        open.End();
        var reply = HasReachedActor ? failure.ReplyFor(owner.Entity, unanswered) : failure.RefusalFor(owner.Entity, unanswered, Target);
        Target.Tell(reply, ActorRefs.NoSender);
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        _openRequest = null;
        open.End();
        Target.Tell(message is CallRefusal ? message : owner.Replies.Translate(message, isRemote: !Target.IsLocal), sender);

        // Akka keeps the sender of an actor's last message, and a local call holds its reply. An Entity<T> answers only once.
        if (message is EntityAnswer)
            Target = (IInternalActorRef)Provider.DeadLetters;
    }
}
