namespace Actors.Delivery;

/// <summary>One copy of a message in the consumer's mailbox.</summary>
/// <param name="stream">The sender's stream.</param>
/// <param name="sequence">The number of the message.</param>
/// <param name="message">What the consumer got.</param>
/// <param name="attempt">1 for the first copy.</param>
internal sealed class Handover(InboundStream stream, long sequence, object message, int attempt)
{
    public InboundStream Stream => stream;

    public long Sequence => sequence;

    public object Message => message;

    public int Attempt => attempt;

    /// <summary>Its place in the mailbox, among the messages of all senders.</summary>
    public long Position { get; set; }

    /// <summary>Its turn has not come before this time.</summary>
    public TimeSpan TurnAt { get; set; }

    /// <summary>Null when it is answered or has expired.</summary>
    public LinkedListNode<Handover>? Node { get; set; }

    public bool HasExpired { get; set; }
}

/// <summary>The unanswered messages of a consumer, in the order of its mailbox. Only the first one can be overdue.</summary>
/// <remarks>
/// A message's time begins with the last answer to an earlier message. An answer to a later one gives it no time, so a message that the
/// consumer passes over expires however busy the consumer is.
/// </remarks>
internal sealed class ConsumerQueue(TimeSpan timeout)
{
    private readonly LinkedList<Handover> _unanswered = [];
    private long _lastAdded;
    private long _furthestAnswered;

    public bool IsEmpty => _unanswered.Count == 0;

    public void Add(Handover handover, TimeSpan now)
    {
        handover.Position = ++_lastAdded;
        handover.TurnAt = now;
        handover.Node = _unanswered.AddLast(handover);
    }

    /// <summary>The consumer has answered, in time or not. So the turn of the next message has come.</summary>
    public void Answer(Handover handover, TimeSpan now)
    {
        var next = handover.HasExpired ? _unanswered.First : handover.Node?.Next;
        if (next is not null)
            next.Value.TurnAt = now;
        _furthestAnswered = Math.Max(_furthestAnswered, handover.Position);
        Remove(handover);
    }

    /// <summary>Removes the first message if its time is over. Null when none is overdue.</summary>
    public Handover? TakeOverdue(TimeSpan now)
    {
        var first = _unanswered.First?.Value;
        if (first is null || now - first.TurnAt < timeout)
            return null;
        first.HasExpired = true;
        Remove(first);
        if (_unanswered.First?.Value is not { } next)
            return first;

        // Unless the consumer has answered a later message, it may still be busy with the overdue one.
        var isPassedOver = next.Position < _furthestAnswered;
        var turnAt = isPassedOver ? first.TurnAt : now;
        if (turnAt > next.TurnAt)
            next.TurnAt = turnAt;
        return first;
    }

    private void Remove(Handover handover)
    {
        if (handover.Node is { } node)
            _unanswered.Remove(node);
        handover.Node = null;
    }
}
