using System.Diagnostics.CodeAnalysis;
using Actors.Membership;
using Actors.Replication;
using Akka.Actor;

namespace Actors.TestKit;

/// <summary>A simulated cluster with real actors, in virtual time. Its network and disks fail on purpose. The same seed always gives the same run.</summary>
/// <remarks>
/// Everything runs on the thread that created the simulation. An actor needs no virtual time, except when it waits for its disk. Of the actors
/// that have messages, the seed chooses the next one, which handles one message. Time advances when no actor has a message.
/// </remarks>
public sealed class Simulation : IDisposable
{
    private readonly SimulationOptions _options;
    private readonly SortedDictionary<NodeId, SimNode> _byId = [];
    private readonly List<SimNode> _nodes = [];
    private readonly Properties _properties = new();
    private readonly TraceLogger _logger;
    private readonly List<Nemesis> _nemeses = [];
    private SimulationFailedException? _failure;
    private Action<Standing>? _standingWatchers;

    /// <summary>Creates an empty world: no nodes, time zero, a good network.</summary>
    public Simulation(long seed, SimulationOptions? options = null)
    {
        Seed = seed;
        _options = options ?? new SimulationOptions();
        System = ActorSystem.Create("sim", SimConfig.For(_options));
        World = ((SimScheduler)System.Scheduler).World;
        _logger = TraceLogger.Attach(System, World, _options.FailOn);
        World.Start(RandomFor("schedule"));
        World.Trace.Open(_options.TraceLines, _options.TraceFile);
        Network = new SimNetwork(this, _options.Codec);
        Hints = new MembershipHints(this);
        if (_options.Recording is null)
            return;
        _options.Recording.Begin();
        World.Trace.Recording = _options.Recording;
        WatchStandings(standing => _options.Recording.Add(World.LocalNow, standing));
    }

    /// <summary>The seed of this run.</summary>
    public long Seed { get; }

    /// <summary>The one actor system on which all nodes live.</summary>
    public ActorSystem System { get; }

    /// <summary>The network between the nodes.</summary>
    public SimNetwork Network { get; }

    /// <summary>The nodes in the order in which they were added.</summary>
    public IReadOnlyList<SimNode> Nodes => _nodes;

    /// <summary>True virtual time since the start.</summary>
    public TimeSpan Now => new(World.LocalNow);

    /// <summary>Messages handled so far.</summary>
    public long Steps => World.Trace.Steps;

    /// <summary>A hash over time, actor and message type of every step: equal for equal runs, in every process.</summary>
    public ulong TraceHash => World.Trace.Hash;

    /// <summary>The exceptions that actors have thrown. Their supervisors have handled them.</summary>
    public IReadOnlyList<ActorFailure> Failures => _logger.Failures;

    /// <summary>How often each <see cref="Sometimes(string, Func{bool})"/> has happened.</summary>
    public IReadOnlyDictionary<string, long> SometimesCounts => _properties.Counts;

    /// <summary>Faults of executed plans that took effect, by kind.</summary>
    public IReadOnlyDictionary<FaultKind, long> FaultCounts =>
        _nemeses.SelectMany(nemesis => nemesis.Counts).GroupBy(count => count.Key).ToDictionary(group => group.Key, group => group.Sum(count => count.Value));

    /// <summary>How good the hints of the membership service are.</summary>
    public HintFaults HintFaults { get => Hints.Faults; set => Hints.Faults = value; }

    /// <summary>True for a node whose disk the fault plan may not wipe or damage now.</summary>
    internal Func<NodeId, bool> SparesDisk { get; set; } = _ => false;

    internal SearchCounts Searches { get; private set; }

    internal World World { get; }

    /// <summary>Called with each <see cref="Moment"/>.</summary>
    internal Action<string, NodeId>? OnMoment { get; set; }

    internal MembershipHints Hints { get; }

    internal IActorRefProvider Provider => ((ExtendedActorSystem)System).Provider;

    internal IActorContext Guardian => SimNode.ContextOf(((ExtendedActorSystem)System).Guardian);

    /// <summary>A random source of this seed for one purpose, such as a workload; its draws do not change other sources.</summary>
    public SeededRandom RandomFor(string purpose) => SeededRandom.For(Seed, purpose);

