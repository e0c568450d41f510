using Actors.Clustering;
using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>A replicated group in a simulation. The shipped actors run on simulated nodes, and are checked from outside by their messages, disks and state machines.</summary>
internal sealed class SimGroup
{
    private const string WatchResumed = "a watcher resumed";
    private const string Rested = "a group rested";
    private const string Stirred = "a backup ended a rest";

    private readonly Simulation _simulation;
    private readonly GroupSettings _settings;
    private readonly Func<SimNodeContext, GroupSettings, GroupSettings> _settingsAt;
    private readonly SimGroupOptions _options;
    private readonly GroupInvariants _invariants;
    private readonly Func<IStateMachine> _machine;
    private readonly List<NodeId> _nodes;
    private readonly GroupSettings? _directory;     // null for a group that decides on its views itself
    private readonly Action<SimGroup, SimNodeContext>? _started;
    private readonly Func<SimNodeContext, int> _levelKnown;
    private SeededRandom? _coldReads;

    /// <summary>Adds the nodes <c>n1</c> to <c>nN</c>, where N is the number of initial members in <paramref name="settings"/>, and starts the group on them.</summary>
    /// <param name="simulation">The simulation. It was created with options from <see cref="SimGroupOptions.Apply"/>.</param>
    /// <param name="settings">The group's settings. The state machine in them is replaced by a key-value machine that is checked.</param>
    /// <param name="options">The options with which the simulation was created.</param>
    public SimGroup(Simulation simulation, GroupSettings settings, SimGroupOptions options) : this(simulation, settings, options, null)
    {
    }

    /// <param name="started">Called at each start of a node, to start more actors on it.</param>
    /// <param name="spares">The number of further nodes. They do not found the group, and are outside until they join.</param>
    /// <param name="directoryNodes">The number of the directory's members, if the group needs a directory.</param>
    /// <param name="levelKnown">Returns the group level that the program of a node knows in this run. By default the newest.</param>
    internal SimGroup(
        Simulation simulation, GroupSettings settings, SimGroupOptions options, Action<SimGroup, SimNodeContext>? started, int spares = 0, int directoryNodes = 3, Func<SimNodeContext, int>? levelKnown = null)
    {
        ArgumentNullException.ThrowIfNull(simulation);
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(options);
        _simulation = simulation;
        _settings = settings.Validated();
        _started = started;
        IsMixed = levelKnown is not null;
        _levelKnown = levelKnown ?? (_ => GroupLevel.Newest);
        _nodes = [.. settings.InitialMembers, .. Enumerable.Range(settings.InitialMembers.Count + 1, spares).Select(i => new NodeId($"n{i}"))];
        _invariants = new GroupInvariants(simulation, _settings, _nodes, options);
        _options = options;
        if (!_settings.IsLossy)
            simulation.Sometimes(WatchResumed);
        simulation.Sometimes(Rested);
        simulation.Sometimes(Stirred);
        _machine = options.Machine;
        _settingsAt = options.SettingsAt;
        options.Observer = message =>
        {
            if (message is NodeBeat)
                simulation.Reached(Rested);
            else if (message is Awake)
                simulation.Reached(Stirred);
            if (message.Group == settings.Id)
                _invariants.OnMessage(message);
        };
        simulation.Network.ReplicaName = _ => ReplicationNode.Name;     // this actor passes messages on, as between processes
        if (settings.Authority is ViewAuthority.Directory || options.ChangesMode)
        {
            _directory = DirectoryMachine.Group([.. Enumerable.Range(1, directoryNodes).Select(i => new NodeId($"d{i}"))]) with
            {
                StateMachine = () => new WatchedDirectory(_invariants.OnDirectory, _invariants.Views?.Rules),
            };
        }

        foreach (var node in _directory?.InitialMembers ?? [])
            simulation.AddNode(node.Value, StartDirectory);
        foreach (var node in _nodes)
            simulation.AddNode(node.Value, Start);
    }

    /// <summary>The nodes that have a replica of the group. Not all of them need to be members.</summary>
    public IReadOnlyList<NodeId> Nodes => _nodes;

    /// <summary>The nodes of the directory. Empty when the group decides on its views itself.</summary>
    internal IReadOnlyList<NodeId> DirectoryNodes => _directory?.InitialMembers ?? [];

