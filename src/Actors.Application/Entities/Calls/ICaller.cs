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

    /// <summary>How long the caller waits in all. <see cref="TimeSpan.MaxValue"/> for no end, or an unknown one.</summary>
    TimeSpan Timeout { get; }

    /// <summary>The time until its timeout.</summary>
    TimeSpan Left { get; }

    /// <summary>False when no answer can count any more.</summary>
    bool IsWaiting { get; }
}

/// <summary>The place of a call's attempt in the flow control of a connection. Thread-safe.</summary>
internal interface ICallTicket
{
    /// <summary>True while the attempt waits for credit, and for a moment after that. Its silence means nothing then.</summary>
    bool DelaysRepetition { get; }

    /// <summary>Ends it, unless the attempt still waits for credit.</summary>
    /// <param name="replyBytes">Null without a reply.</param>
    void OnAnswer(int? replyBytes);

    /// <summary>Gives the place back.</summary>
    void End();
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
