using System.Collections.Concurrent;

namespace Actors;

/// <summary>A running entity, as the <see cref="Passivator"/> sees it.</summary>
internal interface IPassivatable
{
    /// <summary>When its shard has last given it a message.</summary>
    TimeSpan LastUse { get; }

    /// <summary>Null for never.</summary>
    TimeSpan? IdleTime { get; }

    /// <summary>True when it loses nothing by a stop, and has no work.</summary>
    bool CanGiveWay { get; }

    void Passivate();
}

/// <summary>Passivates the idle entities of one process at a steady pace, and the least recently used ones when memory is short.</summary>
/// <remarks>Akka's shards would stop all their idle entities at once, and that fills the thread pool for seconds.</remarks>
/// <param name="clock">That of <see cref="IPassivatable.LastUse"/>.</param>
/// <param name="capacity">Gets the number of entities, and says how many fit into the memory.</param>
internal sealed class Passivator(TimeProvider time, Func<TimeSpan> clock, Func<int, int> capacity)
{
    /// <summary>Each step also passivates as many entities as have started since the last one.</summary>
    public const int PerStep = 100;

    public static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    /// <summary>An entity that was used more lately keeps its memory, unless that is very short. The timer rests for as long.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1);

    /// <summary>With the number of each start, which orders equal times.</summary>
    private readonly ConcurrentDictionary<IPassivatable, long> _running = [];
    private readonly Lock _lock = new();
    private readonly Lock _reviewing = new();
    private readonly Queue<Candidate> _candidates = [];
    private ITimer? _timer;
    private int _count;
    private int _capacity = int.MaxValue;
    private long _starts;
    private long _startsSeen;
    private bool _isTimerSet;
    private bool _isResting;
    private TimeSpan _searchedAt;

    /// <summary>A quarter of the shortest idle time.</summary>
    private TimeSpan _searchInterval = TimeSpan.MaxValue;

    public int Count => Volatile.Read(ref _count);

    /// <summary>True when entities start more quickly than others give way.</summary>
    public bool IsBehind => Count > 1.25 * Volatile.Read(ref _capacity);

    public void Add(IPassivatable entity)
    {
        _running[entity] = Interlocked.Increment(ref _starts);
        Interlocked.Increment(ref _count);
        lock (_lock)
        {
            if (entity.IdleTime / 4 is { } interval && interval < _searchInterval)
                _searchInterval = interval;
            if (!_isTimerSet || _isResting)
                SetTimer(Step);
        }
    }

    public void Remove(IPassivatable entity)
    {
        if (_running.TryRemove(entity, out _))
            Interlocked.Decrement(ref _count);
    }

    private void SetTimer(TimeSpan due)
    {
        _isTimerSet = true;
        _isResting = due > Step;
        if (_timer is null)
        {
            using (ExecutionContext.SuppressFlow())
                _timer = time.CreateTimer(_ => Review(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        _timer.Change(due, Timeout.InfiniteTimeSpan);
    }

    // Large entities can fill the heap within a second, so the timer does not rest while some start.
    private void Review()
    {
        lock (_reviewing)
        {
            var starts = Interlocked.Read(ref _starts) - _startsSeen;
            _startsSeen += starts;
            var excess = PassivateSome(allowed: PerStep + Math.Min(starts, 10 * PerStep));
            lock (_lock)
            {
                _isTimerSet = false;
                var isBusy = _candidates.Count > 0 || excess > 0 || Interlocked.Read(ref _starts) > _startsSeen - starts;
                if (isBusy || Count > 0)
                    SetTimer(isBusy ? Step : TimeSpan.FromTicks(Math.Min(Rest.Ticks, _searchInterval.Ticks)));
            }
        }
    }

    /// <summary>Returns how many entities still do not fit.</summary>
    private int PassivateSome(long allowed)
    {
        var now = clock();
        Volatile.Write(ref _capacity, capacity(Count));
        var excess = Count - _capacity;
        var leastIdle = IsBehind ? Step : Rest;
        var isSearchDue = now - _searchedAt >= _searchInterval || (excess > 0 && now - _searchedAt >= leastIdle);
        if (_candidates.Count == 0 && isSearchDue)
            Search(now, excess > 0 ? leastIdle : TimeSpan.MaxValue);

        while (allowed > 0 && _candidates.TryDequeue(out var next))
        {
            var isWanted = next.IsExpired || (excess > 0 && next.Entity.CanGiveWay);
            if (!isWanted || next.Entity.LastUse != next.LastUse || !_running.ContainsKey(next.Entity))
                continue;
            Remove(next.Entity);
            next.Entity.Passivate();
            allowed--;
            excess--;
        }

        return excess;
    }

    /// <param name="leastIdle">The time after which an entity may give way.</param>
    private void Search(TimeSpan now, TimeSpan leastIdle)
    {
        _searchedAt = now;
        List<Candidate> found = [];
        foreach (var (entity, start) in _running)
        {
            var lastUse = entity.LastUse;
            var isExpired = now - lastUse > entity.IdleTime;
            if (isExpired || now - lastUse >= leastIdle)
                found.Add(new Candidate(entity, lastUse, start, isExpired));
        }

        found.Sort((one, other) => (one.LastUse, one.Start).CompareTo((other.LastUse, other.Start)));
        found.ForEach(_candidates.Enqueue);
    }

    private readonly record struct Candidate(IPassivatable Entity, TimeSpan LastUse, long Start, bool IsExpired);
}
