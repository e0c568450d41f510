using Actors.Membership;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Actors.Timing;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>One replica of a group, for every protocol: a log, the state that is applied from it, a promise, and the store that keeps them.</summary>
/// <remarks>
/// This file has recovery, storage, commit and apply, and the status. <c>Replica.Requests.cs</c> serves clients. <c>Replica.Sending.cs</c> and <c>Replica.Taking.cs</c> send and take
/// entries, and <c>Replica.Transfer.cs</c> sends and takes the state. <c>Replica.Operations.cs</c> serves operators.
/// <c>Replica.Closing.cs</c> and <c>Replica.Modes.cs</c> change the protocol. The derived classes decide which replica leads, which one follows another,
/// and when an entry is committed.
/// </remarks>
internal abstract partial class Replica : UntypedActor, IWithTimers, ICommitState, IFollowerProgress, IClientRouting, IMemberReports, IOrderingState, IProtocolStatus
{
    protected readonly ReplicationEnvironment _environment;
    protected readonly GroupSettings _settings;
    private readonly ReplicaContext _context;
    protected readonly ReplicaStore _store;
    protected readonly SnapshotTransfer _transfer;
    private readonly LogRetention _retention;
    protected readonly ClientResponder _clients;
    protected readonly GroupSpace _space;
    protected readonly RequestAdmission _admission;
    private readonly ReplicaInspection _inspection;
    protected readonly ReplicaMeter _meter;
    protected readonly WriteTraces _traces;
    private readonly DataGrowth _growth;
    protected readonly ReplicaRecords _records;
    protected readonly ReplicatedLog _log;
    protected readonly LogTime _logTime;
    protected readonly Applier _applier;
    private readonly LookAhead? _lookAhead;       // null unless the class runs once
    private readonly CallMonitor _calls;
    private readonly GroupClock _groupClock;
    private readonly BacklogScheduler _backlog;
    protected readonly Random _random;
    protected readonly OwnPauses _pauses;
    protected readonly Patience _patience;
    protected readonly ILoggingAdapter _logger = Context.GetLogger();

    protected Action<object> _table = null!;      // the message table of the present role
    protected ReplicaRole _role;
    protected long _commit;
    protected IReadOnlyList<Loss> _losses = [];   // those of the newest view entry
    protected readonly Probes _probes = new();
    protected bool _isStopping;                   // the node is about to stop, so this replica must not begin to lead

