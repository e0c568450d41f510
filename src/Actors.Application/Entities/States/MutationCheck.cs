using System.Diagnostics;
using Actors.Sharding;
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
/// <remarks>Where JSON does not show all of a state, it also watches the fields.</remarks>
internal sealed class MutationCheck(StateType type, DataFields fields, StateJson json, ComparisonBudget budget)
{
    private const int MaxBytesOfSmallState = 8 << 10;

    /// <summary>A larger state may be read from the journal after a refusal.</summary>
    private const int MaxBytesOfCheapUndo = 64 << 10;

    /// <summary>Each event costs two comparisons, so a request with a large state is followed only through its first ones.</summary>
    private const int MaxEventsOfLargeState = 2;

    /// <summary>The watch of fields goes as deep as the state does, on the stack.</summary>
    private const int MaxWatchedValues = 1_000;

    /// <summary>The state as the last <c>Apply</c> has left it. Null when it is unknown or immutable, or JSON cannot write it.</summary>
    private byte[]? _noted;

    private FieldWatch? _watch;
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
        _watch = null;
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
        Watch(state);
    }

    public void OnApplied(object state)
    {
        _noted = null;
        _isComparing &= IsAlwaysCompared || ++_events <= MaxEventsOfLargeState;
        HasGaps |= !_isComparing && !type.IsImmutable(state);
        if (_isComparing)
            Note(state);
        Watch(state);
    }

    /// <summary>False also when that is unknown.</summary>
    public bool IsUnchanged(object state) => _noted is not null && FindChange(state) is null && FindChangedField() is null;

    public void RequireUnchanged(object state)
    {
        var shown = _isComparing && _noted is not null ? FindChange(state) : null;
        if ((shown?.ToString() ?? FindChangedField()) is not { } member)
            return;
        budget.IsLifted |= HasGaps;
        var culprit = HasGaps ? "this or an earlier handler" : "the handler";
        var cure = shown is null ? "change it in Apply, or mark a cache with [Derived]" : "change it in Apply";
        throw new InvalidOperationException($"{culprit} has changed State itself, at {member}: call Record, and {cure}");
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

    private void Watch(object state)
    {
        var isWatched = _isComparing && !type.IsImmutable(state) && (_isUnwritable || json.HidesData(state.GetType()));
        var unmarked = isWatched ? json.ExactShapesOf(state.GetType()).Fields : null;
        _watch = unmarked is null ? null : new FieldWatch(state, each => fields.Of(each).Intersect(unmarked.Of(each)), MaxWatchedValues);
    }

    private string? FindChangedField() => _watch?.FindChangedValue(allowsFilling: true);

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
