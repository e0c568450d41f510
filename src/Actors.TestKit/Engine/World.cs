using System.Runtime.CompilerServices;
using Actors.Replication;
using Akka.Actor;
using Akka.Dispatch;

namespace Actors.TestKit;

/// <summary>A property that did not hold.</summary>
internal sealed record Violation(string Property, string Detail);

/// <summary>The state of a running simulation: virtual time, events, runnable actors, and the present step.</summary>
/// <remarks>The scheduler of the actor system owns it, and dispatchers and mailboxes find it there. So no static fields are needed.</remarks>
internal sealed class World
{
    /// <summary>More steps than this at one instant count as a livelock.</summary>
    private const int StepsPerInstant = 100_000;

    private readonly int _thread = Environment.CurrentManagedThreadId;
    private readonly EventQueue _events = new();
    private readonly RunQueue _runnable = new();
    private readonly Dictionary<IRunnable, SimActor> _actors = [];
    private readonly Dictionary<string, Life> _lives = [];
    private SeededRandom? _schedule;
    private SimActor? _running;
    private bool _received;
    private bool _diverting;
    private long? _toldAt;      // when a blocked step sent the messages that leave it now
    private volatile bool _closed;
    private int _created;
    private int _stepsAtInstant;
    private volatile Violation? _violation;

    public Trace Trace { get; } = new();

    /// <summary>Called with each message before an actor handles it.</summary>
    public Action<SimActor, object>? Observer { get; set; }

    /// <summary>Called with each message between two actors on the same node, before the receiver handles it.</summary>
    public Action<Life, object>? OnTold { get; set; }

    /// <summary>Ends the run when replicas report a difference. With deterministic state machines, that is a false alarm.</summary>
    public bool FailsOnDivergence { get; set; }

    /// <summary>Called with each message for another node, in the step that sends it.</summary>
    public Action<object>? OnSent { get; set; }

    /// <summary>The actor of the present step. Null between steps.</summary>
    public SimActor? Running => _running;

    public bool HasStepItsMessage => _running is not null && _received;

    /// <summary>The largest number of messages that have waited for one actor.</summary>
    public int LongestMailbox { get; set; }

    /// <summary>True virtual time, in ticks since the start.</summary>
    public long Now { get; private set; }

    /// <summary>How long the present step has been blocked in calls, in ticks.</summary>
    public long StepDelay { get; private set; }

    /// <summary>The instant that the present step has reached.</summary>
    public long LocalNow => Now + StepDelay;

    /// <summary>The instant at which the present message was sent. It is earlier than now when the actor was blocked and its node has stood still since.</summary>
    public long ToldAt => _toldAt ?? LocalNow;

    /// <summary>The run of the node for which code runs now: that of the actor, of the event, or of the node that starts. Null for code of the world itself.</summary>
    public Life? RunningLife => Acting ?? _running?.Life;

    /// <summary>The run of the node for which code outside its actors runs now.</summary>
    public Life? Acting { get; set; }

    /// <summary>The first violation, or null.</summary>
    public Violation? Violation => _violation;

    /// <summary>True on the thread that created the simulation.</summary>
    public bool IsOwnThread => Environment.CurrentManagedThreadId == _thread;

    /// <summary>True when messages of the caller may take effect at once. This is the usual case.</summary>
    public bool IsOrdinary => (!_diverting || Acting is not null) && IsOwnThread && !_closed;

    /// <summary>Runs Akka's start-up to its end, in order; from then on the choice among runnable actors is made by <paramref name="schedule"/>.</summary>
    public void Start(SeededRandom schedule)
    {
        while (RunOne(limit: 0) is not null)
        {
        }

        Trace.Reset();
        _schedule = schedule;
    }

    /// <summary>Ends the simulation. Later messages and events have no effect.</summary>
    public void Close() => _closed = true;

    /// <summary>Throws when the caller is on another thread than the one that created the simulation.</summary>
    public void CheckThread()
    {
        ObjectDisposedException.ThrowIf(_closed, typeof(Simulation));
        if (!IsOwnThread)
            throw new InvalidOperationException("only the thread that created a simulation may run it");
    }