    /// <summary>The group's settings.</summary>
    public GroupSettings Settings => _settings;

    /// <summary>The latest leader that was seen in messages. None before the first one.</summary>
    public NodeId Primary => _invariants.Primary;

    /// <summary>The target of faults that hit the leader.</summary>
    internal NodeId Target => _invariants.Target;

    /// <summary>The highest epoch that had a primary.</summary>
    public Epoch Epoch => _invariants.Epoch;

    /// <summary>
    /// True when every disk has lost the group. The nodes then rightly found a new group with the same name, unless the directory remembers this one.
    /// </summary>
    internal bool IsForgotten { get; private set; }

    /// <summary>
    /// True when some nodes run an older program for a while. No node may be removed then, because its old program could be too old for the group when it
    /// returns.
    /// </summary>
    internal bool IsMixed { get; }

    /// <summary>The share of queries during which the replica that reads by a lease stops for a while. Default 0.</summary>
    internal double Hesitations { get; set; }

    /// <summary>In one run of six, many reads wait for a prefetch from now on.</summary>
    internal void MaybeReadCold()
    {
        var random = _simulation.RandomFor("cold reads");
        if (!random.Chance(1.0 / 6))
            return;
        _coldReads = random;
        _invariants.OnReadsMayBeParked();
    }

    /// <summary>The views that the directory has decided on. Null unless the group always gets its views from there.</summary>
    internal ViewHistory? Views => _invariants.Views?.History;

    /// <inheritdoc cref="GroupInvariants.FewestMembers"/>
    internal int FewestMembers => _invariants.FewestMembers;

    /// <summary>The highest index that was answered to a client.</summary>
    internal long LastAnswered => _invariants.LastAnswered;

    /// <summary>Checks that the state in a backup file is the state after <paramref name="index"/>.</summary>
    internal void RequireStateAt(long index, IStateReader state, string property) => _invariants.Applied.RequireState(index, state, property);

    /// <summary>True when the node is up and its replica has every entry that was answered to a client.</summary>
    internal bool HoldsAllAnswered(NodeId node) => _simulation.Node(node).IsUp && _invariants.HoldsAllAnswered(node);

    /// <summary>An operator has accepted a loss: the replica of <paramref name="node"/> is the whole group now.</summary>
    internal void OnLossAccepted(NodeId node) => _invariants.OnLossAccepted(node);

    /// <summary>An operator accepts a loss while the lost members are still alive: see <see cref="GroupInvariants.OnHistoriesPart"/>.</summary>
    internal void OnHistoriesPart() => _invariants.OnHistoriesPart();

    /// <summary>Makes a node hand its primary roles over, as before an ordinary stop.</summary>
    internal void PrepareToStop(NodeId node, Action ready) => _simulation.Node(node).Actor(Stopper.Name).Tell(ready, ActorRefs.NoSender);

    /// <summary>Called with each answer to a command. The entry must be durable on as many disks as the commit rule says.</summary>
    internal void OnAnswer(in GroupReply reply) => _invariants.OnAnswer(reply);

    /// <summary>Called with the answer to a stale read of <paramref name="key"/>. The key must have had this value.</summary>
    internal void OnStaleValue(string key, in GroupReply reply) => _invariants.OnStaleValue(key, reply);

    /// <inheritdoc cref="GroupInvariants.MayHaveLostWrites"/>
    internal bool MayHaveLostWrites => _invariants.MayHaveLostWrites;

    /// <summary>
    /// Watches all changes on <paramref name="context"/>'s node, and checks that none is missing. The watch sometimes ends by itself, or the replica ends it. It then continues
    /// after the last change, until the node stops.
    /// </summary>
    internal void Watch(SimNodeContext context, long? after = null)
    {
        var watch = _invariants.Applied.NewWatch(context.Id, after, last =>
        {
            _simulation.Reached(WatchResumed);
            context.After(TimeSpan.FromMilliseconds(200), () => Watch(context, last));
        });
        var node = context.Node.Actor(ReplicationNode.Name);
        node.Tell(new ForReplica(_settings.Id, new Subscribe(default, after, watch)), ActorRefs.NoSender);
        context.After(TimeSpan.FromMilliseconds(300 + context.Random.Next(3000)), () =>
        {
            node.Tell(new ForReplica(_settings.Id, new Unsubscribe(watch)), ActorRefs.NoSender);
            watch.TryComplete();
        });
    }

