using Actors.Replication.Operations;
using Akka.Event;

namespace Actors.Replication;

/// <summary>All that others see of a replica: frozen states, checks, watches and the status. It changes neither log nor state.</summary>
internal sealed class ReplicaInspection
{
    private readonly ReplicaContext _context;
    private readonly ReplicationEnvironment _environment;
    private readonly GroupSettings _settings;
    private readonly ReplicaStore _store;
    private readonly ReplicatedLog _log;
    private readonly Applier _applier;
    private readonly SnapshotTransfer _transfer;
    private readonly LogRetention _retention;
    private readonly GroupSpace _space;
    private readonly IProtocolStatus _protocol;
    private readonly CommitRate _rate = new();
    private readonly List<Freeze> _freezes = [];    // requests for a state that wait until this replica has applied enough
    private CheckPoint? _waitingCheck;              // it waits until the log is durable up to its position
    private ReplicaCheck? _lastCheck;
    private long _recoveredRevision;

    public ReplicaInspection(
        ReplicaContext context, ReplicaStore store, SnapshotTransfer transfer, LogRetention retention, GroupSpace space,
        IProtocolStatus protocol)
    {
        _context = context;
        _environment = context.Environment;
        _settings = context.Settings;
        _store = store;
        _log = store.Log;
        _applier = store.Applier;
        _transfer = transfer;
        _retention = retention;
        _space = space;
        _protocol = protocol;
        Watches = new ReplicaWatches(context, store.Applier, protocol);
        Divergences = new DivergenceDetector(_environment.Node, OnDivergence);
    }

    public ReplicaWatches Watches { get; }

    public DivergenceDetector Divergences { get; }

    public void OnRecovered() => _recoveredRevision = _applier.Revision;

    public void OnApplied()
    {
        Divergences.OnApplied(_applier.AppliedHash);
        if (Divergences.Present.Count > 0 && _protocol.View is { } view)
            Divergences.KeepOnly(view.Nodes);
        Watches.OnApplied();
        AnswerFreezes();
    }

    /// <summary>Freezes the state if the operation that was just applied asks for that.</summary>
    public void OnOperation(LogEntry entry)
    {
        if (_applier.Released.Index == entry.Index)
            OnReleased(_applier.Released.Cut, NoteOrder.In(Operation.Decode(entry.Payload).Content));

        // Notes name the purged keys. And a backup may have the rows of the state that is replaced.
        if (_applier.Purge.Index == entry.Index || _applier.Replacement.Index == entry.Index)
            _store.Notes.Drop();
        if (_applier.Compared.Index == entry.Index)
            HandToNode(_applier.Compared.Check);
        if (Operation.KindOf(entry) is OperationKind.Check)
            BeginCheck(entry);
    }

    public void Stop()
    {
        Watches.Local.CompleteAll();
        _waitingCheck?.State.Dispose();
    }

    // ---- Frozen states ----

    public void OnFreeze(Freeze m)
    {
        _freezes.Add(m);
        AnswerFreezes();
    }

    private void OnReleased(UInt128 cut, NoteOrder? order)
    {
        HandToNode(cut);
        if (order is not null)
            _store.Notes.Mark(cut, order);
    }

    private void HandToNode(UInt128 id)
    {
        var state = _applier.Freeze();
        _context.Actor.Parent.Tell(new Frozen(id, _settings.Id, state) { Notes = _store.Notes.Freeze(state) }, _context.Self);
    }

    private void AnswerFreezes()
    {
        for (var i = _freezes.Count - 1; i >= 0; i--)
        {
            var freeze = _freezes[i];
            if (freeze.AtLeast > _applier.Revision)
                continue;
            _freezes.RemoveAt(i);

            // A backup file has milliseconds.
            var time = DateTimeOffset.FromUnixTimeMilliseconds(_environment.Clock.UtcNow.ToUnixTimeMilliseconds());
            var state = freeze.IncludesUncommitted ? StateAtEndOfLog() : _applier;
            var info = new BackupInfo(_environment.Cluster, _settings.Id.Name, state.StateMachine, state.Revision, time, 0, 0, 0);
            freeze.Complete(state.Freeze(), info);
        }
    }

    // A follower may not have heard that the last answered writes are committed.
    private Applier StateAtEndOfLog()
    {
        var fork = _applier.Fork(_settings.StateMachine());
        while (fork.Position.Index < _log.Last.Index)
            fork.Apply(_log.Read(fork.Position.Index + 1));
        return fork;
    }

    // ---- Checks ----

