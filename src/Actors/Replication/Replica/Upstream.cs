namespace Actors.Replication;

/// <summary>What a replica has taken from the replica that sends it entries, and must acknowledge.</summary>
internal sealed class Upstream
{
    private bool _isDue;
    private IncomingEntry? _incoming;

    /// <summary>The parts of the entry after <see cref="Matched"/>. No other parts are kept, which bounds the memory.</summary>
    public IncomingEntry Incoming => _incoming ??= new IncomingEntry();

    /// <summary>Up to this index the log agrees with the sender's in this epoch. Later entries may be left over from another epoch.</summary>
    public long Matched { get; private set; }

    /// <summary>The number of the sender's message that the next acknowledgement answers; 0 before the first message.</summary>
    public long Answering { get; private set; }

    public PeerClock Clock { get; set; }

    /// <summary>Notes that message <paramref name="number"/> was taken, and that the log agrees with the sender's up to <paramref name="matched"/>.</summary>
    public void Took(long number, long matched)
    {
        if (matched > Matched)
            _incoming = null;
        Matched = Math.Max(Matched, matched);
        Answering = Math.Max(Answering, number);
    }

    /// <summary>Forgets the last sender. Agreement with its log says nothing about the log of the next one.</summary>
    public void Forget() => (Matched, Answering, _incoming, Clock) = (0, 0, null, default);

    /// <summary>Schedules an acknowledgement. False when one is in the mailbox already: several saves often end together, and one acknowledgement is enough for all.</summary>
    public bool Schedule() => !_isDue && (_isDue = true);

    /// <summary>The acknowledgement has come through the mailbox.</summary>
    public void Unschedule() => _isDue = false;
}