    /// <summary>Runs one message of one actor, after advancing the time to <paramref name="limit"/> at most; null when there is nothing to run until then.</summary>
    public SimActor? RunOne(long limit)
    {
        while (_runnable.Count == 0)
        {
            if (_events.NextDue is var due && (due > limit || due == EventQueue.Never))
                return null;
            Advance();
        }

        var actor = _runnable.Take(_schedule);
        _running = actor;
        _received = false;
        actor.Mailbox.Run();
        _running = null;
        if (!_received)
            Trace.SystemStep(Now, actor);
        StepDelay = 0;
        _diverting = false;
        _runnable.Settle();
        if (++_stepsAtInstant >= StepsPerInstant)
            Fail("no livelock", $"{StepsPerInstant} steps without the time advancing, the last by {actor.Name}");
        return actor;
    }

    /// <summary>Moves the time to <paramref name="instant"/>, up to which nothing may be due.</summary>
    public void AdvanceTo(long instant)
    {
        if (instant > Now)
        {
            Now = instant;
            _stepsAtInstant = 0;
        }
    }

    private void Advance()
    {
        AdvanceTo(_events.NextDue);
        while (_events.NextDue <= Now)
            Fire(_events.Take());
        _runnable.Settle();
    }

    private void Fire(SimEvent item)
    {
        if (item.Owner is { } life)
        {
            if (life.IsDead)
                return;
            if (life.IsPaused)
            {
                life.LateTimers.Add(item);
                return;
            }

            if (item.GoesByClock && life.Stopped > item.StoppedBefore)  // the clock stood still in between, so the timer is due that much later
            {
                item.Due += life.Stopped - item.StoppedBefore;
                item.StoppedBefore = life.Stopped;
                if (item.Due > Now)
                {
                    _events.Add(item);
                    return;
                }
            }
        }

        Acting = item.Owner;
        item.Fire();
        Acting = null;
    }

    /// <summary>Adds an event that is due after <paramref name="delay"/> ticks of true time.</summary>
    public void After(long delay, SimEvent item)
    {
        if (!IsOwnThread)
        {
            ReportLeak("a timer");
            return;
        }

        item.Due = LocalNow + delay;
        item.StoppedBefore = item.Owner?.Stopped ?? 0;
        _events.Add(item);
    }

    /// <summary>Fires an event that was held back, or adds it again when it is not due yet.</summary>
    public void Release(SimEvent item)
    {
        Fire(item);
        _runnable.Settle();
    }

    // ---- actors

    public void Register(string root, Life life) => _lives.Add(root, life);

    public void Attach(ActorCell cell)
    {
        if (!IsOwnThread)
        {
            ReportLeak($"the start of {SimNode.AddressOf(cell.Self) ?? cell.Self.Path.ToStringWithoutAddress()}");
            return;
        }

        var elements = cell.Self.Path.Elements;
        var life = elements.Count > 1 && elements[0] == "user" ? _lives.GetValueOrDefault(elements[1]) : null;
        var name = life is null
            ? cell.Self.Path.ToStringWithoutAddress()
            : elements.Count == 2 ? life.Node.Id.Value : $"{life.Node.Id}/{string.Join('/', elements.Skip(2))}";
        var actor = new SimActor(cell.Mailbox!, name, life is null ? 0 : Fnv.Hash(name), _created++, life) { Ref = cell.Self };
        _actors.Add(actor.Mailbox, actor);
        if (life is not null)
            life.Actors[name] = actor;
        if (StepDelay > 0)
            Block(actor);
    }

    public void Detach(ActorCell cell)
    {
        if (cell.Mailbox is not { } mailbox || !_actors.Remove(mailbox, out var actor))
            return;
        actor.Stopped = true;
        if (actor.Life is { } life && life.Actors.GetValueOrDefault(actor.Name) == actor)
            life.Actors.Remove(actor.Name);
    }

