using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>
/// Splits and merges the shards of a keyspace under all faults at once, while clients write, read, scan and watch. In half of the runs all
/// nodes believe that they lead. In some runs an operator drains nodes, or a shard loses a part of its log. The history of every key must
/// be linearizable across the groups that held it.
/// </summary>
internal sealed class KeyspaceSwarm
{
    private const string Name = "swarm";
    private const int MaxStates = 2_000_000;
    private const string Moved = "a range moved to another shard";
    private const string GivenUp = "a hand-over was given up";
    private const string Emptied = "a shard had no places left";
    private const string CopyMoved = "a copy of a shard moved to another node";
    private const string Reshaped = "the balancer split or merged a shard";
    private const string ChangeDuringCopy = "change of a key during its copy";

    /// <summary>The node outside. It has users, but no shards.</summary>
    private static readonly NodeId Client = new("client");

    /// <summary>Another node outside, in some runs. It holds a part of the near copies.</summary>
    private static readonly NodeId Neighbour = new("neighbour");

    /// <summary>The clients work for about this time.</summary>
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(10);

    private readonly Simulation _simulation;
    private readonly KeyValueLoad _load;
    private readonly KeyspaceSettings _settings;
    private readonly ShardHistory _history;
    private readonly List<NodeId> _hosts;   // the nodes that also have users
    private readonly int _users;            // on the node outside
    private readonly TimeSpan _pause;       // between two changes of the shards
    private readonly int _lookMs;           // a node looks for hand-overs within this time
    private readonly double _lateSteps;     // the share of steps of a hand-over that begin late, or whose answer is handled late, because the process is busy
    private readonly double _lateCopies;    // the share of requests of which another copy arrives, up to seconds later
    private readonly bool _hasOutages;      // all nodes restart during copies; the only mover is on the node outside, so that its copy continues
    private readonly bool _isToAndFro;      // the same range leaves a group and comes back, again and again
    private readonly bool _hasSleepyMover;
    private readonly bool _isDrained;       // an operator drains one node after the other, and silent nodes are replaced soon
    private readonly bool _reshapesItself;
    private readonly bool _allLead;
    private readonly bool _endsWithLoss;
    private readonly KeyspaceOperator _operator;
    private readonly Dictionary<NodeId, ClusterNode> _nodes = [];       // the latest run of each
    private bool _isCalm;                   // no new hand-over begins
    private KeyspaceEnd? _end;

    private KeyspaceSwarm(Simulation simulation)
    {
        _simulation = simulation;
        _load = new KeyValueLoad(simulation, simulation.RandomFor("load")) { Crowd = 0 };
        var random = simulation.RandomFor("swarm");
        _pause = TimeSpan.FromMilliseconds(100 + random.Next(1_500));
        _lookMs = 50 + random.Next(2_000);
        _lateSteps = random.Chance(0.5) ? 0 : 0.4 * random.NextDouble();
        _lateCopies = random.Chance(0.8) ? 0 : random.NextDouble();
        var notes = simulation.RandomFor("notes");
        _hasOutages = notes.Chance(0.2);
        _settings = DrawSettings(random) with { NoteBytes = !_hasOutages && notes.Chance(0.2) ? notes.Next(600) : ChangeNotes.MostBytes, SharesNearCopies = simulation.RandomFor("near").Chance(0.2) };
        _isToAndFro = !_hasOutages && simulation.RandomFor("shape").Chance(0.1);
        if (_isToAndFro)
            (_settings, _pause, _lookMs, _lateSteps) = (_settings with { Shards = 2 }, TimeSpan.FromMilliseconds(300), 200, 0);
        var more = simulation.RandomFor("operators");
        (_hasSleepyMover, _isDrained) = (more.Chance(0.3), more.Chance(0.15));
        _endsWithLoss = !_isDrained && _settings.Copies >= 3 && more.Chance(0.15);
        (_reshapesItself, _allLead) = (!_isDrained && !_endsWithLoss && !_isToAndFro && more.Chance(0.25), more.Chance(0.5));
        _history = new ShardHistory(simulation.World, ShardMap.Found(_settings)) { OnChangeDuringCopy = () => simulation.Moment(ChangeDuringCopy, Client) };
        _settings = WithPace(_settings, _load.LongestValue == 0 && random.Chance(0.8) ? 20 + random.Next(200) : 50_000, more) with
        {
            Zones = Outside.ToDictionary(node => node, _ => "near"),
        };
        _operator = new KeyspaceOperator(simulation, _settings, () => _isCalm);
        _hosts = [.. _settings.Nodes.Where(_ => random.Chance(0.5))];
        _users = 1 + random.Next(4);
        _load.Think = 0.7 * Duration * (_users + _hosts.Count) / _load.Operations;
        simulation.Sometimes(Moved);
        simulation.Sometimes(GivenUp);
        simulation.Sometimes(Emptied);
        simulation.Sometimes(CopyMoved);
        simulation.Sometimes(Reshaped);
        simulation.Sometimes(KeyspaceLoss.Forgotten);
    }

