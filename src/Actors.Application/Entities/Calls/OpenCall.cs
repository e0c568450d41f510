using System.Diagnostics;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Timing;
using Akka.Actor;
using Akka.Actor.Internal;

namespace Actors.Persistence;

/// <summary>One <c>Ask</c> or <c>AskRepeating</c>. It is the sender of all attempts, so a late reply to an earlier one counts.</summary>
internal class OpenCall<T> : FutureActorRef<T>, IOpenCall
{
    /// <summary>A refused request is sent again after 1, 2, 4 and finally so many reviews.</summary>
    private const int MaxBackoff = 16;

    private readonly CallTable _table;
    private readonly TaskCompletionSource<T> _reply;
    private readonly long _start = Stopwatch.GetTimestamp();
    private volatile string? _lastFailure;
    private volatile bool _wasRepeated;
    private volatile bool _isForwarded;
    private volatile bool _hasEnded;
    private volatile bool _isReviewed;      // a quick call reads no clock at its end
    private CausedWrites? _caused;
    private ICallTicket? _ticket;
    private CancellationTokenRegistration _cancellation;
    private TimeSpan _timeout;
    private bool _isWithRepeater;
    private int _unrefusedAttempts = 1;
    private int _backoff = 1;
    private int _reviewsUntilRepeat;