    /// <summary>Adds a node and starts it; <paramref name="start"/> creates its actors, now and after each crash.</summary>
    /// <exception cref="ArgumentException">Another node has the name, or it is not valid.</exception>
    public SimNode AddNode(string name, Action<SimNodeContext> start)
    {
        World.CheckThread();
        var id = new NodeId(name);
        if (_byId.ContainsKey(id))
            throw new ArgumentException($"a node {name} already exists");
        var node = new SimNode(this, id, start);
        _byId.Add(id, node);
        _nodes.Add(node);
        node.Boot();
        Hints.Update();
        return node;
    }

    /// <summary>The node of that name.</summary>
    /// <exception cref="KeyNotFoundException">There is none.</exception>
    public SimNode Node(NodeId id) => Find(id) ?? throw new KeyNotFoundException($"there is no node {id}");

    /// <summary>Adds a property that is checked after every step, so the check should be cheap. It returns null when the property holds, otherwise what is wrong.</summary>
    public void Always(string name, Func<string?> check) => _properties.Always(name, check);

    /// <summary>Adds a property that is checked after every step, so the check should be cheap.</summary>
    public void Always(string name, Func<bool> holds) => _properties.Always(name, () => holds() ? null : "it is false");

    /// <summary>Adds a condition that should become true in some runs, and counts how often it does. If it never does in many seeds, they do not test that case. See <see cref="Coverage"/>.</summary>
    public void Sometimes(string name, Func<bool> happens) => _properties.Sometimes(name, happens);

    /// <summary>Declares an event that <see cref="Reached"/> counts, so that a report can show that it never happened.</summary>
    public void Sometimes(string name) => _properties.Declare(name);

    /// <summary>Counts an event that should happen in some runs. Call it where the event happens.</summary>
    public void Reached(string name) => _properties.Reached(name);

    /// <summary>Runs <paramref name="action"/> once, <paramref name="delay"/> from now; outside any actor.</summary>
    public void After(TimeSpan delay, Action action) => World.After(delay.Ticks, new ActionEvent(action));

    /// <summary>Writes a line into the trace.</summary>
    public void Note(string what) => World.Trace.Note(World.LocalNow, "*", "", what);

    /// <summary>Gives <paramref name="observer"/> a hint at once, even if it is wrong. A wrong hint is corrected after the usual delay.</summary>
    public void GiveHint(NodeId observer, MembershipHint hint) => Hints.Tell(Node(observer), hint);

    /// <summary>Sets the rates of <paramref name="plan"/>, and carries out its events while the simulation runs. Their times count from now.</summary>
    /// <param name="plan">The faults.</param>
    /// <param name="leader">Returns the present primary, for faults that hit it. <c>default</c> when there is none.</param>
    /// <param name="operate">Carries out <see cref="FaultKind.HandOver"/> and the kinds after it on the given targets. Returns how to end the fault, or null. Without it, such faults do nothing.</param>
    public void Execute(FaultPlan plan, Func<NodeId>? leader = null, Func<FaultKind, IReadOnlyList<NodeId>, Action?>? operate = null)
    {
        ArgumentNullException.ThrowIfNull(plan);
        var nemesis = new Nemesis(this, leader ?? (() => default), operate);
        _nemeses.Add(nemesis);
        nemesis.Begin(plan);
    }

    /// <summary>Reports an event on <paramref name="node"/> that faults may wait for. See <see cref="FaultEvent.Upon"/> and <see cref="FaultEvent.Until"/>.</summary>
    /// <param name="name">The name of the event in plans, such as "vote".</param>
    /// <param name="node">The node.</param>
    public void Moment(string name, NodeId node)
    {
        foreach (var nemesis in _nemeses)
            nemesis.OnMoment(name, node);
        OnMoment?.Invoke(name, node);
    }

    /// <summary>
    /// Ends all faults, including those of executed plans. The network, disks and clocks work well again, paused nodes continue,
    /// crashed nodes start, and nodes with a failed store restart.
    /// </summary>
    public void Heal()
    {
        Note("heal");
        foreach (var nemesis in _nemeses)
            nemesis.Stop();
        Network.Heal();
        HintFaults = new HintFaults();
        foreach (var node in _nodes)
            node.Heal();
    }

