using Actors.EntityRuntime;
using Akka.Actor;
using Akka.Event;

namespace Actors.Transactions;

/// <summary>Lets an entity look at its hold and its waiting asks.</summary>
internal sealed class HoldTick : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    public static readonly HoldTick Instance = new();
}

/// <summary>Decides which run has one entity, and ends each hold. The README has the rules. Only the actor calls its methods.</summary>
internal sealed class EntityTransactions
{
    /// <summary>A held entity asks its root after so many silent ticks, and gives up after so many.</summary>
    private const int TicksUntilProbe = 2, TicksUntilGivingUp = 5;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongHold = TimeSpan.FromSeconds(5);

    private readonly StoredEntity _entity;
    private readonly WaitingAsks _waiting;
    private readonly RecentRuns _ended = new();
    private readonly List<TransactionSignal> _releases = [];
    private volatile TransactionScope? _scope;
    private RunInfo? _watched;
    private CallOrigin? _blocker;
    private int _silentTicks;
    private bool _hasAskedToYield;
    private bool _hasWarned;
    private bool _isTickDue;
    private bool _isTurnOfOthers;

    public EntityTransactions(StoredEntity entity, EntityAdmission admission)
    {
        _entity = entity;
        _waiting = new WaitingAsks(admission);
        Drafts = new EntityDrafts(entity);
    }

    public EntityDrafts Drafts { get; }

    public EntityHold Hold => field ?? LazyInitializer.EnsureInitialized(ref field, () => new EntityHold(_entity, Drafts));

    public TransactionRoot Root =>
        field ?? LazyInitializer.EnsureInitialized(ref field, () => new TransactionRoot(_entity, Drafts, TryBeginAsRoot));

    public bool IsHeld => Hold.Run is not null;

    public bool HasWaitingAsks => !_waiting.IsEmpty;

    /// <summary>The scope for the handler of an ask. The entity's task calls it.</summary>
    public TransactionScope BeginTurn(TransactionAsk ask) => _scope = new TransactionScope(
        ask.Run, ask.KeptTurns, parts => Drafts.Signal(parts, new TransactionSignal(SignalKind.GiveUp, ask.Run.Id)));

    public void Add(EntityRequest ask, IActorRef sender, bool isBusy)
    {
        _waiting.Add(ask, sender);
        if (_ended.Has(ask.Transaction!.Run.Id))
            RefuseAsksOf(ask.Transaction.Run.Id);
        if (!isBusy)
            return;
        MakeWay();
        PlanTick();
    }

    public void OnSignal(TransactionSignal signal, IActorRef sender)
    {
        switch (signal.Kind)
        {
            case SignalKind.Yield or SignalKind.Probe:
                sender.Tell(Root.AnswerTo(signal), ActorRefs.NoSender);
                break;
            case SignalKind.Alive when signal.Run == _watched?.Id:
                _silentTicks = 0;
                break;
            case SignalKind.Stored or SignalKind.Aborted or SignalKind.GiveUp:
                _releases.Add(signal);
                if (_scope is { } scope && scope.Run.Id == signal.Run)
                    scope.Yield();
                break;
            case SignalKind.WhoHolds:
                sender.Tell(EntityAnswer.Of(AnswerKind.Replied, DescribeHolder()), ActorRefs.NoSender);
                break;
        }
    }

    /// <param name="isStopping">True when the entity should move or passivate.</param>
    public void OnTick(bool isBusy, bool isStopping)
    {
        _isTickDue = false;
        BreakCycleWithPlainHandler(isBusy);
        if (Hold.Run is { } run && run == _watched)
            Watch(run, isStopping);
        PlanTick();
    }

    /// <summary>Call it whenever no task uses the entity. Returns the ask that must run next, if any.</summary>
    /// <param name="mayRun">False while no request may run.</param>
    /// <param name="doOthersWait">True when the entity has other work. It takes turns with the transactions.</param>
    public Envelope? Continue(bool mayRun, bool doOthersWait)
    {
        _scope = null;
        Root.End();
        _releases.ForEach(Release);
        _releases.Clear();
        if (Hold.Run != _watched)
        {
            _watched = Hold.Run;
            _silentTicks = 0;
            _hasAskedToYield = false;
            _hasWarned = false;
        }

        var letsOthersRun = !IsHeld && _isTurnOfOthers && doOthersWait;
        var next = mayRun && !letsOthersRun ? _waiting.Take(Hold.Run) : null;
        _isTurnOfOthers = IsHeld || next is not null;
        MakeWay();
        PlanTick();
        return next;
    }