    /// <summary>The client actor of a node of the group. Messages to it go through <see cref="ReplicationNode"/>.</summary>
    internal Action<object> ClientOn(NodeId node) => message =>
    {
        if (_simulation.Node(node).IsUp)
            _simulation.Node(node).Actor(ReplicationNode.Name).Tell(new ForClient(_settings.Id, message), ActorRefs.NoSender);
    };

    /// <summary>The difference between the states on the disks of two of <paramref name="nodes"/>. Null when there is none.</summary>
    internal string? StatesDiffer(IReadOnlyList<NodeId> nodes)
    {
        if (_settings.IsLossy)
            return AnswersDiffer(nodes);
        List<KeyValuePair<byte[], byte[]>>? first = null;
        foreach (var node in nodes)
        {
            var state = State(_simulation.Node(node));
            first ??= state;
            for (var i = 0; i < Math.Max(first.Count, state.Count); i++)
            {
                var (a, b) = (i < first.Count ? first[i] : default, i < state.Count ? state[i] : default);
                if (!a.Key.AsSpan().SequenceEqual(b.Key) || !a.Value.AsSpan().SequenceEqual(b.Value))
                    return $"{nodes[0]} has {Text(a)}, {node} has {Text(b)}";
            }
        }

        return null;

        static string Text(KeyValuePair<byte[], byte[]> pair) => pair.Key is null ? "nothing" : $"{Convert.ToHexString(pair.Key)} = {Convert.ToHexString(pair.Value)}";
    }

    /// <summary>How long it takes at the permitted rate to send the largest state to each of these nodes, one after the other.</summary>
    internal TimeSpan TimeToTransfer(IReadOnlyList<NodeId> nodes)
    {
        var bytes = nodes.Select(node => State(_simulation.Node(node)).Sum(row => (long)row.Key.Length + row.Value.Length));
        return TimeSpan.FromSeconds((double)nodes.Count * bytes.DefaultIfEmpty().Max() / _settings.TransferBytesPerSecond);
    }

