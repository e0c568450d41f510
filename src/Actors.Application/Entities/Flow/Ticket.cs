using Actors.Calls;
using Actors.Persistence;

namespace Actors.Flow;

/// <summary>What happens to a call that has no credit.</summary>
internal enum Waiting
{
    /// <summary>It waits, unless the queue is overloaded.</summary>
    OrIsRefused,

    /// <summary>For the <c>Tell</c> of a client.</summary>
    Always,

    /// <summary>It is sent at once, after the waiting calls of its entity.</summary>
    Never,
}

internal enum TicketState { Waiting, Reserved, Lapsed, Settled }

/// <summary>One attempt of a call in a <see cref="FlowControl"/>. The lock of that guards all but <see cref="ICallTicket"/>.</summary>
/// <param name="slot">See <see cref="ReplySizes"/>.</param>
internal sealed class Ticket(FlowControl flow, CallFrame frame, IOpenCall call, int slot, Waiting waiting) : ICallTicket
{
    /// <summary>The first silence of the <see cref="AskRepeater"/>.</summary>
    private static readonly TimeSpan FirstSilence = TimeSpan.FromSeconds(1);

    private bool _hasEnded;

    /// <summary>Null when it waits no longer.</summary>
    public CallFrame? Frame { get; set; } = frame;

    /// <summary>Null when it is settled, so that no queue keeps its request or reply alive.</summary>
    public IOpenCall? Call { get; set; } = call;

    public int Slot => slot;

    public Waiting Waiting => waiting;

    public int RequestBytes { get; } = frame.MaxLength;

    /// <summary>The bytes of its reply that are taken from the credit.</summary>
    public int Reserve { get; set; }

    /// <summary>Null without an answer.</summary>
    public int? ReplyBytes { get; private set; }

    public TicketState State { get; set; }

    public FlowControl.Lane Lane { get; set; } = null!;

    public bool HasWaited { get; set; }

    public TimeSpan SentAt { get; set; }

    /// <summary>True when the connection has taken its frame.</summary>
    public bool IsWritten { get; set; }

    public bool HasEnded => Volatile.Read(ref _hasEnded);

    public bool DelaysRepetition => !HasEnded && (State is TicketState.Waiting || (HasWaited && flow.Now - SentAt < FirstSilence));

    // The answer to an earlier attempt does not end one that still waits.
    public void OnAnswer(int? replyBytes)
    {
        if (State is TicketState.Waiting)
            return;
        ReplyBytes = replyBytes;
        End();
    }

    public void End()
    {
        if (!Interlocked.Exchange(ref _hasEnded, true))
            flow.OnEnd(this);
    }
}