    public OpenCall(CallTable table) : this(table, new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously))
    {
    }

    private OpenCall(CallTable table, TaskCompletionSource<T> reply) : base(reply, path: null, table.Provider)
    {
        _table = table;
        _reply = reply;
        Number = table.NextNumber();
    }

    public required IActorRef Recipient { get; init; }

    public required object Request { get; set; }

    public required bool Repeats { get; set; }

    public long Number { get; }

    /// <summary>A call from inside an entity continues the trace of that entity's request.</summary>
    public string? TraceParent { get; init; } = Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } span
        ? span.Id
        : (InternalCurrentActorCellKeeper.Current?.Sender as ITracedSender)?.TraceParent;

    public override ActorPath Path => field ??= CallTable.PathOf(_table.Path.Address, Number);

    TimeSpan ICaller.Timeout => _timeout;

    public TimeSpan Left => _timeout - Age;

    public bool IsWaiting => !_hasEnded;

    public bool IsNested { get; init; }

    public ICallTicket? Ticket => Volatile.Read(ref _ticket);

    protected bool IsForwarded => _isForwarded;

    /// <summary>True when a new call after a timeout cannot do harm.</summary>
    protected virtual bool IsSafeToCallAgain => Repeats;

    private TimeSpan Age => Stopwatch.GetElapsedTime(_start);

    public Task<T> RunAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        _timeout = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout;
        _caused = NoteCall();
        var hasRoom = _table.Add(this);
        _cancellation = cancellation.UnsafeRegister(static (call, token) => ((OpenCall<T>)call!).Cancel(token), this);
        if (!hasRoom)
            Fail(Refused($"{CallTable.MaxCalls} calls of this node wait for replies: send fewer at a time"));
        else if (_table.Refusal is { } refusal)
            Fail(Refused(refusal));
        else if (_table.Ended.IsCancellationRequested)
            FailUnanswered("the request was not sent, because the actor system has ended");
        else if (!TrySendDirectly())
            Recipient.Tell(Request, this);
        return _reply.Task;
    }

    public void NoteForwarding() => _isForwarded = true;

    public void Hold(ICallTicket ticket)
    {
        Interlocked.Exchange(ref _ticket, ticket)?.End();
        if (_hasEnded)
            ticket.End();
    }

    public void Review(AskRepeater repeater)
    {
        _isReviewed = true;
        if (_table.Refusal is { } refusal)
        {
            Fail(new EntityFailedException(refusal, isTransient: true).With(FailureMark.MayBeApplied));
            return;
        }

        if (Age >= _timeout || _reply.Task.IsCompleted)
        {
            var lastFailure = _lastFailure is { } failure ? $"; the last failure: {failure}" : "";
            FailUnanswered($"Timeout after {_timeout.TotalSeconds:F2} seconds{lastFailure}");
            return;
        }

        var isRepeatDue = Volatile.Read(ref _reviewsUntilRepeat) > 0 && Interlocked.Decrement(ref _reviewsUntilRepeat) == 0;
        if (isRepeatDue && Age < AskRepeater.Window)
        {
            _backoff = Math.Min(2 * _backoff, MaxBackoff);
            Repeat();
        }

        if (Repeats && !_isWithRepeater)
        {
            _isWithRepeater = true;
            repeater.Add(_reply.Task, Repeat, Age);
        }
    }

    public void OnSystemEnd() => FailUnanswered("the actor system has ended before a reply came: the request may still take effect");

    /// <summary>Turns a reply into the failure of the call. Null for a reply that is a <typeparamref name="T"/>, or null.</summary>
    /// <remarks>As in Akka's ask, the cause of a failure is thrown, unless the caller expects a status.</remarks>
    protected virtual Exception? FailureIn(object? reply) => reply switch
    {
        Status.Failure failure when !typeof(T).IsAssignableTo(typeof(Status)) => failure.Cause ?? new TaskCanceledException(),
#pragma warning disable CS0618      // older actors still reply with it
        Failure failure when typeof(T) != typeof(Failure) => failure.Exception ?? new TaskCanceledException(),
#pragma warning restore CS0618
        T or null => null,
        _ => new ArgumentException(WrongReplyText(reply)),
    };

    protected virtual string WrongReplyText(object reply) => $"the reply is a {reply.GetType()}: reply with {typeof(T)}";

    protected virtual string UnansweredText(string reason) => reason;

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is CallRefusal refusal)
            OnRefusal(refusal);
        else if (Repeats && message is Status.Failure { Cause: EntityFailedException { IsTransient: true } transient })
            _lastFailure = transient.Message;
        else if (FailureIn(message) is { } failure)
            Fail(failure);
        else if (End(isAnswered: true))
            _reply.TrySetResult(message is T reply ? reply : default!);
        else if (message is not null && !_reply.Task.IsCanceled)
            Provider.DeadLetters.Tell(message, this);
    }

    /// <inheritdoc cref="CausedWrites.NoteCall"/>
    protected virtual CausedWrites? NoteCall() => CausedWrites.NoteCall();

    /// <summary>True when the first attempt has taken another way than through the <see cref="Recipient"/>.</summary>
    protected virtual bool TrySendDirectly() => false;

    /// <summary>The message of a repetition; null for none.</summary>
    protected virtual object? NextAttempt() => Request;

    protected void RepeatSoon(string failure)
    {
        _lastFailure = failure;
        Interlocked.CompareExchange(ref _reviewsUntilRepeat, _backoff, 0);
    }

    /// <summary>A full queue has refused one attempt.</summary>
    protected virtual void OnAttemptRefused()
    {
    }

    private void OnRefusal(CallRefusal refusal)
    {
        if (!Repeats)
            Fail(Refused(refusal.Reason));
        else if (refusal.IsOverload)
            OnOverload(refusal.Reason);
        else
            RepeatSoon(refusal.Reason);
    }

    // While another attempt may still be answered, an overload does not end the call.
    private void OnOverload(string reason)
    {
        OnAttemptRefused();
        _lastFailure = reason;
        Interlocked.Decrement(ref _unrefusedAttempts);
        if (TryStopRepeating())
            Fail(Refused(reason), isOfAllAttempts: true);
    }

    /// <summary>False while an attempt is not refused.</summary>
    private bool TryStopRepeating() => Interlocked.CompareExchange(ref _unrefusedAttempts, int.MinValue / 2, 0) == 0;

    private EntityFailedException Refused(string reason) => new(reason, isTransient: true) { HasChangedNothing = !_isForwarded };

    private void FailUnanswered(string reason)
    {
        var failure = new AskTimeoutException(UnansweredText(reason));
        Fail(IsSafeToCallAgain ? failure.With(FailureMark.Repeatable) : failure);
    }

    /// <param name="isOfAllAttempts">True when no other attempt can have another outcome.</param>
    protected void Fail(Exception failure, bool isOfAllAttempts = false)
    {
        if (!End(isAnswered: false))
            return;
        if (_wasRepeated && !isOfAllAttempts)
            failure.With(FailureMark.MayBeApplied);
        if (failure.IsNotApplied())
            NoteHarmless();
        _reply.TrySetException(failure);
    }

    /// <summary>No attempt of this call has changed anything, or still can.</summary>
    protected void NoteHarmless() => Interlocked.Exchange(ref _caused, null)?.NoteHarmless();

    private void Cancel(CancellationToken token)
    {
        if (!End(isAnswered: false))
            return;
        (Recipient as ICallBuffer)?.Forget(Number);
        _reply.TrySetCanceled(token);
    }

    /// <summary>True for the first of the reply, a failure and the cancellation.</summary>
    /// <param name="isAnswered">Refusals earn no repetitions, because an overload has many of them.</param>
    private bool End(bool isAnswered)
    {
        if (_isReviewed && !_hasEnded)
            LongWait.Report(_table.Events, group: null, Age);
        _hasEnded = true;
        Interlocked.Exchange(ref _ticket, null)?.End();
        _cancellation.Unregister();
        return _table.Remove(this, isAnswered, earnsBudget: Repeats && !_isWithRepeater);
    }

    // A repetition that is sent after a refusal could count, although the caller hears that nothing was applied.
    private void Repeat()
    {
        var isHeld = Ticket is { DelaysRepetition: true } || (Recipient is ICallBuffer buffer && buffer.Holds(Number));
        if (isHeld)
            return;
        _wasRepeated = true;
        var mayRepeat = Interlocked.Increment(ref _unrefusedAttempts) > 0 && !_hasEnded;
        if (mayRepeat && NextAttempt() is { } attempt)
            Recipient.Tell(attempt, this);
    }
}