    private IReadOnlyList<NodeId> Outside => _settings.SharesNearCopies ? [Client, Neighbour] : [Client];

    /// <summary>Runs one seed.</summary>
    /// <param name="seed">Any number.</param>
    /// <param name="options">Values that the seed must not choose: loss and duplication.</param>
    /// <param name="plan">Faults to use instead of those that the seed chooses.</param>
    /// <param name="simulation">Trace settings.</param>
    /// <exception cref="ArgumentException">The options have members, but a keyspace has many groups.</exception>
    public static SwarmRun Run(long seed, SwarmOptions? options = null, FaultPlan? plan = null, SimulationOptions? simulation = null)
    {
        options ??= new SwarmOptions();
        if (options.Nodes is not null || options.Down > 0)
            throw new ArgumentException("Nodes and Down are for groups; a keyspace has many groups");
        using var run = new Simulation(seed, new SimGroupOptions().Apply(simulation));
        run.World.FailsOnDivergence = true;
        return new KeyspaceSwarm(run).Run(options, plan);
    }

    private SwarmRun Run(SwarmOptions options, FaultPlan? plan)
    {
        _simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        foreach (var node in _settings.Nodes)
            _simulation.AddNode(node.Value, StartNode);
        _simulation.AddNode(Client.Value, StartClient);
        if (_settings.SharesNearCopies)
            _simulation.AddNode(Neighbour.Value, context => StartOutside(context));
        plan ??= options.Change(DrawPlan(_simulation.RandomFor("plan")));
        try
        {
            _simulation.Execute(plan);
            foreach (var node in _lateCopies > 0 ? _settings.Nodes : [])
                _simulation.Network.SetFaults(Client, node, plan.Link with { Duplicate = _lateCopies, SlowDelay = TimeSpan.FromSeconds(3) });
            _simulation.RunUntil(() => _load.IsDone || _simulation.Now > Duration, 2 * Duration);
            _simulation.Heal();
            _isCalm = true;
            _load.Think = TimeSpan.FromMilliseconds(5);
            End(_end!, _nodes[Client]);
            _simulation.RequireLinearizable(Linearizability.Check(new KeyValueModel(), _load.History, MaxStates));
            return Result(null);
        }
        catch (SimulationFailedException failure)
        {
            return Result(failure);
        }

        SwarmRun Result(SimulationFailedException? failure) => SwarmRun.Of(_simulation, _load.Known, failure, plan);
    }

    private void End(KeyspaceEnd end, ClusterNode outside)
    {
        end.Require("Every Order Ends", () => Task.FromResult(_operator.IsIdle));
        if (_reshapesItself)
        {
            _simulation.RunFor(Duration / 2);       // only idle shards are merged
            end.Require("Balancing Ends", StopBalancingAsync);
        }

        end.Run();
        Note(outside.Balancers[0].Keyspace.Map!);
        if (_isDrained || _endsWithLoss)
            end.Require("Balancing Ends", () => _operator.IsBalancedAsync(outside));
        if (_endsWithLoss)
        {
            end.Require("Balancing Ends", StopBalancingAsync);
            new KeyspaceLoss(_simulation, outside, _nodes, _history, end).Run();
        }

        end.RequireAllInPlace();

        async Task<bool> StopBalancingAsync()
        {
            await outside.Admin.SetBalanceAsync(false).ConfigureAwait(false);
            return true;
        }
    }

    private FaultPlan DrawPlan(SeededRandom random)
    {
        if (_isToAndFro)
            return new FaultPlan();     // under faults, few ranges come back within a run
        var plan = new FaultMix
        {
            Nodes = _settings.Nodes,
            Bystanders = Outside,
            Duration = Duration,
            Kinds = [.. Enum.GetValues<FaultKind>().Where(kind => kind < FaultKind.HandOver && kind is not (FaultKind.Wipe or FaultKind.BitRot or FaultKind.DiskFull))],
        }.Draw(random);
        if (_hasOutages)
            return plan with { Events = [.. DrawOutages(random)] };
        return random.Chance(_settings.Copies == 1 ? 0.8 : 0.3) ? plan with { Events = [.. plan.Events.Concat(DrawRestarts(random)).OrderBy(item => item.At)] } : plan;
    }

