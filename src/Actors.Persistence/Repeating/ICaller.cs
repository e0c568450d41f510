using Akka.Actor;

namespace Actors.Persistence;

/// <summary>The sender of a request, with the trace of its caller.</summary>
internal interface ITracedSender
{
    /// <summary>The W3C id of the caller's span. Null when that is not recorded.</summary>
    string? TraceParent { get; }
}

/// <summary>The sender of a call that waits in the <see cref="CallTable"/> of this node or of another one.</summary>
internal interface ICaller : IInternalActorRef, ITracedSender
{
    long Number { get; }
}

/// <summary>A recipient that may keep a request in this process for a while. A request that waits there is not repeated.</summary>
internal interface ICallBuffer
{
    bool Holds(long call);

    /// <summary>The caller has cancelled, and waits no longer.</summary>
    void Forget(long call);
}

/// <summary>Tells a caller that its request was dropped before it has reached a handler of the entity.</summary>
/// <param name="IsOverload">True for a full queue. A repetition would make that worse.</param>
internal sealed record CallRefusal(string Reason, bool IsOverload = false);