    protected Replica(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer)
    {
        _environment = environment;
        _settings = settings;
        _context = new ReplicaContext(environment, settings, Context, Timers, _logger);
        _logTime = new LogTime(environment.Clock);
        var machine = settings.StateMachine();
        _wanted = GroupTerms.Of(settings) with { MachineLevel = machine.HighestLevel };
        _calls = environment.Calls ?? new CallMonitor();
        _calls.Machine = MachineNames.TypeOf(machine).Name;
        _calls.Threw += OnMachineThrew;
        _calls.Warned += warning => environment.Exceptions?.Warn(settings.Id, _calls.Machine, warning);
        _calls.Misused += (call, misuse) => environment.Exceptions?.WriteMisuse(settings.Id, _calls.Machine, call, misuse);
        _store = new ReplicaStore(_context, writer, machine, _calls, this);
        _store.FlushBegins += BeginWork;
        _log = _store.Log;
        _records = _store.Records;
        _history = _store.History;
        _applier = _store.Applier;
        if (machine is IMayRunOnce { RunsOnce: true })
        {
            var guard = environment.RunningCalls is { } running ? new CallGuard(running, _applier, MachineNames.TypeOf(machine)) : null;
            _lookAhead = new LookAhead(_applier, _log, settings.StateMachine, guard) { StateReached = environment.StateReached };
        }

        _keepAlive = NewKeepAlive();
        _random = new Random(environment.Seed);
        _pauses = new OwnPauses(settings.HeartbeatInterval);
        _patience = new Patience(settings.Authority is ViewAuthority.Directory ? settings.KickAfter : settings.ElectionTimeout);
        _meter = new ReplicaMeter(settings.Id, environment.Node);
        _traces = new WriteTraces(settings.Id.Name, environment.Node);
        _transfer = new SnapshotTransfer(_context, _store, writer);
        _groupClock = new GroupClock(environment, settings, () => _applier.Level >= GroupLevel.Backlogs ? View : null, Send);
        _backlog = new BacklogScheduler(environment, settings, _applier, _groupClock, _meter, Context, Timers);
        _retention = new LogRetention(_context, _store, _transfer, this);
        _growth = new DataGrowth(machine);
        _clients = new ClientResponder(_context, _applier, _meter, _traces, this);
        _pending = _clients.Pending;
        _space = new GroupSpace(_context, _store, _growth, this);
        _admission = new RequestAdmission(_context, _store, _clients, _space, _groupClock, this);
        _inspection = new ReplicaInspection(_context, _store, _transfer, _retention, _space, this);
        _meter.DivergedAt = () => _inspection.Divergences.Present is [var first, ..] ? first.Index : 0;
        _store.Flushing += _ => _meter.Tokens(_applier.TokenUsage);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public long CommitIndex => _commit;

    protected TimeSpan Now => _environment.Clock.Elapsed;

    /// <summary>The member id; none until a view has taken this data folder in.</summary>
    protected MemberId Id => _records.Id;

    /// <summary>The highest epoch that this replica has seen.</summary>
    protected Epoch Epoch => _records.Promise.Epoch;

    /// <summary>How long another replica has been silent that was last heard at <paramref name="heardAt"/>. Time in which this process was not scheduled does not count, for up to two election time-outs.</summary>
    protected TimeSpan SilenceSince(TimeSpan heardAt) => _pauses.SilenceSince(heardAt, Now, LongestPauseSince(heardAt));

    protected bool IsJoining => _role is ReplicaRole.Joining;

    protected bool PromiseIsDurable => _store.PromiseIsDurable;

    protected override void PostStop()
    {
        _keepAlive?.End();
        _inspection.Stop();
        _pending.Budget?.ReleaseAll();
        _traces.End();
        _meter.End();
    }

    // A state transfer fails only through the store or through bad data, so the replica fails with it.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected sealed override void OnReceive(object message)
    {
        message = CountedRequests.Unwrap(message);
        if (_store.IsEnding)
            ChangingOver(message);
        else if ((message is Requests requests ? _clients.RepeatedReads.Filter(requests, Now) : message) is { } admitted)
            Dispatch(admitted);
        if (_closedAt is not null && !_store.IsEnding)
            PursueChange();
        _backlog.Run(IsLeader && !_store.IsEnding);
        ContinueStop();
        EndWork();
    }

    /// <summary>Checks the epoch of each message before the table of the present role sees it.</summary>
    protected virtual void Handle(object message)
    {
        if (message is ReplicaMessage between && !Admit(between))
            return;
        _table(message);
    }

    /// <summary>Compares the epoch of a message with this replica's own. False when the message must be dropped.</summary>
    protected abstract bool Admit(ReplicaMessage m);

    // ---- What every replica answers alike ----

    protected virtual void Common(object message)
    {
        switch (message)
        {
            case ReplicaStore.Saved m: OnSaved(m); break;
            case Busy m: OnBusy(m); break;
            case PartsHeld m: OnPartsHeld(m); break;
            case ReplicaStore.Flushed: OnFlushed(); break;
            case StoreFailed m: throw new StoreFailedException(m.Reason);
            case ReplicaStore.FlushTick: OnFlushTick(); break;
            case AckDue: _upstream.Unschedule(); break;     // this replica follows no other any more
            case Requests m: OnRequestsElsewhere(m); break;
            case StatusRequest m: _inspection.OnStatusRequest(m); break;
            case Subscribe m: _inspection.Watches.Local.Add(m); break;
            case AskRevision m: m.Complete(_applier.Revision); break;
            case Unsubscribe m: _inspection.Watches.Local.Remove(m.Writer); break;
            case AskChanges m: _inspection.Watches.OnPoll(m); break;
            case ReplicaWatches.PollsDue: _inspection.Watches.OnPollsDue(); break;
            case ReceiverSilent m: _transfer.Senders.OnReceiverSilent(m, Sender); break;
            case PrepareToStop: BeginStop(); break;
            case Freeze m: _inspection.OnFreeze(m); break;
            case HoldEnds m: Resume(_admission.EndBackupHold(m)); break;
            case ModeRequest m: OnModeRequest(m); break;
            case DirectoryReached m: OnDirectoryReached(m); break;
            case ClosedTick: OnClosedTick(); break;
            case ChangeDecided m: OnChangeDecided(m); break;
            case ModeChanged m: OnModeChanged(m.Change); break;
            case Checked m: _inspection.OnChecked(m); break;
            case GroupMemory m: _store.LimitBuffers(m); break;
            case SpaceChanged m: _retention.OnSpaceChanged(m); break;
            case LogRetention.Message m: _retention.Receive(m); break;
            case RootChanged: break;        // only a replica that waits for its group acts on it
            default: Unhandled(message); break;
        }
    }

    // ---- Recovery and storage ----

    protected void Recover()
    {
        var commit = _store.Load();
        _retention.Load();
        RecoverViews();
        _log.Recover(_applier.Position, _applier.Hash, _applier.Timestamp, NoteViews);
        if (_log.Last.Index > 0)
            _logTime.ContinueFrom(_log.LastTimestamp);
        _commit = _applier.Position.Index;
        _calls.AppliedIndex = _commit;
        InvariantViolation.Require(commit <= _log.Last.Index, $"entries up to {commit} were committed here, the log ends at {_log.Last}");
        CommitUpTo(commit);
        _inspection.OnRecovered();
        _retention.OnRecovered();
    }

    /// <summary>The stored state has <paramref name="view"/> as committed at <paramref name="index"/>.</summary>
    protected abstract void OnRecovered(View view, long index);

    /// <summary>The log has a view entry at <paramref name="index"/>. It was appended now or in an earlier run.</summary>
    protected abstract void OnViewEntry(long index, View view);

    protected ViewRecord CheckedView(LogEntry entry) => Noted(ViewRecord.Decode(entry.Payload));

    private ViewRecord Noted(ViewRecord view)
    {
        if (view.Losses.Count > 0)
            _losses = view.Losses;
        if (view.Rule != _settings.Commit)
            throw new InvariantViolation($"group '{_settings.Id}' was founded with commit = {view.Rule}, this node is configured with commit = {_settings.Commit}; use the founding value".ToLowerInvariant());
        return view;
    }

    /// <summary>Sends <paramref name="message"/> once all changes so far are durable. The message is dropped if the epoch has changed by then.</summary>
    protected void SendAfterSave(NodeId to, ReplicaMessage message)
    {
        _store.Save();
        if (_store.Saves.AreDurable)
            Send(to, message);
        else
            _store.Saves.Hold(Epoch, to, message);
    }

    private void OnSaved(ReplicaStore.Saved m)
    {
        if (!_store.TryComplete(m))
            return;
        _traces.Saved(_log.Durable);
        _inspection.CheckIfDurable();
        while (_store.Saves.TryTakeMessage(Epoch, out var to, out var message))
            Send(to, message);
        OnDurable();
    }

    /// <summary>More of the log or a promise has become durable.</summary>
    protected abstract void OnDurable();

    // ---- Commit and apply ----

    /// <summary>Entries up to <paramref name="index"/> are committed: applies them, and calls <paramref name="applied"/> for each.</summary>
    protected void CommitUpTo(long index, Action<LogEntry, Applied>? applied = null)
    {
        if (index <= _commit)
            return;
        InvariantViolation.Require(index <= _log.Last.Index, $"commit index {index} beyond the log's end {_log.Last}");
        _commit = index;
        OnCommitted(index);
        ApplyUpTo(index, applied);
    }

    /// <summary>Applies entries up to <paramref name="index"/>, which need not be committed in a lossy group.</summary>
    protected void ApplyUpTo(long index, Action<LogEntry, Applied>? applied)
    {
        BeginWork();
        while (_applier.Position.Index < index)
        {
            var entry = _log.Read(_applier.Position.Index + 1);
            var result = _applier.Apply(entry);
            _environment.StateReached?.Invoke(_applier, entry.Hash);
            applied?.Invoke(entry, result);
            if (entry.Kind is EntryKind.Operation)
                OnOperation(entry);
            else if (entry.Kind is EntryKind.Terms)
                _store.NoteLevel(_applier.Level);
        }

        _calls.AppliedIndex = _applier.Position.Index;
        _lookAhead?.OnApplied();
        _log.Release(Math.Min(index, HeldByFollowers));
        _inspection.OnApplied();
        _store.OnApplied();
    }

    // An operation acts on the present, so it is not repeated while the log is read at the start.
    private void OnOperation(LogEntry entry)
    {
        if (_table is null)
            return;
        _inspection.OnOperation(entry);
        if (_applier.Replacement.Index == entry.Index)
            _transfer.OnReplacementOrder(_applier.Replacement.Order, entry.Position);
    }

    // An entry throws on every replica alike, so one log is enough.
    private void OnMachineThrew(CallInfo call, Exception exception)
    {
        if (IsLeader || !call.AppliesEntry)
            _environment.Exceptions?.Write(_settings.Id, _calls.Machine, call, exception);
    }

    /// <summary>Entries up to <paramref name="index"/> are committed and about to be applied.</summary>
    protected virtual void OnCommitted(long index)
    {
    }

    private void OnFlushTick()
    {
        _retention.RetryOwedCut();
        _store.Flush();
    }

    private void OnFlushed()
    {
        _applier.Flushed();
        _retention.OnFlushed();
    }

    // ---- Status ----

    /// <summary>The view in force, as far as this replica knows; null before the first.</summary>
    public abstract View? View { get; }

    /// <summary>The replica that takes the clients' requests, as far as this replica knows; none when it knows of none.</summary>
    public abstract NodeId Leader { get; }

    /// <summary>What the protocol waits for before the group takes writes again, in one line; usually null.</summary>
    protected virtual string? ProtocolWait => null;

    public ReplicaRole Role => _role;

    public ProtocolDetails Details => new(
        ProtocolWait, IsClosed && IsOverdue, DiskConditions, Trailing, _losses, Execution, _wanted.MachineLevel,
        IsLeader ? _backlog.Status : null);

    // ---- Links ----

    protected void Send(NodeId to, ReplicationMessage message)
        => _environment.Peers.Replica(to, _settings.Id).Tell(WithLosses(Changed is not null && message.NamesItsMode ? message with { ModeSince = ModeSince } : message), ActorRefs.NoSender);

    /// <summary>Tells the nodes that belong to the group, and are not in its view, that there is a group to join. Such a node may have no replica yet.</summary>
    protected void Invite(View view)
    {
        foreach (var node in view.Nodes)
        {
            if (!view.Members.Concat(view.Learners).Any(id => id.Node == node))
                Send(node, new Awake(_settings.Id, Epoch, Id));
        }
    }

    /// <summary>Ends this replica, because its node does not belong to the group. From then on the node answers in its place.</summary>
    protected void StayOutside()
    {
        Play(ReplicaRole.Outside, _table);
        _store.EndRun(new WriteSet());
    }

    /// <summary>Adds <see cref="ReplicaMessage.Losses"/> to a message, if the protocol sends them.</summary>
    protected virtual ReplicationMessage WithLosses(ReplicationMessage message) => message;

    protected void SendToOthers(ReplicationMessage message)
    {
        var near = _environment.IsLarge ? _environment.Root!.HoldersOf(_settings.Id)?.Union(View?.Nodes ?? []) : null;
        foreach (var node in near ?? _environment.Nodes)
        {
            if (node != _environment.Node)
                Send(node, message);
        }
    }

    // Another run of this node had another seed, and time never goes back within one run, so no round number repeats.
    protected long NewRound() => ((long)_environment.Seed << 32) + Now.Ticks;

    /// <summary>Warns once when this replica has asked to be taken in since <paramref name="since"/> and no node has answered.</summary>
    protected void WarnWhenUnanswered(TimeSpan since)
    {
        if (!_probes.AreIgnored(since, Now, 10 * _settings.ElectionTimeout))
            return;
        _logger.Warning(
            "[{0}] no node has answered {1} for {2} s, so {1} cannot join the group: no other node runs, or the other nodes have a different address for {1} in actors.nodes, where another process may be running as {1}",
            _settings.Id, _environment.Node, (Now - since).TotalSeconds);
    }

    /// <summary>Takes the role <paramref name="role"/>, which handles messages by <paramref name="table"/>, and tells the supervisor.</summary>
    protected void Play(ReplicaRole role, Action<object> table)
    {
        if (_role != role && role is not ReplicaRole.Outside)
            _logger.Info("[{0}] {1} is {2} in epoch {3} at {4}", _settings.Id, _environment.Node, role.ToString().ToLowerInvariant(), Epoch, _log.Last);
        (_role, _table) = (role, table);
        _inspection.Divergences.KeepOnly([]);      // the followers may be others now
        _meter.Role(role, Epoch);
        ReportStanding();
        Context.Parent.Tell(new RoleChanged(_settings.Id, role));
    }

    /// <summary>See <see cref="Standing.IsHandedOver"/>.</summary>
    protected virtual bool IsHandedOver => false;

    protected void ReportStanding()
    {
        ReportToRoot();
        if (Standing.IsWatched)
            new Standing(_settings.Id.Name, _environment.Node, _role, Epoch, Leader, [.. View?.Members.Select(m => m.Node) ?? []])
            { IsHandedOver = IsHandedOver }.Report();
    }

    protected void ReportToRoot() => _environment.Root?.Note(
        new ReplicaNote(_settings, _role, Epoch, View?.Nodes ?? [], _log.Last, _losses is [.., var loss] ? loss.At.Epoch : Epoch.Zero));

    private void ChangingOver(object message)
    {
        switch (message)
        {
            case ReplicaStore.RunEnded m: m.Done?.Invoke(); Context.Stop(Self); break;
            case StoreFailed m: throw new StoreFailedException(m.Reason);
            case StatusRequest m: _inspection.OnStatusRequest(m); break;
            case ReplicationMessage or Subscribe or Unsubscribe or Operations.Freeze when _isLeavingMode: Context.Parent.Tell(new ForNextRun(_settings.Id, [message])); break;
            case Subscribe m: _inspection.Watches.Local.Add(m); break;      // the watch ends with this run
            case AskRevision m: m.Complete(_applier.Revision); break;
        }
    }
}