    /// <summary>All nodes restart soon after a source has noted a change. The change is stored by then, and its note is lost.</summary>
    private IEnumerable<FaultEvent> DrawOutages(SeededRandom random)
    {
        for (var at = TimeSpan.Zero; at < Duration; at += random.Between(Duration / 10, Duration / 4))
        {
            var upon = new FaultMoment(ChangeDuringCopy, TimeSpan.FromMilliseconds(60 + random.Next(600)));
            foreach (var node in _settings.Nodes)
                yield return new FaultEvent(at, FaultKind.Crash, [node], TimeSpan.FromMilliseconds(1 + random.Next(50))) { Upon = upon };
        }
    }

    /// <summary>Nodes that restart quickly, so that the requests of a hand-over only wait.</summary>
    private IEnumerable<FaultEvent> DrawRestarts(SeededRandom random)
    {
        for (var i = 2 + random.Next(20); i > 0; i--)
            yield return new FaultEvent(random.Between(TimeSpan.Zero, Duration), FaultKind.Crash, [_settings.Nodes[random.Next(_settings.Nodes.Count)]], TimeSpan.FromMilliseconds(1 + random.Next(300)));
    }

    private static KeyspaceSettings DrawSettings(SeededRandom random)
    {
        var election = TimeSpan.FromMilliseconds(200 + random.Next(400));
        var nodes = 3 + random.Next(3);
        var commit = random.Chance(0.5) ? CommitRule.All : CommitRule.Majority;
        return new KeyspaceSettings
        {
            Name = Name,
            Shards = 1 + random.Next(4),
            Copies = random.Next(10) switch { 0 => 1, 1 => 1 + random.Next(nodes), _ => 3 },
            Nodes = [.. Enumerable.Range(1, nodes).Select(i => new NodeId($"n{i}"))],
            StateMachine = () => new KeyValueMachine(),
            Group = group => group with
            {
                Commit = commit,
                ElectionTimeout = election,
                HeartbeatInterval = election / 4,
                KickAfter = election * 2,
                StateFlushInterval = TimeSpan.FromMilliseconds(50),
                LogLimitBytes = 20_000,
            },
        }.Validated();
    }

    /// <summary>In some runs the balancer also splits and merges by itself, after a second and not after an hour.</summary>
    private KeyspaceSettings WithPace(KeyspaceSettings settings, int chunkBytes, SeededRandom random)
    {
        var pace = new ShardPace { HandOver = TimeSpan.FromMilliseconds(_lookMs / 2), ChunkBytes = chunkBytes };
        if (_isDrained || _reshapesItself)
            pace = pace with { Balance = TimeSpan.FromMilliseconds(500) };
        if (!_reshapesItself)
            return settings with { Pace = pace };
        var second = TimeSpan.FromSeconds(1);
        return settings with
        {
            Pace = pace with { MergeAfter = second, RetryAfter = second },
            SplitAboveBytes = random.Chance(0.6) ? 200 + random.Next(2_000) : settings.SplitAboveBytes,
        };
    }

    // ---- Nodes ----

    private void StartNode(SimNodeContext context)
    {
        var busy = new BusyProcess(context, () => 0, () => DelayMs(context, _lateSteps, 2_000));
        var (node, keyspace) = Start(context, context.Peers, busy.Before, believesItLeads: _hasOutages ? false : _allLead ? true : null);
        SimParts.PassHints(context, (DiskNode)node);
        context.Node.Disk.ReportsSizes = _reshapesItself;
        _operator.Reshape(node, context.Random, _pause * _settings.Nodes.Count * (_reshapesItself ? 3 : 1), _isToAndFro, Note);
        if (_hosts.IndexOf(context.Id) is >= 0 and var host)
            KeyValueWorkload.Start(context, _load, 100 + host, keyspace.Keys);
    }

    /// <summary>Builds the shipped node. It has a disk, unless it is outside and needs none to share near copies.</summary>
    private (ClusterNode Node, Keyspace Keyspace) Start(
        SimNodeContext context, IPeers peers, Func<Action<object>, Action<object>> between, bool? believesItLeads)
    {
        var parts = SimParts.Of(context, _settings.SharesNearCopies ? [.. _settings.Nodes, .. Outside] : _settings.Nodes, NoteLine) with
        {
            Peers = peers,
            Disk = _settings.SharesNearCopies || context.Id != Client ? SimParts.DiskOf(_simulation, context) : null,
            Between = send => between(message => send(Watched(message))),
            Leads = leads => _isCalm ? leads : believesItLeads ?? leads,
        };
        parts = _isDrained ? parts with { ReplaceAfter = TimeSpan.FromSeconds(2) } : parts;
        var maps = ReplicatedRegister.GroupOn(ShardMaps.Group, _settings.Nodes);
        var node = _nodes[context.Id] = parts.Disk is null ? new DisklessNode(parts, maps) : new DiskNode(parts, [maps]);
        return (node, node.AddKeyspace(_settings));
    }

