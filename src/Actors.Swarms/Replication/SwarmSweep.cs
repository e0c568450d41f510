namespace Actors.Swarms;

/// <summary>Runs a range of seeds of one protocol on several threads. Each simulation runs on one thread. The result does not depend on the number of threads.</summary>
internal sealed class SwarmSweep
{
    /// <summary>Only a sweep with at least this number of seeds is expected to see every event that a good sweep must see.</summary>
    public const int SeedsToSeeEverything = 300;

    /// <summary>The property that a run breaks when it takes longer than <see cref="TimeLimit"/>.</summary>
    public const string RunEnds = RunLimit.RunEnds;

    private readonly Lock _lock = new();
    private readonly List<SwarmRun> _violations = [];
    private readonly SortedDictionary<FaultKind, long> _faults = [];
    private readonly SortedDictionary<string, long> _sometimes = new(StringComparer.Ordinal);
    private long _next;
    private long _done;

    /// <summary>A sweep of the seeds <paramref name="from"/> to <paramref name="to"/>, both included.</summary>
    public SwarmSweep(long from, long to)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(to, from);
        (From, To, _next) = (from, to, from - 1);
    }

    /// <summary>The protocol to run. Primary-backup by default.</summary>
    public Swarm Swarm { get; init; } = Swarm.PrimaryBackup;

    /// <summary>The first seed.</summary>
    public long From { get; }

    /// <summary>The last seed.</summary>
    public long To { get; }

    /// <summary>The number of seeds.</summary>
    public long Seeds => To - From + 1;

    /// <summary>The number of seeds that run at the same time. By default one for each core.</summary>
    public int Threads { get; init; } = Environment.ProcessorCount;

    /// <summary>The values that are the same in every run.</summary>
    public SwarmOptions Options { get; init; } = new();

    /// <summary>Trace settings of every run.</summary>
    public SimulationOptions Simulation { get; init; } = new();

    /// <summary>True to start no further seeds after the first one that fails. Default false.</summary>
    public bool StopsAtFirst { get; init; }

    /// <summary>
    /// The real time after which a run fails. Default 1 minute: most runs take less than a second, and few more than ten.
    /// </summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The number of seeds that are complete.</summary>
    public long Done => Interlocked.Read(ref _done);

    /// <summary>The simulated time of all runs together.</summary>
    public TimeSpan VirtualTime { get; private set; }

    /// <summary>The number of handled messages.</summary>
    public long Steps { get; private set; }

    /// <summary>The number of client operations that were checked.</summary>
    public long Operations { get; private set; }

    /// <summary>The searches for linearizability of all runs. Check them: with many unknown outcomes, a search can end undecided.</summary>
    public SearchCounts Searches { get; private set; }

    /// <summary>The smallest number of operations in one run, without failed runs.</summary>
    public long FewestOperations { get; private set; } = long.MaxValue;

    /// <summary>The smallest number of fault events in one run, without failed runs.</summary>
    public long FewestFaults { get; private set; } = long.MaxValue;

    /// <summary>Fault events that took effect, by kind.</summary>
    public IReadOnlyDictionary<FaultKind, long> Faults => _faults;

    /// <summary>For each event that a good sweep must see: the number of seeds in which it happened.</summary>
    public IReadOnlyDictionary<string, long> Sometimes => _sometimes;

    /// <summary>The events that a sweep of this size should have seen, but did not. Their cases are not tested.</summary>
    public IReadOnlyList<string> NeverSeen
        => Done < SeedsToSeeEverything * Swarm.FullRunEvery ? [] : [.. _sometimes.Where(s => s.Value == 0).Select(s => s.Key)];

    /// <summary>The same for the same seeds, in any order.</summary>
    public ulong TraceHash { get; private set; }

    /// <summary>The failed runs, sorted by seed.</summary>
    public IReadOnlyList<SwarmRun> Violations
    {
        get
        {
            lock (_lock)
                return [.. _violations.OrderBy(v => v.Seed)];
        }
    }

    /// <summary>Runs all seeds.</summary>
    public Task RunAsync() => Task.WhenAll(Enumerable.Range(0, Threads).Select(_ => Task.Factory.StartNew(
        Work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

    /// <summary>
    /// A smaller fault plan with which the seed of <paramref name="violation"/> also fails. A run that did not end keeps its plan.
    /// </summary>
    public FaultPlan Smaller(SwarmRun violation)
    {
        ArgumentNullException.ThrowIfNull(violation);
        return violation.Failure?.Property is RunEnds
            ? violation.Plan
            : violation.Plan.Shrink(plan => RunOne(violation.Seed, plan, new SimulationOptions()).Failure is { Property: not RunEnds });
    }

    /// <summary>Runs one seed within <see cref="TimeLimit"/>. The result is not added to those of the sweep.</summary>
    /// <param name="seed">The seed.</param>
    /// <param name="plan">Replaces the faults that the seed chooses. Null for none.</param>
    /// <param name="simulation">Trace settings.</param>
    public SwarmRun RunOne(long seed, FaultPlan? plan, SimulationOptions simulation)
    {
        ArgumentNullException.ThrowIfNull(simulation);
        var limit = new RunLimit(TimeLimit);
        return limit.Run(() => Swarm.Run(seed, Options, plan, simulation with { Limit = limit })) ?? new SwarmRun(
            seed, 0, TimeSpan.Zero, 0, new Dictionary<FaultKind, long>(), new Dictionary<string, long>(), 0,
            new SimulationFailedException(seed, limit.Violation!), plan ?? new FaultPlan());
    }

    private void Work()
    {
        for (var seed = Interlocked.Increment(ref _next); seed <= To; seed = Interlocked.Increment(ref _next))
        {
            var run = RunOne(seed, null, Simulation);
            lock (_lock)
                Add(run);
            Interlocked.Increment(ref _done);
            if (StopsAtFirst && run.Failure is not null)
                Interlocked.Exchange(ref _next, To);
        }
    }

    private void Add(SwarmRun run)
    {
        VirtualTime += run.VirtualTime;
        Steps += run.Steps;
        Operations += run.Operations;
        Searches = Searches.Plus(run.Searches);
        foreach (var (kind, count) in run.Faults)
            _faults[kind] = _faults.GetValueOrDefault(kind) + count;
        foreach (var (name, count) in run.Sometimes)
            _sometimes[name] = _sometimes.GetValueOrDefault(name) + (count > 0 ? 1 : 0);
        TraceHash ^= run.TraceHash * (2 * (ulong)run.Seed + 1);
        if (run.Failure is not null)
        {
            _violations.Add(run);
            return;
        }

        if (!run.EndedEarly)
            FewestOperations = Math.Min(FewestOperations, run.Operations);
        FewestFaults = Math.Min(FewestFaults, run.Faults.Values.Sum());
    }
}