    /// <summary>Adds a mailbox that has messages, or a task for a dispatcher.</summary>
    public void Schedule(IRunnable work)
    {
        if (_closed)
            return;
        if (!IsOwnThread)
        {
            ReportLeak(work is Mailbox ? "a mailbox" : "a task");
            return;
        }

        if (work is not Mailbox)
        {
            After(0, new ActionEvent(work.Run) { Owner = RunningLife });
            return;
        }

        if (!_actors.TryGetValue(work, out var actor))
            return;     // the actor's node has crashed since
        if (actor.Life is { IsPaused: true } || actor.BusyUntil > Now)
            actor.Waiting = true;
        else if (actor.Life is not { IsDead: true })
            _runnable.Add(actor);
    }

    public void Told(object message)
    {
        if (OnTold is { } observer && RunningLife is { } life)
            observer(life, message);
    }

    public void Received(object message, IActorRef sender)
    {
        if (_running is null)
            return;
        _received = true;
        Trace.Received(Now, _running, message, sender);
        Observer?.Invoke(_running, message);
    }

    /// <summary>Sends a message that cannot take effect at once. From a blocked step, it leaves when the step ends. From a crashed node, it is lost.</summary>
    public void Divert(IActorRef receiver, object message, Action send)
    {
        if (_closed)
            return;
        if (!IsOwnThread)
            ReportLeak($"{message.GetType().Name} for {SimNode.AddressOf(receiver) ?? receiver.Path.ToStringWithoutAddress()}");
        else if (_running is { Life.IsDead: false } or { Life: null })
            SendLater(send, LocalNow, _running.Life);
    }

    private void SendLater(Action send, long toldAt, Life? life)
    {
        After(0, new ActionEvent(Send) { Owner = life });

        void Send()
        {
            _toldAt = toldAt;
            send();
            _toldAt = null;
        }
    }

    /// <summary>Fails the run, unless another violation came first.</summary>
    public void Fail(string property, string detail) => Interlocked.CompareExchange(ref _violation, new Violation(property, detail), null);

    /// <summary>Ends the run with <paramref name="property"/> unless it <paramref name="holds"/>.</summary>
    public void Require(bool holds, string property, [InterpolatedStringHandlerArgument(nameof(holds))] ref TextIfBroken detail)
    {
        if (!holds)
            Fail(property, detail.ToStringAndClear());
    }

    private void ReportLeak(string what)
    {
        if (!_closed)
            Fail("no determinism leak", $"{what} came from thread {Environment.CurrentManagedThreadId}; simulated actors must not use other threads (Task.Run, Ask, PipeTo of a running task, real timers)");
    }

    /// <summary>Blocks the present step for <paramref name="ticks"/>. The actor does nothing else in that time, and its later messages leave afterwards.</summary>
    public void Block(long ticks)
    {
        if (_running is null || ticks <= 0)
            return;
        StepDelay += ticks;
        _diverting = true;
        Block(_running);
    }

    private void Block(SimActor actor)
    {
        actor.BusyUntil = LocalNow;
        After(0, new ActionEvent(() => Unblock(actor)));
    }

    private void Unblock(SimActor actor)
    {
        if (!actor.Waiting || actor.BusyUntil > Now || actor.Life is { IsPaused: true } or { IsDead: true })
            return;
        actor.Waiting = false;
        _runnable.Add(actor);
    }

    // ---- runs of a node

    /// <summary>Stops the actors of <paramref name="life"/> from running.</summary>
    public void Suspend(Life life)
    {
        foreach (var actor in _runnable.Remove(life))
            actor.Waiting = true;
    }

    /// <summary>Lets them run again.</summary>
    public void Resume(Life life)
    {
        foreach (var actor in life.Actors.Values)
            Unblock(actor);
        _runnable.Settle();
    }

    /// <summary>Ends a run of a node. Its actors process no more messages, and messages of the present step are lost.</summary>
    public void End(Life life)
    {
        _runnable.Remove(life);
        foreach (var actor in life.Actors.Values)
        {
            actor.Stopped = true;
            _actors.Remove(actor.Mailbox);
        }

        if (_running?.Life == life)
            _diverting = true;
    }
}