    private object Watched(object message) => message is StartGroup { Settings: var group }
        ? new StartGroup(group with { StateMachine = () => _history.Watched(group.Id, group.StateMachine()) })
        : message;

    private void NoteLine(string line)
    {
        if (!line.StartsWith("balance: ", StringComparison.Ordinal) || line.Contains(" later: ", StringComparison.Ordinal))
            return;
        if (line.Contains(" leaves ", StringComparison.Ordinal))
            _simulation.Reached(CopyMoved);
        else if (line.Contains(" is split ", StringComparison.Ordinal) || line.EndsWith(" is merged", StringComparison.Ordinal))
            _simulation.Reached(Reshaped);
    }

    private void Note(ShardMap map)
    {
        _history.RequireWhole(map);
        if (map.Moves.Any(move => move.State is MoveState.Ended))
            _simulation.Reached(Moved);
        if (map.Moves.Any(move => move.State is MoveState.GivenUp))
            _simulation.Reached(GivenUp);
        if (map.Spares.Any(spare => !map.Moves.Any(move => move.IsUnderWay && move.Target == spare.Group)))
            _simulation.Reached(Emptied);
    }

    /// <summary>Starts users on a node without replicas.</summary>
    private void StartClient(SimNodeContext context)
    {
        var (node, keyspace) = StartOutside(context);
        for (var user = 1; user <= _users; user++)
            KeyValueWorkload.Start(context, _load, user, keyspace.Keys);
        if (_hasSleepyMover)
            StartSleepyMover(context, node);
        if (_isDrained)
            _operator.Drain(node);
        var reader = new KeyspaceReader(_simulation, _history, keyspace, _load.KeyNames, context);
        reader.Start(Begin);
        _end = new KeyspaceEnd(_simulation, keyspace, _history, _load, reader);
    }

    private void StartSleepyMover(SimNodeContext context, ClusterNode node)
    {
        var mover = new SleepyMover(_simulation.RandomFor("sleepy mover"));
        _history.OnStep += mover.Note;
        _history.OnServesOthers += group => Soon(group, mover.Wake);
        _history.OnStep += (group, step) => Soon(group, (RangeStepKind)step[0] is RangeStepKind.Add ? mover.WakeRemoval : null);

        void Soon(GroupId group, Action<IReplicatedGroup>? wake)
        {
            if (wake is not null && (!_settings.SharesNearCopies || node.SettingsOf(group) is not null))
                context.After(TimeSpan.Zero, () => wake(node.Connect(group)));
        }
    }

    private (ClusterNode Node, Keyspace Keyspace) StartOutside(SimNodeContext context)
    {
        var (peers, moves) = (new EchoingPeers(context), _hasOutages && context.Id == Client);
        _history.OnServesOthers += peers.Echo;
        var busy = new BusyProcess(context, () => DelayMs(context, _lateSteps / 4, 500), () => DelayMs(context, moves ? 1 : 0, 100))
        {
            MapPause = moves || context.Random.Next(4) == 0 ? null : TimeSpan.FromMilliseconds(context.Random.Next(5_000)),
        };
        var (node, keyspace) = Start(context, peers, send => busy.Before(message => send(peers.Watched(message))), moves);
        if (!_settings.SharesNearCopies && context.Random.Next(2) == 0)
            keyspace.Holds = _ => true;     // as a client that knows only the name of the keyspace, and keeps no copies
        return (node, keyspace);
    }

    /// <summary>How long a busy process leaves a task alone; usually 0.</summary>
    private int DelayMs(SimNodeContext context, double share, int longest) => !_isCalm && context.Random.NextDouble() < share ? context.Random.Next(longest) : 0;

    /// <summary>Begins a task. An exception that it does not handle ends the run.</summary>
    private void Begin(Func<Task> task)
    {
        _ = RunAsync();

        async Task RunAsync()
        {
            try
            {
                await task().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                _simulation.World.Fail("Tasks Handle Their Exceptions", $"{e}");
            }
        }
    }
}
