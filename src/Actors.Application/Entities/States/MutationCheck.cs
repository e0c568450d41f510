using System.Diagnostics;
using Actors.Typed.RoundTrips;

namespace Actors.EntityRuntime;

/// <summary>Keeps the comparisons of the large states of one class within a tenth of the time.</summary>
internal sealed class ComparisonBudget
{
    private const int PausePerWork = 9;

    private long _pauseEnd;

    /// <summary>True once a handler has changed a state unseen. From then on, each request of the class is compared.</summary>
    public bool IsLifted { get; set; }

    /// <summary>True once a handler has refused without an event. Only such a class pays for the cheap undo of that.</summary>
    public bool HasRefused { get; set; }

    public bool HasTime => Stopwatch.GetTimestamp() >= Volatile.Read(ref _pauseEnd);

    public void Spend(long start)
    {
        var now = Stopwatch.GetTimestamp();
        Volatile.Write(ref _pauseEnd, Math.Max(now, Volatile.Read(ref _pauseEnd)) + (PausePerWork * (now - start)));
    }
}

/// <summary>Finds a handler that changes a mutable state itself, by the state's JSON. A restart would lose that change.</summary>
internal sealed class MutationCheck(StateType type, StateJson json, ComparisonBudget budget)
{
    private const int MaxBytesOfSmallState = 8 << 10;

    /// <summary>A larger state may be read from the journal after a refusal.</summary>
    private const int MaxBytesOfCheapUndo = 64 << 10;

    /// <summary>Each event costs two comparisons, so a request with a large state is followed only through its first ones.</summary>
    private const int MaxEventsOfLargeState = 2;

    /// <summary>The state as the last <c>Apply</c> has left it. Null when it is unknown or immutable, or JSON cannot write it.</summary>
    private byte[]? _noted;

    private int _bytes;
    private int _events;
    private bool _isComparing;
    private bool _isUnwritable;

    /// <summary>True when a handler has run without a comparison, so that only a replay shows whether the state is right.</summary>
    public bool HasGaps { get; set; }

    private bool IsAlwaysCompared => _bytes <= MaxBytesOfSmallState || budget.IsLifted;

    /// <summary>Call it when the state is replaced outside of a turn.</summary>
    public void Forget()
    {
        _noted = null;
        HasGaps = false;
        _isUnwritable = false;
    }

    public void BeginTurn(object state)
    {
        _events = 0;
        _isComparing = IsAlwaysCompared || budget.HasTime;
        HasGaps |= !_isComparing && !type.IsImmutable(state);
        var servesUndo = budget.HasRefused && _bytes <= MaxBytesOfCheapUndo;
        if (_noted is null && (_isComparing || servesUndo))
            Note(state);
    }

    public void OnApplied(object state)
    {
        _noted = null;
        _isComparing &= IsAlwaysCompared || ++_events <= MaxEventsOfLargeState;
        HasGaps |= !_isComparing && !type.IsImmutable(state);
        if (_isComparing)
            Note(state);
    }

    /// <summary>False also when that is unknown.</summary>
    public bool IsUnchanged(object state) => _noted is not null && FindChange(state) is null;

    public void RequireUnchanged(object state)
    {
        if (!_isComparing || _noted is null || FindChange(state) is not { } member)
            return;
        budget.IsLifted |= HasGaps;
        var culprit = HasGaps ? "this or an earlier handler" : "the handler";
        throw new InvalidOperationException($"{culprit} has changed State itself, at {member}: call Record, and change it in Apply");
    }

    private void Note(object state)
    {
        if (_isUnwritable || type.IsImmutable(state))
            return;
        var start = Stopwatch.GetTimestamp();
        _noted = json.TryEncode(state);
        _isUnwritable = _noted is null;
        _bytes = _noted?.Length ?? 0;
        if (!IsAlwaysCompared)
            budget.Spend(start);
    }

    private Place? FindChange(object state)
    {
        if (type.IsImmutable(state))
            return null;
        var start = Stopwatch.GetTimestamp();
        var change = json.FindChange(_noted!, state);
        if (!IsAlwaysCompared)
            budget.Spend(start);
        return change;
    }
}
