using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Actors.Calls;
using Actors.Persistence;
using Actors.Replication;

namespace Actors.Flow;

/// <summary>The connection of a <see cref="FlowControl"/>. It is called under the lock.</summary>
internal interface IFlowOutput
{
    /// <summary>False when the connection has closed. It must not call the flow control.</summary>
    bool Write(CallFrame frame);

    /// <summary>Ends a call that has waited, and was never written.</summary>
    void Refuse(IOpenCall call, CallRefusal refusal);
}

/// <summary>Holds the calls of one connection back until they have credit in bytes. The README has the rules.</summary>
/// <param name="guard">The owner holds it for each call but <see cref="Grant"/> and <see cref="OnEnd"/>.</param>
/// <param name="whyFull">The reason for a call that has waited in an overloaded queue.</param>
internal sealed class FlowControl(Lock guard, IFlowOutput output, ReplySizes replies, TimeProvider time, string whyFull)
    : IThreadPoolWorkItem
{
    /// <summary>The most credit that one connection gets, in bytes.</summary>
    public const int MaxCredit = 8 << 20;

    /// <summary>For the requests of all open calls, long polls too.</summary>
    public const int MaxOpenBytes = 12 << 20;

    /// <summary>What an open call counts beside its request. It lets one entity have 10,000 long polls.</summary>
    public const int OpenOverhead = 512;

    /// <summary>One entity may have so many times the open bytes that are still free. So slow entities always leave room.</summary>
    private const int ShareOfLane = 3;

    /// <summary>One pass gives up after so many entities at their share.</summary>
    private const int MaxBlockedLanes = 8;

    private static readonly TimeSpan LapseAge = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<(string Region, string Entity), Lane> _lanes = [];
    private readonly Queue<Lane> _turns = [];
    private readonly Queue<Ticket> _reserved = [];
    private readonly ConcurrentQueue<Ticket> _ended = [];
    private readonly Backlog _backlog = new(Backlog.DefaultMaxBytes);
    private ITimer? _timer;
    private long _credit = MaxCredit;
    private long _reservedBytes;
    private long _openBytes;
    private TimeSpan _lastAnswerAt;
    private TimeSpan _newestAnswered;
    private volatile bool _isTimerSet;
    private bool _isPassPlanned;

    /// <summary>The bytes of the waiting calls that are never refused.</summary>
    public long WaitingTellBytes { get; private set; }

    public TimeSpan Now => time.GetElapsedTime(_start);

    private bool HasCredit => _reservedBytes < Volatile.Read(ref _credit);

    /// <summary>Sets the bytes of requests and expected replies that may be on their way. It needs no lock.</summary>
    /// <param name="credit">0 from a process that names none.</param>
    public void Grant(long credit) => Volatile.Write(ref _credit, credit is > 0 and < MaxCredit ? credit : MaxCredit);

    /// <summary>Null when the call is refused.</summary>
    public Ticket? Send(CallFrame frame, IOpenCall call, Waiting waiting)
    {
        var now = Now;
        Pass(now);
        var key = (frame.Region, frame.Entity);
        var lane = CollectionsMarshal.GetValueRefOrAddDefault(_lanes, key, out _) ??= new Lane(key);
        var ticket = new Ticket(this, frame, call, frame.ReplySlot, waiting) { Lane = lane };
        if (waiting is Waiting.Never)
            Flush(lane, now);
        var goesAtOnce = waiting is Waiting.Never || (lane.Next is null && HasCredit && HasRoom(lane));
        if (goesAtOnce)
        {
            Write(ticket, now);
        }
        else if (!TryHold(ticket, now))
        {
            RemoveIfIdle(lane);
            return null;
        }

        call.Hold(ticket);
        return ticket;
    }

    /// <summary>Sends the waiting calls of one entity without credit, so that a message that cannot wait overtakes none.</summary>
    public void Flush(CallFrame before)
    {
        if (_turns.Count > 0 && _lanes.TryGetValue((before.Region, before.Entity), out var lane))
            Flush(lane, Now);
    }

    public void FlushAll()
    {
        foreach (var lane in _turns)
            Flush(lane, Now);
    }

    public void RefuseAll(CallRefusal refusal) =>
        Refuse([.. _turns.SelectMany(lane => lane.Held!).Where(ticket => ticket.State is TicketState.Waiting)], refusal);

    /// <summary>Takes no lock, because a reader of Akka.Remote may run on a thread that has the lock of another connection.</summary>
    public void OnEnd(Ticket ticket)
    {
        _ended.Enqueue(ticket);
        if (_isTimerSet && !Interlocked.Exchange(ref _isPassPlanned, true))
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        Volatile.Write(ref _isPassPlanned, false);
        lock (guard)
            Pass(Now);
    }

    private static int CostOf(Ticket ticket) => ticket.RequestBytes + OpenOverhead;

    private bool HasRoom(Lane lane) => lane.OpenBytes < ShareOfLane * (MaxOpenBytes - _openBytes);

    private bool TryHold(Ticket ticket, TimeSpan now)
    {
        if (ticket.Waiting is Waiting.Always)
            WaitingTellBytes += CostOf(ticket);
        else if (!_backlog.TryAdd(ticket.Call!, ticket.RequestBytes, now))
            return false;
        ticket.HasWaited = true;
        (ticket.Lane.Held ??= []).Enqueue(ticket);
        if (!ticket.Lane.HasTurn)
            _turns.Enqueue(ticket.Lane);
        ticket.Lane.HasTurn = true;
        SetTimer();
        return true;
    }

    private void Pass(TimeSpan now)
    {
        while (_ended.TryDequeue(out var ended))
            Settle(ended, now);
        Lapse(now);
        for (var blocked = 0; HasCredit && blocked < Math.Min(_turns.Count, MaxBlockedLanes);)
        {
            var lane = _turns.Dequeue();
            if (!HasRoom(lane))
                blocked++;
            else if (lane.Next is { } next)
                Write(next, now);
            lane.HasTurn = lane.Next is not null;
            if (lane.HasTurn)
                _turns.Enqueue(lane);
            RemoveIfIdle(lane);
        }
    }

    // Answers share one queue. So a call waits for its entity, and not for the connection, if it is overtaken or nothing arrives.
    private void Lapse(TimeSpan now)
    {
        while (_reserved.TryPeek(out var oldest))
        {
            var waitsForEntity = now - oldest.SentAt >= LapseAge && (_newestAnswered > oldest.SentAt || now - _lastAnswerAt >= LapseAge);
            if (oldest.State is TicketState.Reserved && !waitsForEntity)
                return;
            _reserved.Dequeue();
            if (oldest.State is not TicketState.Reserved)
                continue;
            oldest.State = TicketState.Lapsed;
            _reservedBytes -= CostOf(oldest) + oldest.Reserve;
            replies.NoteSilence(oldest.Slot, oldest.Reserve);
        }
    }

    private void Flush(Lane lane, TimeSpan now)
    {
        while (lane.Next is { } next)
            Write(next, now);
    }

    private void Write(Ticket ticket, TimeSpan now)
    {
        var frame = ticket.Frame!;
        if (ticket.HasWaited)
            EndWait(ticket);
        _backlog.NoteServed(now);
        ticket.Frame = null;
        ticket.SentAt = now;
        ticket.Reserve = replies.Of(ticket.Slot);
        ticket.State = TicketState.Reserved;
        _reserved.Enqueue(ticket);
        _reservedBytes += CostOf(ticket) + ticket.Reserve;
        _openBytes += CostOf(ticket);
        ticket.Lane.OpenBytes += CostOf(ticket);
        frame.SetTimeLeft(ticket.Call!.Left);
        ticket.IsWritten = output.Write(frame);
    }

    private void EndWait(Ticket ticket)
    {
        if (ticket.Waiting is Waiting.Always)
            WaitingTellBytes -= CostOf(ticket);
        else
            _backlog.Remove(ticket.RequestBytes);
    }

    private void Settle(Ticket ticket, TimeSpan now)
    {
        if (ticket.State is TicketState.Waiting)
            EndWait(ticket);
        if (ticket.State is TicketState.Reserved)
            _reservedBytes -= CostOf(ticket) + ticket.Reserve;
        if (ticket.State is TicketState.Reserved or TicketState.Lapsed)
        {
            _openBytes -= CostOf(ticket);
            ticket.Lane.OpenBytes -= CostOf(ticket);
            RemoveIfIdle(ticket.Lane);
        }

        if (ticket.ReplyBytes is { } bytes)
        {
            replies.NoteReply(ticket.Slot, bytes);
            _lastAnswerAt = now;
            _newestAnswered = ticket.SentAt > _newestAnswered ? ticket.SentAt : _newestAnswered;
        }

        ticket.State = TicketState.Settled;
        ticket.Frame = null;
        ticket.Call = null;
        InvariantViolation.Require(_reservedBytes >= 0 && _openBytes >= 0, $"a call has given back more than its {CostOf(ticket)} bytes");
    }

    private void RemoveIfIdle(Lane lane)
    {
        if (lane is { OpenBytes: 0, HasTurn: false })
            _lanes.Remove(lane.Key);
    }

    private void Refuse(List<Ticket> tickets, CallRefusal refusal)
    {
        var calls = tickets.ConvertAll(ticket => ticket.Call!);
        tickets.ForEach(ticket => Settle(ticket, Now));
        calls.ForEach(call => output.Refuse(call, refusal));
    }

    private void SetTimer()
    {
        if (_isTimerSet)
            return;
        _isTimerSet = true;
        if (_timer is null)
        {
            using (ExecutionContext.SuppressFlow())     // the timer must not keep the context of the first request
                _timer = time.CreateTimer(_ => Review(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        _timer.Change(Interval, Timeout.InfiniteTimeSpan);
    }

    private void Review()
    {
        lock (guard)
        {
            var now = Now;
            _isTimerSet = false;
            Pass(now);
            var waiting = _turns.SelectMany(lane => lane.Held!.Where(ticket => ticket.State is TicketState.Waiting).TakeWhile(IsStale));
            Refuse([.. waiting], new CallRefusal(whyFull, IsOverload: true));
            if (_turns.Count > 0)
                SetTimer();

            bool IsStale(Ticket ticket) => ticket.Waiting is Waiting.OrIsRefused && _backlog.IsStale(ticket.Call!, now);
        }
    }

    /// <summary>The calls of one entity or topic. They keep their order.</summary>
    internal sealed class Lane((string Region, string Entity) key)
    {
        public (string Region, string Entity) Key => key;

        public long OpenBytes { get; set; }

        /// <summary>It may begin with tickets that wait no longer.</summary>
        public Queue<Ticket>? Held { get; set; }

        public bool HasTurn { get; set; }

        public Ticket? Next
        {
            get
            {
                while (Held?.TryPeek(out var first) is true)
                {
                    if (first is { State: TicketState.Waiting, HasEnded: false })
                        return first;
                    Held.Dequeue();
                }

                return null;
            }
        }
    }
}
