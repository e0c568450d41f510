using System.Text;
using Actors.Broadcast;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Order;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>A broadcast group in a simulation: the real participants on simulated nodes. Tests watch their messages and deliveries.</summary>
internal sealed class SimBroadcast
{
    private readonly Simulation _simulation;
    private readonly BroadcastSettings _settings;
    private readonly Action<SimBroadcast, SimNodeContext>? _started;
    private readonly Conspiracy? _liars;
    private readonly SeededRandom? _wrongClocks;
    private readonly Dictionary<NodeId, int> _sent = [];
    private readonly Dictionary<NodeId, ListState> _states = [];
    private readonly Dictionary<NodeId, BroadcastHandle> _handles = [];

    /// <summary>Adds a node for each member in <paramref name="settings"/> and starts the group on them.</summary>
    /// <param name="simulation">Created with options from <see cref="SimBroadcastOptions.Apply"/>.</param>
    /// <param name="settings">The group.</param>
    /// <param name="options">The options with which the simulation was created.</param>
    public SimBroadcast(Simulation simulation, BroadcastSettings settings, SimBroadcastOptions options) : this(simulation, settings, options, null)
    {
    }

    /// <param name="started">Called on each start of a node, to start more actors on it.</param>
    internal SimBroadcast(Simulation simulation, BroadcastSettings settings, SimBroadcastOptions options, Action<SimBroadcast, SimNodeContext>? started)
    {
        ArgumentNullException.ThrowIfNull(simulation);
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(options);
        (_simulation, _settings, _started) = (simulation, WithKeys(settings, default, 0).Validated(), started);
        _liars = options.Liars;
        _wrongClocks = options.HasWrongClocks ? simulation.RandomFor("wrong clocks") : null;
        KeepsState = settings.State is not null;
        Checker = new BroadcastChecker(simulation, settings.Spec, settings.Members);
        options.Observer = m => Sent?.Invoke(m);
        options.LogObserver = m => SentByLog?.Invoke(m);
        simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        foreach (var node in Nodes)
            simulation.AddNode(node.Value, Start);
    }

    /// <summary>The group's settings.</summary>
    public BroadcastSettings Settings => _settings;

    /// <summary>All nodes: the members, and those that may join.</summary>
    internal IReadOnlyList<NodeId> Nodes => [.. _settings.Members, .. _settings.MayJoin ?? []];

    internal BroadcastChecker Checker { get; }

    /// <summary>True when members keep a state. The simulation then replaces the state in the settings by its own.</summary>
    internal bool KeepsState { get; }

    /// <summary>The state of a node's present incarnation.</summary>
    internal ListState StateOf(NodeId node) => _states[node];

    /// <summary>The group, as the application on a node has it since the node's last start.</summary>
    internal IBroadcastGroup GroupAt(NodeId node) => _handles[node].Group(_settings.Id);

    /// <inheritdoc cref="BroadcastHandle.GroupWithBuffer"/>
    internal IBroadcastGroup GroupAt(NodeId node, int buffered) => _handles[node].GroupWithBuffer(_settings.Id, buffered);

    /// <inheritdoc cref="BroadcastHandle.TroubleOf"/>
    internal string? TroubleAt(NodeId node) => _handles[node].TroubleOf(_settings.Id);

    /// <summary>Called with every message that a node sends.</summary>
    internal Action<BroadcastMessage>? Sent { get; set; }

    /// <summary>Called with every message of the log that orders the group, if there is one.</summary>
    internal Action<ReplicationMessage>? SentByLog { get; set; }

