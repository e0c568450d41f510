using System.Collections.Concurrent;
using System.Globalization;
using Actors.Hosting;
using Akka.Actor;
using Akka.Event;

namespace Actors.Persistence;

/// <summary>A call in a <see cref="CallTable"/>.</summary>
internal interface IOpenCall : ICaller
{
    /// <summary>True when an actor or a handler asks. Another call may wait for this one then.</summary>
    bool IsNested { get; }

    /// <summary>That of the latest attempt that has left this process, or waits for that.</summary>
    ICallTicket? Ticket { get; }

    /// <summary>Ends the ticket of the attempt before. The new one ends with the call at the latest.</summary>
    void Hold(ICallTicket ticket);

    /// <summary>An entity may have had the request, and passed its sender on. A refusal then does not mean "not applied".</summary>
    void NoteForwarding();

    /// <summary>Ends the call if its time is over, and otherwise leaves its repetitions to the repeater.</summary>
    void Review(AskRepeater repeater);

    void OnSystemEnd();
}

/// <summary>The calls of one actor system that wait for replies. Any node can answer one at <c>/temp/calls/NUMBER</c>.</summary>
/// <remarks>One timer reviews all calls, while some wait. So a call with a quick reply costs no timer.</remarks>
internal sealed class CallTable : MinimalActorRef
{
    public const string Name = "calls";
    public const int MaxCalls = 1_000_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly AskRepeater _repeater;
    private readonly RefusedProcess _process;
    private readonly ITimer _timer;
    private readonly ConcurrentDictionary<long, IOpenCall> _open = [];
    private long _lastNumber = Random.Shared.NextInt64(long.MaxValue / 2);      // a reply to an earlier process finds no call
    private int _count;
    private int _answered;
    private long _failed;
    private bool _isTimerSet;

    public CallTable(IActorRefProvider provider, AskRepeater repeater, RefusedProcess process, EventStream events, CancellationToken ended)
    {
        Provider = provider;
        Path = Provider.TempContainer.Path / Name;
        _repeater = repeater;
        _process = process;
        Events = events;
        using (ExecutionContext.SuppressFlow())     // the timer must not keep the context of the first request
            _timer = TimeProvider.System.CreateTimer(_ => Review(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Ended = ended;
        Ended.UnsafeRegister(_ => _open.Values.ToList().ForEach(call => call.OnSystemEnd()), state: null);
        Provider.RegisterTempActor(this, Path);
    }

    public override ActorPath Path { get; }

    public override IActorRefProvider Provider { get; }

    public CancellationToken Ended { get; }

    public EventStream Events { get; }

    /// <inheritdoc cref="RefusedProcess.Reason"/>
    public string? Refusal => _process.Reason;

    public int Count => _count;

    /// <summary>How many calls have ended without a reply so far.</summary>
    public long Failed => Volatile.Read(ref _failed);

    public static ActorPath PathOf(Address node, long number) =>
        new RootActorPath(node) / "temp" / Name / number.ToString(CultureInfo.InvariantCulture);

    public long NextNumber() => Interlocked.Increment(ref _lastNumber);

    /// <summary>False when the table is full. The call must be removed in both cases.</summary>
    public bool Add(IOpenCall call)
    {
        _open[call.Number] = call;
        var count = Interlocked.Increment(ref _count);
        SetTimer();
        return count <= MaxCalls;
    }

    /// <summary>False when the call has ended before.</summary>
    /// <param name="earnsBudget">True for a repeating call that the repeater has never had. A failure earns nothing.</param>
    public bool Remove(IOpenCall call, bool isAnswered, bool earnsBudget)
    {
        if (!_open.TryRemove(call.Number, out _))
            return false;
        Interlocked.Decrement(ref _count);
        if (!isAnswered)
            Interlocked.Increment(ref _failed);
        else if (earnsBudget)
            Interlocked.Increment(ref _answered);
        return true;
    }

    public IOpenCall? Find(long number, bool isForwarded)
    {
        if (_open.TryGetValue(number, out var call) && isForwarded)
            call.NoteForwarding();
        return call;
    }

    public override IActorRef GetChild(IReadOnlyList<string> name) => name switch
    {
        [] => this,
        [var text] when long.TryParse(text, CultureInfo.InvariantCulture, out var number) =>
            Find(number, isForwarded: true) ?? (IActorRef)ActorRefs.Nobody,
        _ => ActorRefs.Nobody,
    };

    private void SetTimer()
    {
        if (!Volatile.Read(ref _isTimerSet) && !Interlocked.Exchange(ref _isTimerSet, true))
            _timer.Change(Interval, Timeout.InfiniteTimeSpan);
    }

    private void Review()
    {
        _repeater.AddAnswered(Interlocked.Exchange(ref _answered, 0));
        foreach (var (_, call) in _open)
            call.Review(_repeater);
        Interlocked.Exchange(ref _isTimerSet, false);
        if (Volatile.Read(ref _count) > 0)
            SetTimer();
    }
}
