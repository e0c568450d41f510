using Actors.TestKit;

namespace Actors.Simulator;

/// <summary>Takes the place of the thread pool, the timers and the clocks, for one seed. Time passes when nothing can run.</summary>
internal sealed class Machine
{
    private const int StepsOfEndlessLoop = 2_000_000;
    private const int ReadsOfBusyWait = 100_000;

    private static readonly DateTime Epoch = new(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc);
    private static readonly Dictionary<Type, ulong> TypeIds = [];

    private readonly SeededRandom _random;
    private readonly List<Work> _runnable = [];
    private readonly Dictionary<object, Work> _timers = new(ReferenceEqualityComparer.Instance);
    private readonly TimeSpan _origin;
    private PriorityQueue<Work, (TimeSpan Due, long Order)> _events = new();
    private long _order;
    private int _stepsAtInstant;
    private int _clockReads;
    private volatile bool _isOver;

    /// <param name="origin">The first reading of the clocks.</param>
    public Machine(int seed, TimeSpan origin)
    {
        _random = SeededRandom.For(seed, "schedule");
        _origin = origin;
        Entropy = new Entropy(seed);
        Fibers = new Fibers(this);
    }

    /// <summary>Null on a thread that has no turn in a run. The hooks do nothing there.</summary>
    [field: ThreadStatic]
    public static Machine? Current { get; set; }

    public Entropy Entropy { get; }

    public Fibers Fibers { get; }

    /// <summary>The owner of the running step.</summary>
    public WorkOwner Owner { get; private set; } = new("simulator");

    /// <summary>The time that was simulated, without <see cref="Skipped"/>.</summary>
    public TimeSpan Now { get; private set; }

    public TimeSpan Skipped { get; private set; }

    public long Steps { get; private set; }

    /// <summary>Of all steps, frames and answers.</summary>
    public ulong Hash { get; private set; } = Fnv.Offset;

    /// <summary>Null unless the run is traced.</summary>
    public StepRecorder? Recorder { get; init; }

    public string? Failure { get; private set; }

    public IEnumerable<(Work Work, TimeSpan Left)> Waiting =>
        _events.UnorderedItems.Where(each => !each.Element.IsDropped).Select(each => (each.Element, each.Priority.Due - Now));

    public DateTime ReadWallClock() => Epoch + _origin + ReadNow() + Skipped + Owner.Clock.Error;

    public TimeSpan ReadClock() => _origin + Owner.Clock.ReadingAt(ReadNow());

    /// <summary>Adds a value to the <see cref="Hash"/>.</summary>
    /// <param name="deed">What the running owner does with that value, such as "sends a frame".</param>
    public void Observe(string deed, ulong value)
    {
        Recorder?.Add(Now + Skipped, Owner, deed, value);
        AddToHash(value);
    }

    /// <summary>Ends the run after this step. The first call counts, and any thread may make it.</summary>
    public void End(string? failure)
    {
        if (!_isOver)
            Failure = failure;
        _isOver = true;
    }

    public Work Post(WorkOwner owner, object item, TimeSpan delay = default)
    {
        var work = new Work(owner, item, delay);
        Recorder?.Add(Now + Skipped, "queues", work);
        if (delay == TimeSpan.Zero)
            _runnable.Add(work);
        else
            _events.Enqueue(work, (Now + owner.Clock.TimeFor(delay), _order++));
        return work;
    }

    /// <summary>Looks at the held work of an owner again.</summary>
    public void Release(WorkOwner owner)
    {
        _runnable.AddRange(owner.Held);
        owner.Held.Clear();
    }

    public void SetTimer(object timer, TimeSpan due, TimeSpan period)
    {
        DeleteTimer(timer);
        var work = _timers[timer] = Post(Owner, timer, due);
        work.Period = period;
    }

    public void DeleteTimer(object timer)
    {
        if (_timers.Remove(timer, out var old))
            old.IsCancelled = true;
    }

    /// <summary>Advances the wall clock and the long timers. Heartbeats and their timeouts do not notice.</summary>
    public void Skip(TimeSpan time, TimeSpan shortestTimer)
    {
        Skipped += time;
        _events = new(
            from each in _events.UnorderedItems
            where !each.Element.IsDropped
            select (each.Element, each.Element.Delay < shortestTimer ? each.Priority : (each.Priority.Due - time, each.Priority.Order)));
    }

    /// <summary>Lets the seed choose the next step, and begins it. Null when the run is over.</summary>
    public Work? BeginStep()
    {
        while (!_isOver)
        {
            if (_runnable.Count == 0)
                AdvanceTime();
            var at = _random.Next(_runnable.Count);
            var work = _runnable[at];
            _runnable[at] = _runnable[^1];
            _runnable.RemoveAt(_runnable.Count - 1);
            if (work.IsDropped)
                continue;
            var isHeld = work.Owner.Pauses > 0 || (work.Owner.PoolBlocks > 0 && work.Item is not Fiber);
            if (!isHeld)
                return Begin(work);
            work.Owner.Held.Add(work);
        }

        return null;
    }

    private TimeSpan ReadNow()
    {
        if (++_clockReads > ReadsOfBusyWait)
            Now += TimeSpan.FromMicroseconds(10);
        return Now;
    }

    private void AddToHash(ulong value) => Hash = Fnv.Scramble(Hash ^ value);

    // QuietTime always has an event.
    private void AdvanceTime()
    {
        _stepsAtInstant = 0;
        if (_events.TryPeek(out _, out var first) && first.Due > Now)
            Now = first.Due;
        while (_events.TryPeek(out _, out var next) && next.Due <= Now)
            _runnable.Add(_events.Dequeue());
    }

    private Work Begin(Work work)
    {
        var type = work.Item.GetType();
        if (++_stepsAtInstant > StepsOfEndlessLoop)
            End($"{work.Owner.Name} repeats {type} without ever waiting, so no time can pass: add a delay to that loop");
        Owner = work.Owner;
        _clockReads = 0;
        Entropy.BeginStep(++Steps);
        if (!TypeIds.TryGetValue(type, out var id))
            TypeIds[type] = id = Fnv.Hash(type.Name);
        Recorder?.Add(Now + Skipped, "runs", work);
        AddToHash(id + Owner.Id + (ulong)Now.Ticks);
        if (work.Period is { Ticks: > 0 } period)
            SetTimer(work.Item, period, period);
        else if (work.Period is not null)
            _timers.Remove(work.Item);
        return work;
    }
}