    /// <summary>Broadcasts a unique text. Does nothing when the node is down.</summary>
    /// <returns>The text; null when the node is down.</returns>
    public string? Broadcast(NodeId node, int bytes = 0)
    {
        if (_simulation.Find(node) is not { IsUp: true, CurrentLife: { } life })
            return null;
        var text = $"{node}.{_sent[node] = _sent.GetValueOrDefault(node) + 1}".PadRight(bytes, ' ');
        Checker.OnBroadcast(node, life.Number, text);
        var buffer = Encoding.UTF8.GetBytes(text);
        _ = GroupAt(node).TryBroadcastAsync(buffer).ContinueWith(
            sent => Checker.OnResult(text, sent.Result.Result, sent.Result.Id),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        Array.Fill(buffer, (byte)'#');      // the application reuses its buffer
        return text;
    }

    /// <summary>Asks a node to add another one to the group, or to remove it. Does nothing when the node is down.</summary>
    internal void ChangeMembers(NodeId at, NodeId node, bool joins, Action<string> done)
    {
        if (_simulation.Find(at) is { IsUp: true } there)
            there.Actor(BroadcastNode.Name).Tell(new ForParticipant(_settings.Id, new ChangeMembers(node, joins, done)), ActorRefs.NoSender);
    }

    /// <summary>The members, as a running node knows them.</summary>
    internal BroadcastView MembersAt(NodeId node)
    {
        BroadcastView? view = null;
        _simulation.Node(node).Actor(BroadcastNode.Name).Tell(new ForParticipant(_settings.Id, new AskMembers(known => view = known)), ActorRefs.NoSender);
        _simulation.RunFor(TimeSpan.FromMilliseconds(1));
        return view!;
    }

    /// <summary>The texts that a node's present incarnation has delivered, in order.</summary>
    public IReadOnlyList<string> DeliveredBy(NodeId node) => Checker.DeliveredBy(node, _simulation.Node(node).CurrentLife!.Number);

    /// <summary>A difference between the states of two running members, or an error in one of them. Null for none.</summary>
    internal string? DifferenceOfStates()
    {
        var states = Checker.Members.Where(node => _simulation.Node(node).IsUp).Select(node => (Node: node, State: _states[node])).ToList();
        if (states.Find(each => each.State.OutOfTurn is not null) is { State: not null } wrong)
            return $"the state of {wrong.Node} took {wrong.State.OutOfTurn} out of turn";
        foreach (var (node, state) in states)
        {
            var (mine, first) = (state.Messages, states[0].State.Messages);
            if (_settings.Spec.IsTotal ? !mine.SequenceEqual(first) : !mine.Order().SequenceEqual(first.Order()))
                return $"the state of {node} has {mine.Count} messages and that of {states[0].Node} {first.Count}: {string.Join(", ", mine.Except(first).Concat(first.Except(mine)).Take(3))}";
        }

        return null;
    }

    /// <summary>Gives a member of a Byzantine group the keys of the simulation.</summary>
    private static BroadcastSettings WithKeys(BroadcastSettings settings, NodeId node, int life) => settings.Spec.IsByzantine ? settings with { Keys = new SimKeys(node, life) } : settings;

    private void Start(SimNodeContext context)
    {
        if (_liars?.Members.Contains(context.Id) is true)
        {
            _liars.Start(this, context);
            return;
        }

        if (context.Life > 1 && _wrongClocks is { } random && random.Chance(0.5))
            context.Node.Clock.WallOffset = TimeSpan.FromSeconds(random.Chance(0.5) ? 20 : 100_000) * ((random.NextDouble() * 2) - 1.5);
        var replicated = ReplicatedGroup();
        var disk = replicated is null ? null : SimParts.DiskOf(_simulation, context);
        var parts = SimParts.Of(context, Nodes) with { Disk = disk };
        var replicas = replicated is null ? ActorRefs.Nobody : new DiskNode(parts, [replicated]).Replicas;
        var settings = KeepsState ? _settings with { State = () => _states[context.Id] = new ListState(_simulation) } : _settings;
        var broadcast = new NodeBroadcast(parts, () => parts.Nodes, replicas, [WithKeys(settings, context.Id, context.Life)]);
        var node = broadcast.Participants;
        _handles[context.Id] = broadcast.Handle;
        if (_settings.Members.Count <= BroadcastSettings.MaxMembers)        // hints cost time for each pair of nodes, so a large group does without them
            context.OnHint(hint => Array.ForEach([replicas, node], to => to.Tell(new PeerHint(hint.Peer, hint.Suspected), sender: null)));
        var member = Checker.Begin(context.Id, context.Life);
        Listen(node, member, 0);
        _started?.Invoke(this, context);
    }

    private void Listen(IActorRef node, BroadcastChecker.Member member, long after) => node.Tell(
        new ForParticipant(_settings.Id, new Listen(after, member.OnDelivered, (completeAfter, _) =>
        {
            if (completeAfter == 0)     // the participant has restarted, because another member knows a later incarnation
            {
                Listen(node, Checker.Begin(member.Node, member.Life), 0);
                return;
            }

            member.OnDelivered(new Delivered(completeAfter, default, default) { Missed = completeAfter - after });
            Listen(node, member, completeAfter);
        })),
        ActorRefs.NoSender);

    /// <summary>The log that orders the group, or the register that holds its views. Null when it needs neither.</summary>
    private GroupSettings? ReplicatedGroup() =>
        _settings.Spec.OrderedBy is Orderer.Log
            ? ReplicatedOrderer.GroupFor(_settings.Id, _settings.Members, _settings.HeartbeatInterval, _settings.ElectionTimeout)
            : _settings.MayJoin is null ? null : ReplicatedRegister.GroupOn(ReplicatedRegister.Views, _settings.Members);
}

/// <summary>Connects a simulation's codec with the broadcast group in it.</summary>
internal sealed class SimBroadcastOptions
{
    /// <summary>The members that lie instead of running a participant. Null for none.</summary>
    internal Conspiracy? Liars { get; set; }

    /// <summary>True when every second restart has a wall clock that is wrong by up to two days. Most of these clocks are behind.</summary>
    internal bool HasWrongClocks { get; init; }

    internal Action<BroadcastMessage> Observer { get; set; } = _ => { };

    internal Action<ReplicationMessage> LogObserver { get; set; } = _ => { };

    /// <summary>Options that send every message between nodes through the real wire codec. A participant that finds its order broken fails the run.</summary>
    public SimulationOptions Apply(SimulationOptions? options = null) => (options ?? new SimulationOptions()) with
    {
        Config = ActorsConfig.Default,
        FailOn =
        [
            typeof(InvariantViolation), typeof(InvalidOperationException), typeof(NullReferenceException), typeof(ArgumentException),
            typeof(KeyNotFoundException), typeof(OrderRefusedException),
        ],
        Codec = message =>
        {
            switch (message)
            {
                case BroadcastMessage m:
                    Observer(m);
                    return BroadcastCodec.Decode(BroadcastCodec.Manifest(m), BroadcastCodec.Encode(m));
                case ReplicationMessage m:
                    LogObserver(m);
                    return SimWire.Pass(m);
                default:
                    return message;
            }
        },
    };
}
