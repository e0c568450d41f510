using Actors.Membership;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Actors.Timing;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>The actor of one replica, with the log replication that all protocols share.</summary>
/// <remarks>
/// A write is ordered in <c>Replica.Requests.cs</c>, sent in <c>Replica.Sending.cs</c>, and acknowledged in <c>Replica.Following.cs</c>.
/// This file has the message table, and applies the write. A derived class decides who leads, and when an entry is committed.
/// The parts in the subfolders do all other work. They read the public members of this class through the interfaces.
/// <para>In Raft's words, an epoch is a term, a view is a configuration, and <see cref="Append"/> is AppendEntries.
/// The promise is the current term with the vote. <see cref="GroupTerms"/> are something else: the settings in the log.</para>
/// </remarks>
internal abstract partial class Replica
    : UntypedActor, IWithTimers, ICommitState, IFollowerProgress, IClientRouting, IMemberReports, IOrderingState, IProtocolStatus
{
    // The state of the protocol. The store keeps the first three on disk.
    protected readonly ReplicaRecords _records;     // the epoch, the vote and the member id
    protected readonly ReplicatedLog _log;
    protected readonly Applier _applier;            // the state machine, and the last applied entry
    protected long _commit;
    protected ReplicaRole _role;

    // The parts. Each one uses only those before it.
    private readonly ReplicaContext _context;
    protected readonly ReplicaStore _store;
    protected readonly SnapshotTransfer _transfer;
    private readonly LogRetention _retention;
    protected readonly ClientResponder _clients;
    protected readonly GroupSpace _space;
    protected readonly RequestAdmission _admission;
    private readonly ReplicaInspection _inspection;

    protected readonly ReplicationEnvironment _environment;
    protected readonly GroupSettings _settings;
    protected readonly ILoggingAdapter _logger = Context.GetLogger();
    protected readonly ReplicaMeter _meter;
    protected readonly WriteTraces _traces;
    protected readonly LogTime _logTime;
    protected readonly Freshness _freshness;
    private readonly CallMonitor _calls;
    protected readonly QueryRunner _queries;
    private readonly LookAhead? _lookAhead;         // null unless the class runs once
    private readonly BatchSizer _batchSizer;
    private readonly GroupClock _groupClock;
    private readonly BacklogScheduler _backlog;
    private bool _isRecovered;

    protected Replica(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer)
    {
        _environment = environment;
        _settings = settings;
        _logTime = new LogTime(environment.Clock);
        _freshness = new Freshness(environment.Run, settings.MaxClockDrift);
        _pauses = new OwnPauses(settings.HeartbeatInterval);
        _patience = new Patience(settings.Authority is ViewAuthority.Directory ? settings.KickAfter : settings.ElectionTimeout);

        var machine = settings.StateMachine();
        _wanted = GroupTerms.Of(settings) with { MachineLevel = machine.HighestLevel };
        _baseLevels = KnownLevels.BaseOf(machine, environment.LevelKnown);
        _calls = MonitorCalls(machine);

        _context = new ReplicaContext(environment, settings, Context, Timers, _logger);
        _store = new ReplicaStore(_context, writer, machine, _calls, this);
        _records = _store.Records;
        _log = _store.Log;
        _applier = _store.Applier;
        _history = _store.History;
        _growth = new DataGrowth(machine, _applier);
        _batchSizer = new BatchSizer(machine, _applier, environment.Clock);
        var guard = NewCallGuard(machine);
        _queries = new QueryRunner(_applier, environment.Clock, environment.CallTimeout, guard);
        _lookAhead = NewLookAhead(machine, guard);
        _keepAlive = NewKeepAlive(machine);
        _meter = new ReplicaMeter(settings.Id, environment.Node);
        _traces = new WriteTraces(settings.Id.Name, environment.Node);
        _groupClock = new GroupClock(environment, settings, () => _applier.Level >= GroupLevel.Backlogs ? View : null, Send);

        _transfer = new SnapshotTransfer(_context, _store, writer);
        _retention = new LogRetention(_context, _store, _transfer, this);
        _clients = new ClientResponder(_context, _applier, _queries, _meter, _traces, this);
        _pending = _clients.Pending;
        _space = new GroupSpace(_context, _store, _growth, this);
        _admission = new RequestAdmission(_context, _store, _clients, _space, _groupClock, this);
        _inspection = new ReplicaInspection(_context, _store, _transfer, _retention, _space, this);
        _backlog = new BacklogScheduler(environment, settings, _applier, _groupClock, _space, _meter, Context, Timers);

        _store.FlushBegins += BeginWork;
        _queries.Begins += KeepAliveDuringMessage;
        _store.Flushing += _ => _meter.Tokens(_applier.TokenUsage);
        _meter.DivergedAt = () => _inspection.Divergences.Present is [var first, ..] ? first.Index : 0;
        _meter.Leader = () => Leader;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public long CommitIndex => _commit;

    protected TimeSpan Now => _environment.Clock.Elapsed;

    /// <summary>The member id; none until a view has taken this data folder in.</summary>
    protected MemberId Id => _records.Id;

    /// <summary>The highest epoch that this replica has seen.</summary>
    protected Epoch Epoch => _records.Promise.Epoch;

    /// <summary>True when the epoch and the vote are on disk.</summary>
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

    // ---- Messages ----

    protected sealed override void OnReceive(object message)
    {
        message = CountedRequests.Unwrap(message);
        if (_store.IsEnding)
            DispatchWhileEnding(message);
        else if (message is not Requests requests)
            Dispatch(message);
        else if (_clients.RepeatedReads.Filter(requests, Now) is { } rest)
            Dispatch(rest);

        // Any message may let these make progress.
        PursueModeChange();
        _backlog.Run(IsLeader && !_store.IsEnding);
        ContinueStop();
        EndWork();
    }

    /// <summary>The messages that mean the same in each protocol and role. All others go to <see cref="DispatchByRole"/>.</summary>
    private void Dispatch(object message)
    {
        switch (message)
        {
            // A change of protocol holds these back.
            case Requests m when IsClosed: Hold(m); break;
            case AcceptLoss m when IsClosed: RefuseWhileClosed(m); break;
            case ReplicationMessage m when m.ModeSince != ModeSince && m.NamesItsMode: OnOtherMode(m); break;

            // A replacement of the state has no member ids and no epoch.
            case FetchState { From.IsNone: true } m: _transfer.Senders.OnFetch(m); break;
            case StateChunk { From.IsNone: true } m: _transfer.OnChunk(m); break;
            case StateReceived { Offer.From.IsNone: true } m: _transfer.OnReceived(m); break;

            // A part of a large entry comes back as a plain Append.
            case Append { Part: { } part } m: OnPart(m, part); break;

            // The fence drops the messages of earlier epochs. CheckEpoch names the few exceptions.
            case var _ when !PassFence(message): break;

            // The way of a write.
            case Requests or Pump or Append or AckDue or Appended: DispatchByRole(message); break;
            case ReplicaStore.Saved m: OnSaved(m); break;
            case PartsHeld m: OnPartsHeld(m); break;
            case Busy m: OnBusy(m); break;

            // The disk.
            case ReplicaStore.FlushTick: OnFlushTick(); break;
            case ReplicaStore.Flushed: OnFlushed(); break;
            case ParkedRead m: _clients.Parked.Enqueue(m); break;
            case ParkedReads.Turn: _clients.AnswerParked(); break;
            case StoreFailed m: throw new StoreFailedException(m.Reason);
            case GroupMemory m: _store.LimitBuffers(m); break;
            case ReceiverSilent m: _transfer.Senders.OnReceiverSilent(m, Sender); break;
            case SnapshotTransfer.SourceSilent: _transfer.OnSourceSilent(); break;
            case SnapshotTransfer.SpareCleared: _transfer.OnSpareCleared(); break;
            case SpaceChanged m: _retention.OnSpaceChanged(m); break;
            case LogRetention.Message m: _retention.Receive(m); break;

            // Deferred requests, and the messages and timers of a state machine.
            case HoldEnds m: Resume(_admission.EndBackupHold(m)); break;
            case RequestAdmission.ClocksLate: Resume(_admission.EndWaitForClocks()); break;
            case AskClock m: _groupClock.Answer(m); break;
            case ClockReport m: OnClockReport(m); break;
            case StepsAnswered m: m.Courier.EndBatch(m.Group, m.Reply, Now); break;
            case CourierTick: _backlog.OnTick(); break;

            // Operators and watches.
            case StatusRequest m: _inspection.OnStatusRequest(m); break;
            case Freeze m: _inspection.OnFreeze(m); break;
            case Checked m: _inspection.OnChecked(m); break;
            case AskRevision m: m.Complete(_applier.Revision); break;
            case Subscribe m: _inspection.Watches.Local.Add(m); break;
            case Unsubscribe m: _inspection.Watches.Local.Remove(m.Writer); break;
            case AskChanges m: _inspection.Watches.OnPoll(m); break;
            case ReplicaWatches.PollsDue: _inspection.Watches.OnPollsDue(); break;

            // A change of protocol, and an orderly stop.
            case ModeRequest m: OnModeRequest(m); break;
            case DirectoryReached m: OnDirectoryReached(m); break;
            case ClosedTick: OnClosedTick(); break;
            case ChangeDecided m: OnChangeDecided(m); break;
            case ModeChanged m: OnModeChanged(m.Change); break;
            case PrepareToStop: BeginStop(); break;
            case StoreAndStop: _owesLastFlush = true; break;

            // This message only wakes an idle group, so that its heartbeats carry the higher levels.
            case ContractGateOpened: break;

            // Heartbeats, elections, views and catch-ups.
            default: DispatchByRole(message); break;
        }
    }

    /// <summary>The message table of the protocol.</summary>
    protected abstract void DispatchByRole(object message);

    /// <summary>False when the message must be dropped. A later epoch may change the role first.</summary>
    protected virtual bool PassFence(object message) => message is not ReplicaMessage m || CheckEpoch(m);

    /// <inheritdoc cref="PassFence"/>
    protected abstract bool CheckEpoch(ReplicaMessage m);

    private void DispatchWhileEnding(object message)
    {
        switch (message)
        {
            case ReplicaStore.RunEnded m: m.Done?.Invoke(); Context.Stop(Self); break;
            case StoreFailed m: throw new StoreFailedException(m.Reason);
            case StatusRequest m: _inspection.OnStatusRequest(m); break;
            case ReplicationMessage or Subscribe or Unsubscribe or Freeze when _isLeavingMode: KeepForNextRun([message]); break;
            case Subscribe m: _inspection.Watches.Local.Add(m); break;      // the watch ends with this run
            case AskRevision m: m.Complete(_applier.Revision); break;
        }
    }

    protected void Send(NodeId to, ReplicationMessage message)
    {
        if (Changed is not null && message.NamesItsMode)
            message = message with { ModeSince = ModeSince };
        RefOf(to).Tell(WithLosses(message), ActorRefs.NoSender);
    }

    protected virtual IActorRef RefOf(NodeId node) => _environment.Peers.Replica(node, _settings.Id);

    protected void SendToOthers(ReplicationMessage message)
    {
        var near = _environment.IsLarge ? _environment.Root!.HoldersOf(_settings.Id)?.Union(View?.Nodes ?? []) : null;
        foreach (var node in near ?? _environment.Nodes)
        {
            if (node != _environment.Node)
                Send(node, message);
        }
    }

    /// <summary>Sends <paramref name="message"/> once all changes so far are durable, unless the epoch has changed by then.</summary>
    protected void SendAfterSave(NodeId to, ReplicaMessage message)
    {
        _store.Save();
        if (_store.Saves.AreDurable)
            Send(to, message);
        else
            _store.Saves.Hold(Epoch, to, message);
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
        _isRecovered = true;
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
            var result = Apply(entry);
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

    private Applied Apply(in LogEntry entry)
    {
        var calls = _batchSizer.CallsIn(entry);
        if (calls == 0)
            return _applier.Apply(entry);
        KeepAliveDuringMessage();       // these calls may be slower than those that have sized the batch
        var start = Now;
        var result = _applier.Apply(entry);
        _batchSizer.OnApplied(calls, Now - start);
        return result;
    }

    // An operation acts on the present, so it is not repeated while the log is read at the start.
    private void OnOperation(LogEntry entry)
    {
        if (!_isRecovered)
            return;
        _inspection.OnOperation(entry);
        if (_applier.Replacement.Index == entry.Index)
            _transfer.OnReplacementOrder(_applier.Replacement.Order, entry.Position);
    }

    /// <summary>Entries up to <paramref name="index"/> are committed and about to be applied.</summary>
    protected virtual void OnCommitted(long index)
    {
    }

    // ---- The state machine ----

    private CallGuard? NewCallGuard(IStateMachine machine)
    {
        if (machine is not IMayRunOnce { RunsOnce: true } || _environment.RunningCalls is not { } running)
            return null;
        return new CallGuard(running, _applier, MachineNames.TypeOf(machine));
    }

    private LookAhead? NewLookAhead(IStateMachine machine, CallGuard? guard)
    {
        if (machine is not IMayRunOnce { RunsOnce: true })
            return null;
        return new(_applier, _log, _settings.StateMachine, guard, _environment.Clock) { StateReached = _environment.StateReached };
    }

    private CallMonitor MonitorCalls(IStateMachine machine)
    {
        var calls = _environment.Calls ?? new CallMonitor();
        calls.Machine = MachineNames.TypeOf(machine).Name;
        calls.IsOfLibrary = MachineNames.IsOfLibrary(machine);
        calls.Contracts = _environment.Gate;
        calls.Threw += OnMachineThrew;
        calls.Warned += warning => _environment.Exceptions?.Warn(_settings.Id, calls.Machine, warning);
        calls.Misused += (call, misuse) => _environment.Exceptions?.WriteMisuse(_settings.Id, calls.Machine, call, misuse);
        return calls;
    }

    // An entry throws on every replica alike, so one log is enough.
    private void OnMachineThrew(CallInfo call, Exception exception)
    {
        if (IsLeader || !call.AppliesEntry)
            _environment.Exceptions?.Write(_settings.Id, _calls.Machine, call, exception);
    }
}