    // The states of a lossy group are in memory, so their answers are compared.
    private string? AnswersDiffer(IReadOnlyList<NodeId> nodes)
    {
        var answers = new SortedDictionary<NodeId, string>();
        var all = KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Scan, Limit = KeyValueLimits.MaxPageEntries });
        foreach (var node in nodes)
            ClientOn(node)(new Query(all, ReadMode.Stale, null, reply => answers[node] = $"{reply.Outcome} {Convert.ToHexString(reply.Payload.Span)}"));
        _simulation.RunUntil(() => answers.Count == nodes.Count, TimeSpan.FromMinutes(1));
        var other = answers.FirstOrDefault(answer => answer.Value != answers[nodes[0]]);
        return other.Value is null ? null : $"{nodes[0]} answers {answers[nodes[0]]}, {other.Key} answers {other.Value}";
    }

    /// <summary>The state in use on a node's disk.</summary>
    private List<KeyValuePair<byte[], byte[]>> State(SimNode node)
    {
        var used = new LogOnDisk(node, new GroupKeys(_settings.Id)).State;
        return [.. node.Disk.Scan(Table.State, used.Of([]), used.End).Select(pair => new KeyValuePair<byte[], byte[]>(used.Inner(pair.Key), pair.Value))];
    }

    // Replicas only stop where a lease may end in that time.
    private TimeSpan Hesitation(SimNodeContext context) =>
        _settings.HasLeases && (context.Id == _invariants.Reader || _settings.Reads is ReadGuard.Any)
            && context.Random.NextDouble() < Hesitations
        ? 3 * context.Random.NextDouble() * _settings.ElectionTimeout
        : TimeSpan.Zero;

    // Some prefetches outlast an election.
    private HesitantMachine NewMachine(SimNodeContext context) =>
        new(_machine(), () => Hesitation(context), duration => _invariants.OnQuery(context.Id, duration))
        {
            IsCold = () => _coldReads?.Chance(0.3) is true,
            WaitForDisk = () => _simulation.World.Block(_coldReads is null ? 0 : PrefetchTime(_coldReads).Ticks),
        };

    private TimeSpan PrefetchTime(SeededRandom random) =>
        random.Between(TimeSpan.Zero, random.Chance(0.02) ? 3 * _settings.ElectionTimeout : TimeSpan.FromMilliseconds(5));

    private void Start(SimNodeContext context)
    {
        _invariants.OnStart(context.Node);
        IsForgotten |= _directory is null && !_settings.IsLossy && !Primary.IsNone && _nodes.TrueForAll(node => new LogOnDisk(_simulation.Node(node), new GroupKeys(_settings.Id)).Genesis is null);
        var machine = _settingsAt(context, _settings) with
        {
            StateMachine = () => _invariants.Watched(context.Id, NewMachine(context)),
        };
        _invariants.Views?.OnStart(context.Id, machine);
        var node = Run(
            _simulation, context, _nodes, _directory is null ? [machine] : [machine, _directory], _levelKnown(context), _invariants.Views,
            (_, member, loss) => _options.IsReplaced(context.Id, member, loss));
        context.ActorOf(Akka.Actor.Props.Create(() => new Stopper(node.Replicas)), Stopper.Name);
        SimParts.PassHints(context, node);
        _started?.Invoke(this, context);
    }

    private void StartDirectory(SimNodeContext context) => Run(_simulation, context, _directory!.InitialMembers, [_directory], GroupLevel.Newest);

    /// <summary>Starts a node with replicas.</summary>
    internal static DiskNode Run(
        Simulation simulation, SimNodeContext context, IReadOnlyList<NodeId> nodes, IReadOnlyList<GroupSettings> groups, int levelKnown,
        ViewInvariants? views = null, Func<GroupId, MemberId, Epoch, bool>? isReplaced = null) => new(
        SimParts.Of(context, nodes) with
        {
            Disk = SimParts.DiskOf(simulation, context),
            Environment = shipped => shipped with
            {
                LevelKnown = levelKnown,
                IsReplaced = isReplaced ?? shipped.IsReplaced,
                ViewAuthority =
                    views is null ? shipped.ViewAuthority : client => new WatchedAuthority(shipped.ViewAuthority!(client), views),
            },
        },
        groups);
}

/// <summary>Stops a node in the ordinary way, like its program.</summary>
internal sealed class Stopper(IActorRef replicas) : UntypedActor
{
    public const string Name = "stopper";

    private Action _ready = () => { };

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Action ready:
                _ready = ready;
                replicas.Tell(PrepareToStop.Instance);
                break;
            case ReadyToStop: _ready(); break;
            default: Unhandled(message); break;
        }
    }
}

/// <summary>Connects the codec of a simulation with its group.</summary>
internal sealed class SimGroupOptions
{
    internal Action<ReplicationMessage> Observer { get; set; } = _ => { };

    /// <summary>True when the group may change its mode. It then has a directory, and the checks of single protocols give way to <see cref="ChangeInvariants"/>.</summary>
    internal bool ChangesMode { get; init; }

    /// <summary><see cref="ReplicationEnvironment.IsReplaced"/> as a node knows it; without a node, as the root does.</summary>
    internal Func<NodeId, MemberId, Epoch, bool> IsReplaced { get; set; } = (_, _, _) => false;

    /// <summary>Creates the key-value machine of a replica.</summary>
    internal Func<IStateMachine> Machine { get; init; } = () => new KeyValueMachine();

    /// <summary>Changes the group's settings for one run of a node, as in a rolling change.</summary>
    internal Func<SimNodeContext, GroupSettings, GroupSettings> SettingsAt { get; init; } = (_, settings) => settings;

    /// <summary>Simulation options with which every message between nodes passes the shipped wire codec. A broken invariant of a replica ends the run.</summary>
    public SimulationOptions Apply(SimulationOptions? options = null) => (options ?? new SimulationOptions()) with
    {
        Config = ActorsConfig.Default,
        FailOn = [typeof(InvariantViolation)],
        Codec = message =>
        {
            if (message is not ReplicationMessage replication)
                return message;
            Observer(replication);
            return SimWire.Pass(replication);
        },
    };
}
