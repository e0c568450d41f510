using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Broadcast;

/// <summary>A member of a group whose total order is kept by a replicated log. It writes its messages to the log, and delivers the log's entries in order.</summary>
/// <remarks>
/// Total-order broadcast from consensus (Cachin, Guerraoui and Rodrigues, section 6.1). The log brings majorities, disks, state transfer and the fence against
/// old primaries, so the members send each other nothing. Only one batch is on its way at a time, and it is sent again until it has its places. That keeps FIFO
/// order. A place is the same on every member and after every restart, so listeners continue after a crash where they were.
/// </remarks>
internal sealed class LogParticipant : Participant
{
    private const int MaxBatchItems = 512;

    private readonly IOrderer _orderer;
    private readonly SortedDictionary<long, Item> _unordered = [];      // own messages that may have no place yet, by number
    private long _sequence;
    private int _ordering;              // how many of them are on their way, from the first on
    private long _place;                // delivered up to here
    private bool _isReading;
    private bool _isUpToDate;           // true once this member has reached the end of its replica's log
    private long _upToDateAt;           // the place at that time
    private readonly List<Listen> _listens = [];        // listeners that wait until then
    private readonly List<Listen> _ahead = [];          // listeners that resume at a place that this member has not reached
    private bool _isReadingEnd;
    private IDisposable? _following;
    private TimeSpan _followedAt;       // when the subscription began, or last brought entries

    public LogParticipant(BroadcastEnvironment environment, BroadcastSettings settings, Lives lives) : base(environment, settings, lives)
    {
        _orderer = environment.Orderer?.Invoke(settings)
            ?? throw new ArgumentException($"broadcast group '{settings.Id}' needs a replicated log for its order, and this node has none");
    }

    // The members never meet, so the incarnations of the others are unknown.
    protected override BroadcastView KnownView =>
        new(1, [.. MemberNodes.Select(node => node == Id.Node ? Id : new ParticipantId(node, 0))], IsWhole: true);

    private IReadOnlyList<NodeId> MemberNodes => Settings.AllNodes && Environment.ClusterNodes is { } nodes ? nodes() : Settings.Members;

    // Does not call the base: members need not know each other.
    protected override void PreStart()
    {
        Follow();
        Read();
        Timers.StartPeriodicTimer(ReadTick.Instance, ReadTick.Instance, Settings.DigestInterval);
    }

    protected override void PostStop()
    {
        _following?.Dispose();
        Environment.Troubles[Settings.Id] = null;
        base.PostStop();
    }

    protected override void PreRestart(Exception reason, object message)
    {
        _listens.ForEach(listen => Self.Tell(listen));
        _ahead.ForEach(listen => Self.Tell(listen));
        base.PreRestart(reason, message);
    }

    // After a restart, a listener may ask for a position that this participant has not reached yet. It waits until the participant is up to date.
    protected override void OnListen(Listen m)
    {
        if (!_isUpToDate)
            _listens.Add(m);
        else if (m.After > _place)
            _ahead.Add(m);
        else if (m.IsFromCounter && m.After < _upToDateAt)
            ListenAfterGap(m);
        else
            base.OnListen(m);
        ReadEnd();
    }

    // A starting member cannot tell old messages from those that came while it read the log.
    private void ListenAfterGap(Listen m)
    {
        if (m.Listener(Deliveries.GapUpTo(_upToDateAt, missed: 1)))
            base.OnListen(m with { After = _upToDateAt });
    }

    // The log transfers its own state, see BroadcastSettings.State.
    protected override (LogPosition At, IReadOnlyList<Extent> Delivered) Standing => (default, []);

    protected override void OnStateTaken(Peer from, IReadOnlyList<Extent> delivered, KeptOrder order)
    {
    }

    protected override void OnMessage(Peer peer, BroadcastMessage message)
    {
        Refuse("not of this group's order", message.GetType().Name);
        var trouble = BroadcastTroubles.OtherOrderer(Settings.Id, peer.Node);
        if (!Timers.IsTimerActive(TroubleEnded.Instance))
            Log.Warning("{0}", trouble);
        Environment.Troubles[Settings.Id] = trouble;
        Timers.StartSingleTimer(TroubleEnded.Instance, TroubleEnded.Instance, 10 * Settings.DigestInterval);
    }

    protected override void OnOther(object message)
    {
        switch (message)
        {
            case OrderedEntries m: OnOrdered(m); break;
            case PageRead m: OnPageRead(m.Page); break;
            case BatchEnded m when m.Origin == Id: OnBatchEnded(m); break;
            case BatchEnded: break;     // of the incarnation before a restart
            case EndRead m: OnEndRead(m); break;
            case ReadTick: Read(); ReadEnd(); break;
            case OrderAgain: Order(); break;
            case TroubleEnded: Environment.Troubles[Settings.Id] = null; break;
            default: Unhandled(message); break;
        }
    }

    protected override MessageId? Broadcast(ReadOnlyMemory<byte> payload)
    {
        var item = new Item(new MessageId(Id, ++_sequence), [], payload);
        _unordered.Add(_sequence, item);
        QueueFlush(Settings.BatchDelay);
        return item.Id;
    }

    protected override void Flush() => Order();

    // ---- own messages