    /// <summary>The waiting asks go to the next instance.</summary>
    public void RefuseAll() => _waiting.Refuse(_ => true, EntityAnswer.Of(AnswerKind.Retry, "it stops"));

    public void OnStop(bool isBusy)
    {
        RefuseAll();
        _scope?.Yield();
        Drafts.OnStop(mayHaveDraft: isBusy || IsHeld || _entity.IsUnsettled);
    }

    // An older ask that comes later finds the scope.
    private bool TryBeginAsRoot(TransactionScope scope)
    {
        Interlocked.Exchange(ref _scope, scope);
        return !_waiting.HasOlderThan(scope.Run);
    }

    private void Release(TransactionSignal signal)
    {
        if (Hold.Run?.Id == signal.Run)
            Hold.Release(signal);
        if (signal.Refusal is { } refusal)
            Drafts.OnRefused(refusal, signal.Version);
        _ended.Add(signal.Run);
        RefuseAsksOf(signal.Run);
    }

    private void RefuseAsksOf(long run)
    {
        if (HasWaitingAsks)
            _waiting.Refuse(other => other.Id == run, EntityHold.AnswerTo(Conflict.Yielded));
    }

    // Only a younger run waits for an older one for long, so no cycle of waits lasts.
    private void MakeWay()
    {
        Interlocked.MemoryBarrier();
        if (_scope is { } scope && _waiting.HasOlderThan(scope.Run))
            scope.Yield();
        if (_watched is not { } holder || _hasAskedToYield || !_waiting.HasOlderThan(holder))
            return;
        _hasAskedToYield = true;
        Tell(holder, SignalKind.Yield);
    }

    // A handler without the mark cannot yield, and may wait for an entity that one of these runs holds.
    private void BreakCycleWithPlainHandler(bool isBusy)
    {
        var blocker = isBusy && _entity.Origin is { HasAsked: true, Transaction: null } origin ? origin : null;
        if (blocker is not null && blocker == _blocker)
            _waiting.Refuse(_ => true, EntityHold.AnswerTo(Conflict.Yielded));
        _blocker = blocker;
    }

    private void Watch(RunInfo run, bool isStopping)
    {
        _silentTicks++;
        if (_silentTicks >= TicksUntilGivingUp || (isStopping && _silentTicks >= TicksUntilProbe))
            _releases.Add(new TransactionSignal(SignalKind.GiveUp, run.Id));
        else if (_silentTicks >= TicksUntilProbe)
            Tell(run, _waiting.HasOlderThan(run) ? SignalKind.Yield : SignalKind.Probe);
        if (_hasWarned || Hold.Duration < LongHold)
            return;
        _hasWarned = true;
        _entity.Host.Log.Warning(
            "{0} is held by {1}: ask busy entities last, and leave slow work to an effect", _entity.Name, DescribeHolder());
    }

    private string DescribeHolder()
    {
        if (Hold.Run is { } run)
            return FormattableString.Invariant($"a transaction of {run.Name}, for {Hold.Duration.TotalSeconds:f1} s");
        return _scope is { } scope ? $"a transaction of {scope.Run.Name}, whose handler runs" : "";
    }

    private void Tell(RunInfo run, SignalKind kind) =>
        run.Root.Tell(new TransactionSignal(kind, run.Id), _entity.Host.System, _entity.Self);

    private void PlanTick()
    {
        if (_isTickDue || (!IsHeld && _waiting.IsEmpty))
            return;
        _isTickDue = true;
        _entity.Host.System.Scheduler.ScheduleTellOnce(TickInterval, _entity.Self, HoldTick.Instance, ActorRefs.NoSender);
    }
}

/// <summary>The ids of the last few runs.</summary>
internal sealed class RecentRuns
{
    private readonly long[] _ids = new long[16];
    private int _next;

    public void Add(long run) => _ids[_next++ & (_ids.Length - 1)] = run;

    public bool Has(long run) => _ids.Contains(run);
}
