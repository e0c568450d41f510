using Actors.Membership;
using Actors.Storage;

namespace Actors.Replication;

/// <summary>What a primary knows about one other member or learner: which entries it holds, which are on their way to it, and when it last answered.</summary>
/// <remarks>Invariant: 0 ≤ <see cref="Match"/> &lt; <see cref="Next"/>.</remarks>
internal sealed class Progress(MemberId id, long next, Lag lag, TimeSpan now)
{
    /// <summary>With this many messages of entries on their way, only a full batch is sent before the next acknowledgement.</summary>
    private const int EnoughInFlight = 2;

    /// <summary>With only two, a further write would miss the member's next sync.</summary>
    private const int EnoughWithSlowSyncs = 16;

    private readonly Queue<(long UpTo, int Bytes)> _inFlight = new();
    private long _rewoundAt;        // the number of the last message that was sent before or with the last rewind
    private long _rewoundTo;        // the index from which that rewind sent again
    private long _mayLack;          // the number of entries that the log keeps for this member beyond its limit
    private long _mayKeepBytes;     // the size of the log up to which it does so
    private (long Commit, TimeSpan At)? _round;     // a learner's round ends when it has what was committed at its beginning
    private TimeSpan _quickSince;   // when the last slow round ended

    public MemberId Id { get; } = id;

    /// <summary>Up to this index the member holds the same entries as this log, durably.</summary>
    public long Match { get; private set; }

    /// <summary>The next index to send.</summary>
    public long Next
    {
        get;
        private set
        {
            if (value != field)
                Outgoing = null;
            field = value;
        }
    } = next;

    /// <summary>The entry at <see cref="Next"/> while it travels in parts. Later entries wait for it.</summary>
    public OutgoingEntry? Outgoing { get; set; }

    /// <summary>True when more entries may be sent: the bytes on their way are within <paramref name="windowBytes"/>.</summary>
    public bool HasRoom(int windowBytes) => BytesInFlight < windowBytes;

    /// <summary>True when only a full batch should be sent. A member syncs everything that arrived meanwhile at once, so more messages would only be smaller ones.</summary>
    public bool IsBusy(bool syncsSlowly) => _inFlight.Count >= (syncsSlowly ? EnoughWithSlowSyncs : EnoughInFlight);

    /// <summary>The bytes that were sent and not acknowledged.</summary>
    public int BytesInFlight { get; private set; }

    /// <summary>The highest message number that the member has answered in this epoch.</summary>
    public long Answered { get; private set; }

    /// <summary>The highest levels that are known to the member and to every replica that takes entries through it.</summary>
    public KnownLevels LevelKnown { get; set; } = KnownLevels.First;

    /// <summary>Null until the member has answered.</summary>
    public DiskReport? Disk { get; set; }

    /// <summary>When the member was last heard. Until it is heard, this is the time at which this replica began to lead.</summary>
    public TimeSpan HeardAt { get; private set; } = now;

    public PeerClock Clock { get; set; }

    /// <summary>The latest time that the member has confirmed in this epoch; see <see cref="Appended.Stamps"/>.</summary>
    public TimeSpan ConfirmedAt { get; set; } = Freshness.Never;

    /// <summary>The time since which the member owes an acknowledgement for entries; <see cref="TimeSpan.MaxValue"/> when it owes none.</summary>
    public TimeSpan OwesSince { get; private set; } = TimeSpan.MaxValue;

    /// <summary>When the member was last sent entries.</summary>
    public TimeSpan SentAt { get; private set; } = TimeSpan.MinValue;

    /// <summary>How far the member is behind the others.</summary>
    public Lag Lag { get; } = lag;

    /// <summary>True when a membership event says that the member is gone.</summary>
    public bool Suspected { get; set; }

    /// <summary>Until then, a short silence means that the member has ended, because it has announced its stop.</summary>
    public TimeSpan StopsUntil { get; set; }

    /// <summary>What the member last said about its volume.</summary>
    public SpaceReport Space { get; set; }

    /// <summary>True while the member gets only heartbeats, because it has no space for the data that it lacks.</summary>
    public bool IsSpared { get => field && Space.IsExhaustedAt(0); set; }

    /// <summary>True while the member lacks entries that are cut from this log. It fetches the state then, and gets only heartbeats.</summary>
    public bool LacksState { get; set; }

    /// <summary>Notes that the member has the state. It still lacks the entries that were written during the transfer, up to <paramref name="last"/>.</summary>
    /// <param name="last">The last index of the log.</param>
    /// <param name="logBytes">The size of the log.</param>
    public void TookState(long last, long logBytes) => (LacksState, _mayLack, _mayKeepBytes) = (false, 2 * (last - Match), 2 * logBytes);

    /// <summary>Notes that the member has all committed entries.</summary>
    public void CaughtUp() => _mayLack = 0;