    private void Order()
    {
        if (_ordering > 0 || _unordered.Count == 0)
            return;
        var batch = new List<ReadOnlyMemory<byte>>();
        var bytes = 0;
        foreach (var item in _unordered.Values)
        {
            bytes += item.Payload.Length;
            if (batch.Count > 0 && (bytes > MaxBatchBytes || batch.Count == MaxBatchItems))
                break;
            batch.Add(item.Payload);
        }

        var self = Self;
        _ordering = batch.Count;
        _orderer.Order(Id.Node, Id.Incarnation, _unordered.First().Key, batch,
            (outcome, why) => self.Tell(new BatchEnded(Id, outcome, why), ActorRefs.NoSender));
    }

    private void OnBatchEnded(BatchEnded m)
    {
        var count = _ordering;
        _ordering = 0;
        switch (m.Outcome)
        {
            case OrderOutcome.Ordered:
                foreach (var sequence in _unordered.Keys.Take(count).ToArray())
                    _unordered.Remove(sequence);
                Order();
                break;
            case OrderOutcome.Unknown:
                Log.Debug("[{0}] {1} messages have no place in the order yet, and are sent again: {2}", Settings.Id, count, m.Why);
                Timers.StartSingleTimer(OrderAgain.Instance, OrderAgain.Instance, Settings.MinRetransmit);
                break;
            default:
                throw new OrderRefusedException($"the log refuses {count} messages of {Id}: {m.Why}");
        }
    }

    // ---- the order

    private void Follow()
    {
        var self = Self;
        _following?.Dispose();
        _followedAt = Now;
        _following = _orderer.Follow(entries => self.Tell(entries, ActorRefs.NoSender));
    }

    private void Read()
    {
        if (_isReading)
            return;
        _isReading = true;
        var self = Self;
        _orderer.Read(_place, page => self.Tell(new PageRead(page), ActorRefs.NoSender));
    }

    private void OnOrdered(OrderedEntries m)
    {
        _followedAt = Now;
        if (m.First > _place + 1)
            Read();
        else
            Take(m);
    }

    private void OnPageRead(OrderPage? page)
    {
        _isReading = false;
        if (page is null)
            return;     // the next tick reads again
        Deliveries.Expire(page.Expired);
        if (page.Forgotten > _place)
            Skip(page.Forgotten);
        var before = _place;
        foreach (var entries in page.Entries)
            Take(entries);
        if (_place >= page.Last)
            BeUpToDate();
        if (_place == before)
            return;

        // A subscription that is silent while entries come has ended with its replica.
        if (Now - _followedAt >= Settings.DigestInterval)
            Follow();
        Read();
    }

    private void BeUpToDate()
    {
        if (_isUpToDate)
            return;
        _isUpToDate = true;
        _upToDateAt = _place;
        _listens.ForEach(OnListen);
        _listens.Clear();
    }

    // A crash can set this node's replica back behind its deliveries. So only the group can tell that a position does not exist.
    private void ReadEnd()
    {
        if (_isReadingEnd || _ahead.Count == 0)
            return;
        _isReadingEnd = true;
        var (self, asking) = (Self, _ahead.ToArray());
        _orderer.ReadEnd(last => self.Tell(new EndRead(asking, last), ActorRefs.NoSender));
    }

    private void OnEndRead(EndRead m)
    {
        _isReadingEnd = false;
        StopWaiting(listen => listen.After > m.Last && m.Asking.Contains(listen));      // these are refused
    }

    private void ResumeListeners()
    {
        if (_ahead.Count > 0)
            StopWaiting(listen => listen.After <= _place);
    }

    private void StopWaiting(Predicate<Listen> isDue)
    {
        _ahead.FindAll(isDue).ForEach(base.OnListen);
        _ahead.RemoveAll(isDue);
    }

    private void Skip(long forgotten)
    {
        var missed = forgotten - _place;
        _place = forgotten;
        if (_isUpToDate)
            GiveUpPending();        // own messages may be among the missed ones
        Miss(Id, forgotten, missed, at: forgotten);
        ResumeListeners();
    }

    private void Take(OrderedEntries m)
    {
        var origin = new ParticipantId(m.Node, m.Incarnation);
        RequireLatest(origin);
        if (origin == Id && !_isUpToDate)
            BeUpToDate();       // a caller that listens and then broadcasts must get its message
        for (var i = (int)Math.Max(0, _place + 1 - m.First); i < m.Entries.Count; i++)
        {
            _place = m.First + i;
            var id = new MessageId(origin, m.FirstNumber + i);
            Deliver(new Item(id, [], m.Entries[i]));
            ResumeListeners();
        }
    }

    private sealed record PageRead(OrderPage? Page) : INoSerializationVerificationNeeded;

    private sealed record EndRead(Listen[] Asking, long? Last) : INoSerializationVerificationNeeded;

    private sealed record BatchEnded(ParticipantId Origin, OrderOutcome Outcome, string Why) : INoSerializationVerificationNeeded;

    private sealed class ReadTick : INoSerializationVerificationNeeded
    {
        public static readonly ReadTick Instance = new();
    }

    private sealed class TroubleEnded : INoSerializationVerificationNeeded
    {
        public static readonly TroubleEnded Instance = new();
    }

    private sealed class OrderAgain : INoSerializationVerificationNeeded
    {
        public static readonly OrderAgain Instance = new();
    }
}

/// <summary>The log refuses a participant, as after a second process has used its node's name. The participant restarts.</summary>
internal sealed class OrderRefusedException(string why) : Exception($"{why}; this participant restarts with a higher incarnation");
