using System.Runtime.ExceptionServices;

namespace Actors.Replication;

/// <summary>The time in which one call of the application may use the state. Its threads get the state one at a time.</summary>
/// <remarks>It is also the call's synchronization context, because an exception in <c>async void</c> would end the process.</remarks>
internal sealed class CallScope : SynchronizationContext, IDisposable
{
    private const string Overlap = "two threads used the state at the same time: let them take turns, or use it after they have ended";
    private const string Late = "code used the state after the call had returned, so it read and changed nothing: "
        + "wait for each task and thread within the call, or use an effect";

    private readonly Lock _turn = new();
    private readonly SynchronizationContext? _outer = Current;
    private readonly AsyncLocal<CallScope?> _origin;
    private readonly CallInfo _call;
    private readonly bool _refusesOverlap;
    private readonly IStateReader _state;
    private readonly ApplyContext? _context;
    private readonly QueryDeadline? _deadline;      // only for a query, because each replica must finish a committed command
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private ExceptionDispatchInfo? _failure;
    private List<IDisposable>? _scans;
    private volatile bool _hasEnded;
    private bool _hasOverlapped;
    private bool _wasLate;

    /// <param name="context">Null for a query.</param>
    /// <param name="origin">Carries this scope to each task and thread that the call starts.</param>
    public CallScope(IStateReader state, ApplyContext? context, AsyncLocal<CallScope?> origin)
    {
        _state = state;
        _context = context;
        _origin = origin;
        _refusesOverlap = context is null or CallRecorder;      // elsewhere, a refusal by chance would split the replicas
        Level = state.Level;
        LibraryLevel = state.LibraryLevel;
        Calls = state.Calls;
        _call = Calls?.Call ?? default;
        _deadline = context is null ? Calls?.Deadline : null;
        origin.Value = this;
        SetSynchronizationContext(this);
    }

    public int Level { get; }

    public int LibraryLevel { get; }

    public CallMonitor? Calls { get; }

    public bool HasEnded => _hasEnded;

    /// <summary>Replicas of 0.2.0 let a thread that an earlier call has started work for this one. So all must, below the level.</summary>
    public bool TakesEarlierWorkers => !_refusesOverlap && LibraryLevel < GroupLevel.IsolatedFields;

    public bool IsQuery => _context is null;

    public IStateReader State
    {
        get
        {
            if (_hasEnded)
                return ReportLate();
            _deadline?.Check();
            return _state;
        }
    }

    public ApplyContext Context =>
        _hasEnded ? ReportLate() : _context ?? throw new CommandRejectedException("a query cannot change the state");

    /// <summary>Waits until no other thread is in an access. The call cannot end during the access.</summary>
    public StateAccess Enter()
    {
        var hasWaited = !_turn.TryEnter();
        if (hasWaited)
            _turn.Enter();
        if (_hasEnded)
            ReportLate();
        else if (hasWaited)
            ReportOnce(ref _hasOverlapped, Overlap);
        return new StateAccess(this);
    }

    public void Exit() => _turn.Exit();

    /// <summary>The rows of a scan, each read in an access of its own. They end with the call.</summary>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to)
    {
        IEnumerator<KeyValuePair<byte[], byte[]>> rows;
        using (Enter())
        {
            rows = State.Scan(from, to).GetEnumerator();
            if (!_hasEnded)
                (_scans ??= []).Add(rows);
        }

        try
        {
            while (Next(rows) is { } row)
                yield return row;
        }
        finally
        {
            using var access = Enter();
            if (_scans?.Remove(rows) is true)
                rows.Dispose();
        }
    }

    /// <summary>Ends a call that has returned.</summary>
    /// <exception cref="CommandRejectedException">Its accesses have overlapped, and no other replica makes this call.</exception>
    public void Complete()
    {
        Dispose();
        _failure?.Throw();
        if (_hasOverlapped && _refusesOverlap)
            throw new CommandRejectedException(Overlap);
    }

    public void Dispose()
    {
        if (_hasEnded)
            return;
        _origin.Value = null;
        SetSynchronizationContext(_outer);
        lock (_turn)
        {
            _hasEnded = true;
            _scans?.ForEach(scan => scan.Dispose());        // a late thread must not keep an iterator of the store
            _scans = null;
        }
    }

    public override SynchronizationContext CreateCopy() => this;

    public override void Post(SendOrPostCallback d, object? state)
    {
        // An async void method posts its exception. If it has not left the call's thread, it fails the call on each replica alike.
        var isWithinCall = Environment.CurrentManagedThreadId == _thread && !_hasEnded;
        if (isWithinCall && state is ExceptionDispatchInfo failure)
            _failure ??= failure;
        else
            base.Post(_ => RunPosted(d, state), null);
    }

    private void RunPosted(SendOrPostCallback callback, object? state)
    {
        SetSynchronizationContext(this);        // the thread pool resets it
        try
        {
            callback(state);
        }
        catch (Exception e) when (Calls is not null)
        {
            Calls.Report(_call, new StateAccessException($"an async void method threw {e.GetType().Name}: return a task and wait", e));
        }
    }

    private KeyValuePair<byte[], byte[]>? Next(IEnumerator<KeyValuePair<byte[], byte[]>> rows)
    {
        using var access = Enter();
        if (access.IsLate)
            return null;
        _deadline?.Check();
        return rows.MoveNext() ? rows.Current : null;
    }

    private EmptyState ReportLate()
    {
        ReportOnce(ref _wasLate, Late);
        return EmptyState.Instance;
    }

    private void ReportOnce(ref bool isReported, string problem)
    {
        if (!Interlocked.Exchange(ref isReported, true))
            Calls?.Report(_call, (StateAccessException)ExceptionDispatchInfo.SetCurrentStackTrace(new StateAccessException(problem)));
    }
}

/// <summary>One thread's turn with the state. The default stands for the library's own code, which needs no turn.</summary>
internal readonly struct StateAccess(CallScope? scope) : IDisposable
{
    /// <summary>True after the end of the call. The access must not throw then, because nobody may be there to catch it.</summary>
    public bool IsLate => scope is { HasEnded: true };

    public IStateReader State => scope!.State;

    public ApplyContext Context => scope!.Context;

    public void Dispose() => scope?.Exit();
}

/// <summary>Carries the stack of a late or overlapping access to the log. It is never thrown.</summary>
internal sealed class StateAccessException(string message, Exception? cause = null) : Exception(message, cause);