    /// <summary>True when a learner may become a member. Call it for each acknowledgement, because it measures the rounds.</summary>
    /// <remarks>
    /// Commits do not wait for a learner. So under steady writes, one with a slower disk or a longer way never has them all.
    /// It is enough that its rounds stay well within the limits for a member (Ongaro's thesis on Raft, section 4.2.1).
    /// </remarks>
    /// <param name="sync">What a sync takes at the members.</param>
    public bool KeepsUp(long commit, GroupSettings settings, TimeSpan now, TimeSpan sync = default)
    {
        if (Match >= commit)
            return true;
        if (Match < _round?.Commit)
            return false;
        var isQuick = now - _round?.At <= SyncTimes.Stretch(settings.LongestLag / 2, sync) && !LacksState
            && commit - Match <= settings.MaxLagEntries && BytesInFlight <= settings.MaxLagBytes;
        (_round, _quickSince) = ((commit, now), isQuick ? _quickSince : now);
        return now - _quickSince >= settings.LongestLag;
    }

    /// <summary>The log after this index is kept while the member catches up after a transfer. A member that falls twice as far behind is too slow or gone, and the log is cut again.</summary>
    /// <remarks>That holds for entries and for bytes, because later entries may be much larger than those during the transfer.</remarks>
    public long KeptFrom(long last, long logBytes) => last - Match < _mayLack && logBytes <= _mayKeepBytes ? Match : long.MaxValue;

    /// <summary>Entries before <paramref name="first"/> are cut from the log and cannot be sent.</summary>
    public void NotBefore(long first) => Next = Math.Max(Next, first);

    /// <summary>Notes that entries up to <paramref name="upTo"/> were sent.</summary>
    public void Sent(long upTo, int bytes, TimeSpan now)
    {
        Next = upTo + 1;
        _inFlight.Enqueue((upTo, bytes));
        BytesInFlight += bytes;
        AwaitAnswer(now);
    }

    /// <summary>Notes that entries or a part of one were sent.</summary>
    public void AwaitAnswer(TimeSpan now)
    {
        SentAt = now;
        if (OwesSince == TimeSpan.MaxValue)
            OwesSince = now;
    }

    /// <summary>Notes the parts that the member holds. It is neither silent nor slow merely because an entry is large.</summary>
    public void Acknowledged(PartsHeld parts, TimeSpan now)
    {
        if (Outgoing is not { } outgoing || parts.Index != Next)
            return;
        var hasAdvanced = parts.IsWhole || outgoing.Acknowledge(parts, now);
        if (!hasAdvanced)
            return;
        if (_inFlight.Count == 0)
            OwesSince = now;
        if (outgoing.KeepsPace(now))
            Lag.Restart(now);
        if (parts.IsWhole)
            Sent(Next, outgoing.Entry.Bytes, now);
    }

    /// <summary>Notes that the member answered message <paramref name="number"/> and holds everything up to <paramref name="durable"/>.</summary>
    public void Acknowledged(long number, long durable, TimeSpan now)
    {
        Heard(number, now);
        if (durable <= Match)
            return;
        Match = durable;
        Next = Math.Max(Next, durable + 1);
        while (_inFlight.TryPeek(out var sent) && sent.UpTo <= durable)
            BytesInFlight -= _inFlight.Dequeue().Bytes;
        OwesSince = _inFlight.Count == 0 ? TimeSpan.MaxValue : now;
    }

    /// <summary>Forgets the member's acknowledgements when it lacks those entries even after a rewind to their end.</summary>
    /// <remarks>Only an earlier copy of its data folder can lack them, which an operator may have chosen.</remarks>
    public void ForgetIfLost(long number, long last)
    {
        var answersRewind = _rewoundTo == Match + 1 && number > Math.Max(_rewoundAt, Answered);
        if (answersRewind && last < Match)
            Match = 0;
    }

    /// <summary>Sends again from <paramref name="next"/>, because the member lacks entries before message <paramref name="number"/>. False when the last rewind has dealt with that already.</summary>
    public bool Rewind(long number, long next, TimeSpan now)
    {
        Heard(number, now);
        next = Math.Max(next, Match + 1);
        if (number <= _rewoundAt && next >= _rewoundTo)
            return false;
        Next = _rewoundTo = next;
        _inFlight.Clear();
        BytesInFlight = 0;
        return true;
    }

    /// <summary>
    /// Notes that messages up to <paramref name="number"/> belong to the last rewind. When some of them arrive out of order, the member reports a gap again, and only an earlier gap causes
    /// another rewind.
    /// </summary>
    public void Resent(long number) => _rewoundAt = number;

    /// <summary>The heartbeats of the member's node show that it was alive at <paramref name="at"/>.</summary>
    public void Vouched(TimeSpan at) => HeardAt = at > HeardAt ? at : HeardAt;

    /// <summary>So much of the member's delay was caused by long work, here or there.</summary>
    public void ExcuseDelay(TimeSpan time, TimeSpan now)
    {
        if (OwesSince < now)
            OwesSince = OwesSince + time < now ? OwesSince + time : now;
        Lag.Excuse(time, now);
    }

    private void Heard(long number, TimeSpan now)
    {
        Answered = Math.Max(Answered, number);
        HeardAt = now;
        Suspected = false;
    }
}