    public void CheckIfDurable()
    {
        if (_waitingCheck is not { } point || _log.Durable < point.Position.Index)
            return;
        _waitingCheck = null;
        var checker = ReplicaChecker.Props(point, _log.Base, _environment.Store.Snapshot(), _store.Keys);
        _context.Actor.ActorOf(checker.WithDispatcher(ActorsConfig.ReadDispatcher));
    }

    public void OnChecked(Checked m) => _lastCheck = m.Result;

    private void BeginCheck(LogEntry entry)
    {
        _waitingCheck?.State.Dispose();
        _waitingCheck = new CheckPoint(entry.Position, entry.Hash, _applier.Revision, _applier.Freeze());
        CheckIfDurable();
    }

    private void OnDivergence(Divergence divergence)
    {
        _context.Logger.Error(
            "[{0}] the replicas on {1}: {2} is not deterministic, or has changed without a new level; {3}",
            _settings.Id, divergence.Line, _applier.Identity.Name.Machine, Divergence.AdviceFor(_settings.Id.Name));
        _context.Actor.System.EventStream.Publish(divergence);
    }

    // ---- Status ----

    public void OnStatusRequest(StatusRequest m) => _context.Reply(m.ReplyTo, new StatusReply(_settings.Id, m.Number, Status()));

    private ReplicaStatus Status()
    {
        var view = _protocol.View;
        var details = _protocol.Details;
        var conditions = Conditions(details).ToList();
        return new ReplicaStatus(
            _settings.Id,
            _environment.Node,
            _protocol.Role,
            _store.Epoch,
            _store.CommitIndex,
            _applier.Position.Index,
            _log.Last.Index,
            _protocol.Leader,
            [.. view?.Members.Select(m => m.Node) ?? []],
            [.. view?.Learners.Select(m => m.Node) ?? []],
            _environment.DiskFault,
            _environment.Labels)
        {
            Condition = conditions.Select(each => each.Line).FirstOrDefault(""),
            Conditions = conditions.Aggregate(details.DiskConditions, (all, each) => all | each.Flag),
            SyncTime = _environment.Syncs.At(_context.Now)?.Median,
            Trailing = [.. details.Trailing.Select(member => member.Node)],
            Level = _applier.Level,
            HighestLevel = _environment.LevelKnown,
            HighestMachineLevel = details.HighestMachineLevel,
            Execution = details.Execution,
            Check = _lastCheck,
            RecoveredRevision = _recoveredRevision,
            Divergence = string.Join("; ", Divergences.Present.Select(each => each.Line)),
            LastEpoch = _log.Last.Epoch,
            Losses = details.Losses,
            IsLossy = _settings.IsLossy,
            Nodes = view?.Nodes ?? [],
            StateBytes = _store.StateBytes,
            Space = _environment.Volume?.Space,
            Purge = _retention.Purge,
            IsReplacingState = _transfer.IsReplacing,
            OwesCut = _retention.OwesCut,
            FetchedBytes = _transfer.FetchedBytes,
            WallClock = _environment.Clock.UtcNow,
            Backlog = details.Backlog,
            MachineLevel = _applier.MachineLevel,
            EntriesPerSecond = _rate.Measure(_store.CommitIndex, _context.Now),
            Mode = GroupMode.Of(_settings),
            HasDirectory = _environment.Directory is not null,
            Load = new ReplicaLoad(_applier.Queries, _applier.EntryBytes, _store.Saves.Durable, _store.Saves.Took),
        };
    }

    /// <summary>The conditions of this replica, each with its line for an operator. The most important one comes first.</summary>
    private IEnumerable<(ReplicaCondition Flag, string Line)> Conditions(ProtocolDetails details)
    {
        if (details.WhyWritesWait is { } wait)
            yield return (ReplicaCondition.WritesWait, wait);
        if (_applier.Restoring is { } restore)
            yield return (ReplicaCondition.Restoring, restore.Line);
        else if (_applier.WhyClosed() is { } closed)
            yield return (ReplicaCondition.AwaitsRestore, closed);
        else if (_applier.RangeDoubt is { } doubt)
            yield return (ReplicaCondition.RangeInDoubt, doubt);
        if (details.ChangeWaits)
            yield return (ReplicaCondition.ChangeWaits, "a change of the protocol waits for the directory's decision");
        if (_store.History.Aside is > 0 and var aside)
            yield return (ReplicaCondition.EntriesAside, $"{aside} committed entries that only this replica had are put aside");
        if (_space.WhyNoData() is not null)
            yield return (ReplicaCondition.RefusesData, "");    // with a line, the node would not be ready, and get no deletions
    }
}