    /// <summary>Runs one step: one actor handles one message. False when no actor will ever have a message.</summary>
    /// <exception cref="SimulationFailedException">A property does not hold.</exception>
    public bool Step() => Run(long.MaxValue, static () => false, steps: 1);

    /// <summary>Runs for <paramref name="duration"/> of virtual time.</summary>
    /// <exception cref="SimulationFailedException">A property does not hold.</exception>
    public void RunFor(TimeSpan duration)
    {
        var until = World.Now + duration.Ticks;
        Run(until, static () => false, steps: long.MaxValue);
        World.AdvanceTo(until);
    }

    /// <summary>Runs until <paramref name="condition"/> holds; it is checked after every step, so it should be cheap.</summary>
    /// <exception cref="SimulationFailedException">The condition did not hold within <paramref name="atMost"/> of virtual time, or a property does not hold.</exception>
    public void RunUntil(Func<bool> condition, TimeSpan atMost)
    {
        var until = World.Now + atMost.Ticks;
        if (condition() || Run(until, condition, steps: long.MaxValue))
            return;
        World.AdvanceTo(until);
        if (condition())
            return;     // it waits for a time, and no step came after that time
        throw Fail(new Violation("The Run Finishes", $"the condition of RunUntil did not hold within {atMost.TotalSeconds} s of virtual time"));
    }

    /// <summary>Fails the run because of <paramref name="property"/>. It is for checks that run once, such as that of a history.</summary>
    /// <exception cref="SimulationFailedException">Always.</exception>
    [DoesNotReturn]
    public void Fail(string property, string detail) => throw Fail(new Violation(property, detail));

    /// <summary>Ends the simulation. Later actions of its actors have no effect.</summary>
    public void Dispose()
    {
        Standing.Changed -= OnStanding;
        World.Close();
        World.Trace.Close();
    }

    /// <summary>Adds a line about a node to the recording, if there is one. It is not part of the trace.</summary>
    internal void Record(NodeId node, string what) => _options.Recording?.Note(World.LocalNow, node.Value, what);

    /// <summary>Calls <paramref name="watcher"/> in each step in which a replica takes a role.</summary>
    internal void WatchStandings(Action<Standing> watcher)
    {
        var isFirst = _standingWatchers is null;
        _standingWatchers += watcher;
        if (isFirst)
            Standing.Changed += OnStanding;
    }

    /// <summary>Fails if the history is not linearizable. Counts the search, so that a sweep can limit the undecided ones.</summary>
    internal void RequireLinearizable(LinearizabilityResult check, string? subject = null, bool mustDecide = false)
    {
        Searches = Searches.Plus(new SearchCounts(1, check.Verdict is LinearizabilityVerdict.Undecided ? 1 : 0));
        if (check.Verdict is LinearizabilityVerdict.NotLinearizable || (mustDecide && !check.IsLinearizable))
            Fail("Linearizability", subject is null ? check.Explanation : $"{subject}: {check.Explanation}");
    }

    internal SimNode? Find(NodeId id) => _byId.GetValueOrDefault(id);

    /// <summary>Runs until <paramref name="done"/> or <paramref name="steps"/> steps; false when nothing more can run before <paramref name="limit"/>.</summary>
    private bool Run(long limit, Func<bool> done, long steps)
    {
        World.CheckThread();
        if (_failure is not null)
            throw _failure;
        // With a test framework's context, continuations of async handlers would run on other threads.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            while (World.RunOne(limit) is not null)
            {
                if ((World.Violation ?? _properties.Check() ?? _options.Limit?.Violation) is { } violation)
                    throw Fail(violation);
                if (done() || --steps == 0)
                    return true;
            }

            return World.Violation is { } late ? throw Fail(late) : done();
        }
        catch (Exception error) when (error is not SimulationFailedException)
        {
            throw Fail(new Violation("nothing throws outside of actors", error.Message), error);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    // Other simulations may run in this process, each on its own thread.
    private void OnStanding(Standing standing)
    {
        if (World.IsOwnThread)
            _standingWatchers!(standing);
    }

    private SimulationFailedException Fail(Violation violation, Exception? inner = null)
    {
        _options.Recording?.Break(World.LocalNow, violation.Property, violation.Detail);
        var lines = World.Trace.Last();
        World.Trace.Close();
        return _failure = new SimulationFailedException(this, violation, lines, _options.TraceFile, inner);
    }
}
