using System.ComponentModel;
using System.IO.Hashing;
using System.Text;
using Actors.Membership;
using Actors.Replication.Chain;
using Actors.Replication.Client;
using Actors.Replication.PrimaryBackup;
using Actors.Storage;
using Actors.Timing;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Supervises the replicas of one node: the store's writer, a client for each group, and a replica for each group that the node belongs to.</summary>
/// <remarks>
/// A replica that throws is stopped and not restarted in place, because it would lose its memory and keep its identity.
/// A new run recovers from the replica's own log, after a pause that doubles each time. Damage, a failed store
/// or a broken invariant takes the replica out of service instead. A new run would only fail again, or cause more harm.
/// <para>A replica asks its group whether the node belongs to it, and ends if not; see <see cref="GroupsElsewhere"/>.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
internal sealed partial class ReplicationNode : UntypedActor, IWithTimers
{
    private const int MaxKeptMessages = 2048;

    private static readonly Backoff RestartBackoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10));

    private readonly ReplicationEnvironment _environment;
    private readonly ClientSettings _client;
    private readonly SortedDictionary<GroupId, GroupSettings> _groups = [];
    private readonly SortedDictionary<GroupId, ReplicaRole> _roles = [];
    private readonly Dictionary<GroupId, IActorRef> _clients = [];
    private readonly Dictionary<GroupId, IActorRef> _servers = [];      // see ServeRequests
    private readonly Dictionary<GroupId, IActorRef> _replicas = [];             // the present replica of each group, or its replacement when it is out of service
    private readonly SortedDictionary<GroupId, TimeSpan> _pauses = [];
    private readonly Dictionary<string, Exception> _failures = [];      // by the name of the child, until its end is noticed
    private readonly Dictionary<GroupId, Incarnation> _incarnations = [];   // for each lossy group, the incarnation of its data in memory
    private readonly Dictionary<GroupId, List<object>> _kept = [];      // see ForNextRun
    private readonly Dictionary<GroupId, GroupReply> _hopeless = [];    // the answer where no other node can replace a failed replica
    private readonly ILoggingAdapter _logger = Context.GetLogger();
    private readonly HeldReplicas _held;
    private readonly long _started;
    private long _replicaRun;      // see ReplicationEnvironment.Run
    private int _incarnationsBegun;
    private long _run;             // see NodeBeat
    private IActorRef _writer = ActorRefs.Nobody;

    /// <summary>See <see cref="Props"/>.</summary>
    public ReplicationNode(ReplicationEnvironment environment, IReadOnlyList<GroupSettings> groups, ClientSettings client)
    {
        _environment = environment with
        {
            Store = new VolatileStore(environment.Store),
            Syncs = new SyncTimes(),
            Downloads = new StateTransfer.Downloads(),
            Exceptions = new ExceptionLog(environment.Clock, Logging.GetLogger(Context.System, typeof(ExceptionLog))),
        };
        _client = client;
        _held = new HeldReplicas(environment.Gate, _environment.Store);
        _strikes = environment.RunningCalls is { } calls ? new StrikeReporter(calls, environment.Node, _logger) : null;
        _elsewhere = new GroupsElsewhere(_environment, MachineLevelOf);
        _replicaRun = _run = _started = (Math.Max(environment.Start, environment.Clock.UtcNow.UtcTicks) - DateTimeOffset.UnixEpoch.Ticks) / TimeSpan.TicksPerMillisecond;      // higher than that of any earlier process
        foreach (var group in groups)
            _groups.Add(group.Id, group.Validated());
        if (groups.FirstOrDefault(g => g.Authority is ViewAuthority.Directory) is { } ruled && (!_groups.ContainsKey(GroupSettings.Directory) || environment.ViewAuthority is null))
            throw new ArgumentException($"group '{ruled.Id}': its views come from group '{GroupSettings.Directory}', which is not configured");
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _environment.Clock.Elapsed;

    private IActorRef FrozenStates => Context.Child("frozen") is var child && !child.IsNobody()
        ? child
        : Context.ActorOf(Operations.FrozenStates.Props(_environment), "frozen");

    private IActorRef Prefetches => Context.Child("prefetches") is var child && !child.IsNobody()
        ? child
        : Context.ActorOf(PrefetchScheduler.Props(_environment.Syncs, _environment.Clock), "prefetches");

    /// <summary>The actor of a node. Create it at top level under <see cref="Name"/>, so that other nodes find its replicas.</summary>
    /// <exception cref="ArgumentException">A setting is out of range. The actor throws it at its start, as an ActorInitializationException.</exception>
    public static Props Props(ReplicationEnvironment environment, IReadOnlyList<GroupSettings> groups, ClientSettings client)
        => LocalProps.Create(() => new ReplicationNode(environment, groups, client)).WithDispatcher(ActorsConfig.RelayDispatcher);

    /// <summary>The name of the top-level actor.</summary>
    public const string Name = "replication";

    /// <summary>The clients that follow the cluster have names that begin like this. A node of 0.5.0 would relay for any other.</summary>
    internal const string ClientNodePrefix = "replication-client-";

    /// <summary>The name of a group's replica under this actor.</summary>
    public static string ReplicaName(GroupId group) => $"g-{group}";

    /// <inheritdoc/>
    protected override void PreStart()
    {
        var writer = StoreWriter.Props(_environment.Store, _environment.Clock, _environment.DiskWatch, _environment.Syncs);
        _writer = Context.ActorOf(writer.WithDispatcher(ActorsConfig.StoreDispatcher), "store");
        foreach (var id in _groups.Keys.ToList())
            Begin(id);
        LookForDoubts();
        _environment.Gate?.TellWhenOpen(Self);
    }

    private void OnGateOpened(ContractGateOpened m)
    {
        ForwardToReplicas(m);
        foreach (var group in _held.TakeAll().Where(group => _groups.ContainsKey(group) && !_replicas.ContainsKey(group)))
            StartReplica(group);
    }

    private void LookForDoubts()
    {
        if (HasDirectory && _groups.Count > 1 && !Timers.IsTimerActive(DoubtTick.Instance))
            Timers.StartPeriodicTimer(DoubtTick.Instance, DoubtTick.Instance, DoubtInterval);
    }

    private void OnStartGroup(GroupSettings group)
    {
        if (_groups.TryAdd(group.Id, group))
            Begin(group.Id);
        LookForDoubts();
    }

    private void OnLossRequest(LossRequest m)
    {
        var asker = _environment.Peers.Client(m.ReplyTo);
        if (_groups.ContainsKey(m.Group))
            OnReceive(new ForReplica(m.Group, new Operations.AcceptLoss(m.Last, Answer)));
        else
            Answer($"{_environment.Node} does not know group '{m.Group}'");

        void Answer(string refusal) => asker.Tell(new OperatorReply(m.Group, m.Number, refusal), ActorRefs.NoSender);
    }

    private void Begin(GroupId group)
    {
        if (_clients.TryGetValue(group, out var client))
            client.Tell(new HomeChanged(Holds(group) ? _environment.Node : default));
        else if (!HasRoot)
            StartClient(group);     // with a root, it starts on first use, because most groups of a large cluster are elsewhere
        if (!Holds(group))
            return;
        if (MayBelongTo(group))
            StartReplica(group);
        else
            OnRoleChanged(new RoleChanged(group, ReplicaRole.Outside));
    }

    // A node that was taken in later has data. If it has lost that data, the group's leader misses it and sends it a message.
    private bool MayBelongTo(GroupId group)
    {
        var keys = new GroupKeys(group, _groups[group].IsLossy);
        if (!_groups[group].IsLossy && _environment.Root?.HoldersOf(group) is not null)
            return IsRecordedHere(group) || _environment.Store.Get(Table.Meta, keys.Genesis) is not null;
        if (IsRecordedHere(group))
            return true;
        return _groups[group].InitialMembers.Contains(_environment.Node) || _environment.Store.Scan(Table.Meta, keys.Begin, keys.End).Any();
    }

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        _failures[Sender.Path.Name] = failure is ActorInitializationException { InnerException: { } inner } ? inner : failure;
        return Directive.Stop;
    });

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case NodeBeat m: OnNodeBeat(m); break;
            case LossRequest m: OnLossRequest(m); break;
            case Operations.Frozen: FrozenStates.Tell(message); break;
            case Requests m when m.Group == Operations.FrozenStates.Group: FrozenStates.Tell(m); break;
            case LargeAnswer or FetchAnswer: AnswerServer.Of(Context, _environment).Tell(message); break;
            case StatusRequest m when _elsewhere.Contains(m.Group): _elsewhere.Answer(m); break;        // also while a replica asks whether this node belongs to the group
            case StatusRequest m when (_held.FaultOf(m.Group) ?? MachineFaultOf(m.Group)) is { } fault: ReportFault(m, fault); break;
            case AskChanges m when _elsewhere.Contains(m.Group): _elsewhere.Answer(m); break;
            case ReplicationMessage m when _kept.Count > 0 && Keep(m.Group, m): break;
            case Requests m when _replicas.TryGetValue(m.Group, out var replica): PassRequests(m, replica); break;
            case ReplicationMessage m when _replicas.TryGetValue(m.Group, out var replica): replica.Tell(m, ActorRefs.NoSender); break;
            case Requests m when _servers.TryGetValue(m.Group, out var server): server.Tell(m, ActorRefs.NoSender); break;
            case ReplicationMessage m when IsDeleted(m.Group): OnMessageForDeleted(m); break;
            case ReplicationMessage m: OnMessageWithoutReplica(m); break;
            case ServeRequests { Server: Nobody } m: _servers.Remove(m.Name); break;
            case ServeRequests m: _servers[m.Name] = m.Server; break;
            case StartGroup m: OnStartGroup(m.Settings); break;
            case ForClient { Message: Submit call } m when _hopeless.TryGetValue(m.Group, out var refusal): call.Complete(refusal); break;
            case ForClient { Message: Query call } m when _hopeless.TryGetValue(m.Group, out var refusal): call.Complete(refusal); break;
            case ForClient { Message: Operations.AcceptLoss loss } m: OnRebuild(m.Group, loss); break;
            case ForClient m: ClientOf(m.Group).Tell(m.Message); break;
            case RootChanged m: OnRootChanged(m); break;
            case ContractGateOpened m: OnGateOpened(m); break;
            case PrefetchOrder: Prefetches.Tell(message); break;
            case StoreWrite: _writer.Tell(message); break;
            case DeleteCopy m: OnDeleteCopy(m); break;
            case CopyDeleted m: OnCopyDeleted(m.Group); break;
            case DropDeleted: OnDropDeleted(); break;
            case Dropped m: OnDropped(m.Group); break;
            case ForNextRun m: (_kept.GetValueOrDefault(m.Group) ?? (_kept[m.Group] = [])).AddRange(m.Messages); break;
            case ForReplica m when _kept.TryGetValue(m.Group, out var kept): kept.Add(m.Message); break;
            case ForReplica m: OnForReplica(m); break;
            case GoesIdle m: OnGoesIdle(m); break;
            case EndsIdleness m: OnEndsIdleness(m.Group); break;
            case BeatTick: OnBeatTick(); break;
            case ReadsByLease m: OnReadsByLease(m); break;
            case RenewTick: OnRenewTick(); break;
            case WatchdogTick: OnWatchdogTick(); break;
            case DoubtTick: OnDoubtTick(); break;
            case LeaseRenewed m when m.Epoch == ReadEpochs.InDoubt && _elsewhere.MayAsk(m.Group, Now): AskAgain(m.Group); break;     // this node may know the group's last view
            case LeaseRenewed m: ReplicaOf(m.Group).Tell(m); break;
            case ElsewhereTick: OnElsewhereTick(); break;
            case RoleChanged m: OnRoleChanged(m); break;
            case Terminated m: OnTerminated(m.ActorRef); break;
            case EndOfPause m when _groups[m.Group].IsLossy: Forget(m.Group, new StartAgain(m.Group)); break;
            case EndOfPause m: StartReplica(m.Group); break;
            case StartAgain m: StartReplica(m.Group); break;
            case Forgotten m when _ending.Contains(m.Group): break;
            case Forgotten m: _replicas.Remove(m.Group); break;
            case StoreFailed: break;        // the replicas of this node have got the same message, and stop
            case PeerHint: ForwardToReplicas(message); break;
            case PrepareToStop: OnPrepareToStop(); break;
            case ReadyToStop: OnReplicaReady(); break;
            case StoreAndStop: OnStoreAndStop(); break;
            case StopTimeout: OnStopTimeout(); break;
            default: Unhandled(message); break;
        }
    }

    private IActorRef ReplicaOf(GroupId group) => _replicas.GetValueOrDefault(group, ActorRefs.Nobody);

    // When the settings name the members of the directory, only these have a replica. Any other group decides on the nodes that belong to it.
    private bool HasFixedNodes(GroupId group) => group == GroupSettings.Directory && !HasRoot && !_groups[group].HasDefaultMembers;

    private bool Holds(GroupId group) => !HasFixedNodes(group) || _groups[group].InitialMembers.Contains(_environment.Node);

    /// <summary>True while the group's replica changes its mode. The message then waits, or is lost when too many do.</summary>
    private bool Keep(GroupId group, ReplicationMessage message)
    {
        if (_kept.TryGetValue(group, out var kept) && kept.Count < MaxKeptMessages)
            kept.Add(message);
        return kept is not null;
    }

    /// <summary>Reads the group's last change of mode. The stored mode replaces the configured one.</summary>
    private ModeRecord? LoadMode(GroupId group)
    {
        if (ModeRecord.Decode(_environment.Store.Get(Table.Meta, new GroupKeys(group, _groups[group].IsLossy).Mode)) is not { } changed)
            return null;
        if (!HasDirectory && changed.Mode.Authority is ViewAuthority.Directory)
            throw new InvariantViolation($"the group was changed to {changed.Mode}, and needs the directory: set actors.directory.members as on the other nodes");
        if (changed.Mode != GroupMode.Of(_groups[group]) && !_kept.ContainsKey(group))
            _logger.Info("[{0}] the stored settings ({1}) win over the configured ones ({2})", group, changed.Mode, GroupMode.Of(_groups[group]));
        _groups[group] = changed.Mode.ApplyTo(_groups[group]);
        _environment.ModeFound?.Invoke(group, changed.Mode);
        return changed;
    }

    private void StartReplica(GroupId group)
    {
        var isStopping = _storing is not null;
        if (isStopping || (!IsDeleted(group) && _held.TryHold(_groups[group])))
        {
            _replicas.Remove(group);
            return;
        }

        try
        {
            if (!IsDeleted(group) && !Bar(group))
                StartReplica(group, LoadMode(group));
        }
        catch (Exception e) when (e is StoreFailedException or InvariantViolation or Wire.MalformedException)
        {
            Retire(group, e);
        }
    }

    private void StartReplica(GroupId group, ModeRecord? changed)
    {
        var settings = _groups[group];
        var environment = _environment with { Run = ++_replicaRun, Incarnation = settings.IsLossy ? IncarnationOf(group) : _environment.Incarnation };
        environment = environment with { Directory = HasDirectory ? Authority() : null, Changed = changed, IsFirstRunOfMode = _kept.ContainsKey(group) };
        _watchdogs.TryAdd(group, new MachineWatchdog());
        environment = environment with { MemoryShare = ShareMemory(), Calls = _watchdogs[group].Calls };
        var props = settings.Authority is ViewAuthority.Self ? PrimaryBackupReplica.Props(environment, settings, _writer)
            : settings.Protocol is Protocol.Chain ? ChainReplica.Props(environment, settings, _writer)
            : DirectedPrimaryBackupReplica.Props(environment, settings, _writer);
        Context.Watch(_replicas[group] = Context.ActorOf(props.WithDispatcher(ActorsConfig.ReplicaDispatcher), ReplicaName(group)));
        BoundMailbox(group);
    }

    private Incarnation IncarnationOf(GroupId group)
    {
        if (!_incarnations.TryGetValue(group, out var incarnation))
            _incarnations.Add(group, incarnation = NewIncarnation(group));
        return incarnation;
    }

    // Each incarnation is new. The start and the seed distinguish it from those of other processes, and the count from earlier ones of this process.
    private Incarnation NewIncarnation(GroupId group)
    {
        var name = $"{_environment.Incarnation} {group} {_started} {_environment.Seed} {_incarnationsBegun++}";
        return new Incarnation(XxHash128.HashToUInt128(Encoding.UTF8.GetBytes(name)));
    }

    /// <summary>Removes the data of a lossy group from memory. Its replica begins empty, as a new member.</summary>
    private void Forget(GroupId group, object then)
    {
        _incarnations.Remove(group);
        var (keys, writes) = (new GroupKeys(group, isVolatile: true), new WriteSet());
        foreach (var table in Enum.GetValues<Table>())
            writes.DeleteRange(table, keys.Begin, keys.End);
        _writer.Tell(new StoreWrite(writes, false, Self, then));
    }

    // When a client fails, its calls are answered as it stops. The new client opens its own session.
    private void StartClient(GroupId group)
    {
        var nodes = NodesFor(group);
        var home = _groups.ContainsKey(group) && Holds(group) && !_elsewhere.Contains(group) ? _environment.Node : default;
        var settings = _client with { Budget = _environment.RequestBudget?.Calls };
        if (_environment.Root is { } root)
            settings = settings with { WhyLacking = root.WhyLacking };
        var props = GroupClient.Props(group, nodes.Nodes, home, _environment.Peers, _environment.Clock, settings);
        Context.Watch(_clients[group] = Context.ActorOf(props, $"c-{group}"));
        if (_environment.IsLarge || nodes.Nodes.Count > GroupClient.FewNodes)
            _clients[group].Tell(nodes);
    }

    private void OnRoleChanged(RoleChanged m)
    {
        if (m.Role is not ReplicaRole.Primary && _roles.GetValueOrDefault(m.Group) is ReplicaRole.Primary)
            _run++;
        NoteRole(m.Group, m.Role);
        NoteWhetherHere(m.Group, m.Role);
        ShareMemory();
        var serves = m.Role is ReplicaRole.Primary or ReplicaRole.Backup or ReplicaRole.Head or ReplicaRole.Middle or ReplicaRole.Tail;
        if (serves && MachineFaultOf(m.Group) is null)
            _pauses.Remove(m.Group);        // the replica works again
        StopWhenReady();
    }

    private void NoteRole(GroupId group, ReplicaRole role)
    {
        _roles[group] = role;
        _environment.RoleFound?.Invoke(group, role);
    }

    private void OnTerminated(IActorRef child)
    {
        ReleaseMailbox(child);
        if (_clients.FirstOrDefault(c => c.Value.Equals(child)) is { Value: not null } client)
        {
            _failures.Remove(child.Path.Name, out var why);
            _logger.Error(why, "[{0}] client failed; a new one starts", client.Key);
            StartClient(client.Key);
            return;
        }

        var group = _replicas.First(r => r.Value.Equals(child)).Key;
        EndWatches(group);
        OnReplicaTerminated(group, child);
        if (_kept.Remove(group, out var kept))
            kept.ForEach(message => OnReceive(message is ReplicationMessage ? message : new ForReplica(group, message)));
        _storing?.Remove(child);
        AnswerWhenStored();
    }

    private void OnReplicaTerminated(GroupId group, IActorRef replica)
    {
        _failures.Remove(replica.Path.Name, out var failure);
        if (IsDeleted(group))
        {
            Drop(group);
            return;
        }

        var publicLine = _watchdogs.GetValueOrDefault(group)?.PublicLineOf(failure);
        _watchdogs.GetValueOrDefault(group)?.EndRun(_groups[group].IsLossy ? null : failure);       // a lossy replica forgets its log
        if (failure is null && _elsewhere.Contains(group) && !_kept.ContainsKey(group))
        {
            if (_groups[group].IsLossy)
                Forget(group, new Forgotten(group));     // it may have to say that it is empty, when the group is founded again
            else
                _replicas.Remove(group);
            return;
        }

        _beats.End(group);
        _run++;
        OnReadsByLease(new ReadsByLease(group, false));
        if (failure is StoreFailedException or InvariantViolation)
        {
            Retire(group, failure, publicLine);
            return;
        }

        if (failure is null)
        {
            StartReplica(group);        // the replica has replaced its data, and a new run starts from that
            return;
        }

        var pause = _pauses.GetValueOrDefault(group, RestartBackoff.First);
        _pauses[group] = RestartBackoff.Next(pause);
        NoteRole(group, ReplicaRole.Joining);
        _replicas.Remove(group);        // until the next run, the client serves watches
        if (failure is SupersededException)
            _logger.Warning("[{0}] {1}; it forgets its data and joins again in {2} ms", group, failure.Message, pause.TotalMilliseconds);
        else if (MachineFaultOf(group) is { } fault)
            _logger.Error(failure, "[{0}] {1}; a new run starts in {2} ms", group, fault.Line, pause.TotalMilliseconds);
        else
            _logger.Error(failure, "[{0}] replica failed; a new run starts in {1} ms", group, pause.TotalMilliseconds);
        Timers.StartSingleTimer(group, new EndOfPause(group), pause);
    }

    /// <param name="publicLine">What health checks and the status say. Null for the message of the failure.</param>
    private void Retire(GroupId group, Exception failure, string? publicLine = null)
    {
        var fault = publicLine ?? failure.Message;
        if (failure is StoreFailedException { IsDamage: true })
            _environment.Damage?.Add(fault, group);
        _logger.Error("[{0}] replica out of service: {1}", group, failure.Message);
        NoteRole(group, ReplicaRole.OutOfService);
        if (_environment.Nodes is [var only])
            _hopeless[group] = new GroupReply(Outcome.Unavailable, default, 0, default, $"{only} is out of service: {fault}");
        _replicas[group] = Context.ActorOf(RetiredReplica.Props(_environment, group, fault), ReplicaName(group));
        StopWhenReady();
    }

    private void ForwardToReplicas(object message)
    {
        foreach (var replica in _replicas.Values)
            replica.Tell(message);
    }

    private sealed record EndOfPause(GroupId Group) : INoSerializationVerificationNeeded;

    private sealed record StartAgain(GroupId Group) : INoSerializationVerificationNeeded;

    private sealed record Forgotten(GroupId Group) : INoSerializationVerificationNeeded;
}
