using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;

namespace Actors.Swarms;

/// <summary>
/// Runs a <see cref="Lottery"/> with random results in a group that changes its protocol, in a lossy group, or in a keyspace whose shards
/// change. Some runs begin with a class that runs on every replica, and switch. At the end a node loses its disk.
/// </summary>
internal sealed class RunOnceSwarm : WholeNodeSwarm
{
    private const string Name = "lottery";
    private const string Changed = "a group changed its protocol";
    private const string MetMove = "a command met a hand-over";
    private const string Purged = "a purge was committed";
    private const string Lossy = "a lossy group ran once";
    private const string WipedAfterSwitch = "a node lost its disk after the switch";

    private static readonly GroupId Group = new(Name);
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(10);

    private readonly Shape _shape;
    private readonly bool _switches;
    private readonly bool _purges;
    private readonly Rollout _rollout;
    private readonly LotteryClients[] _clients;
    private NodeId _leader;     // the last node that ordered a command
    private int _ids;

    private RunOnceSwarm(SimCluster cluster)
        : base(cluster)
    {
        _shape = Any([Shape.Group, Shape.Group, Shape.Group, Shape.Keyspace, Shape.Keyspace, Shape.LossyGroup]);
        _switches = _random.Chance(0.4);
        _purges = _random.Chance(0.3);
        var states = new StateHistory(_simulation) { OnLookAhead = node => _leader = node };
        cluster.Settings = DrawSettings() with { Parts = parts => states.Watch(SimSettings.WithPatientRoot(parts)) };
        _rollout = new Rollout(_simulation, cluster.Settings.InitialNodes, _switches ? AppRelease.Everywhere : AppRelease.Random);
        _clients = [.. Enumerable.Range(0, _shape is Shape.Keyspace ? 6 : 1).Select(key => new LotteryClients(_simulation, $"{key}"))];
        Array.ForEach(
            [Changed, MetMove, Purged, Lossy, WipedAfterSwitch, LotteryClients.Threw, LotteryClients.Repeated, LotteryClients.Mixed],
            _simulation.Sometimes);
    }

    private enum Shape
    {
        Group,
        LossyGroup,
        Keyspace,
    }

    protected override int Answers => _clients.Sum(clients => clients.Answers);

    /// <inheritdoc cref="BackupSwarm.Run"/>
    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation)
    {
        if (options.Nodes is not null || options.Down > 0)
            throw new ArgumentException("Nodes and Down are for single groups; run-once needs a whole cluster");
        using var cluster = new SimCluster(seed, new SimSettings(), simulation);
        cluster.Simulation.World.FailsOnDivergence = true;
        var swarm = new RunOnceSwarm(cluster);

        // No disk is damaged yet, so that no group needs an operator.
        var mix = new FaultMix { Nodes = cluster.Settings.InitialNodes, Duration = Duration, MaxEvents = 6, MaxDamaged = 0 };
        plan ??= options.Change((mix with { TargetsLeader = true }).Draw(cluster.Simulation.RandomFor("plan")));
        return swarm.Run(plan, () => swarm.Play(plan));
    }

    protected override bool IsExpected(Exception thrown) =>
        base.IsExpected(thrown) || (_shape is Shape.LossyGroup && thrown is SupersededException);

    private SimSettings DrawSettings()
    {
        var logLimit = Any([4_000, 256 << 20]);     // only the switch or a purge cuts the long log
        var commit = Any([CommitRule.All, CommitRule.Majority]);
        var mode = Any(ChangeSwarm.Modes);
        return _shape switch
        {
            Shape.Group => SimSettings.Of(3).WithCopies(Name, group => mode.ApplyTo(Durable(group))) with { HasDirectory = true },
            Shape.Keyspace => SimSettings.Of(Any([3, 4])).WithKeyspace(Name, Any([1, 2]), Durable),
            _ => SimSettings.Of(3).WithCopies(
                Name, group => group with { Commit = CommitRule.One, Durability = Durability.Memory, Reads = ReadGuard.Stale }),
        };

        GroupSettings Durable(GroupSettings group) =>
            group with { Commit = commit, LogLimitBytes = logLimit, LeaseDuration = 3 * group.HeartbeatInterval };
    }

    private void Play(FaultPlan plan)
    {
        foreach (var name in _cluster.Settings.InitialNodes)
            _cluster.Add(name.Value, _cluster.Settings.WithMachine(() => new Lottery(_rollout.CodeOn(name))));
        CheckLotteries();
        _simulation.Execute(plan, () => _leader);
        if (_switches)
            _rollout.Switch(() => Work(Seconds(0.5, 2)), AwaitSwitch);
        Work(_switches ? Duration / 2 : Duration);
        Heal();
        AwaitWhole();
        if (_shape is Shape.Group)
            ReplaceEntriesOfLeader();
        Any(_cluster.Members).StartEmpty();
        if (_switches)
            _simulation.Reached(WipedAfterSwitch);
        Submit();
        AwaitWhole();
        CheckLotteries();
        CheckReplicas();
        RequireNoThrow();
    }

    /// <summary>A leader loses some entries, and leads again. Under load, the real state would overtake its look-ahead by then.</summary>
    private void ReplaceEntriesOfLeader()
    {
        if (ReplicaStatus.LeaderIn(Ask(node => node.Admin.StatusAsync(Group))) is not { Node: var name })
            return;
        var (leader, clients) = (_cluster[name.Value].Node, _clients[0]);
        var isolation = _simulation.Network.Isolate(name);
        for (var left = 2 + _random.Next(4); left > 0; left--)
            leader.Jobs.Start("submit", _ => clients.SubmitAsync(LotteryAt(leader, clients), ++_ids, hasToken: false, Seconds(0.1, 0.5)));
        _simulation.RunFor(Seconds(2, 3));
        isolation.End();
        AwaitWhole();
        Start(node => node.Admin.HandOverAsync(Group, name));
        _simulation.RunFor(Seconds(0.5, 1));
        Submit();
        _simulation.RunFor(Seconds(0.1, 0.5));
        AwaitWhole();
    }

    private void AwaitWhole() => _cluster.Require("The Cluster Becomes Whole", new ClusterHealth(_cluster).Weakness);

    private void AwaitSwitch()
    {
        var calm = _simulation.Now + Duration;
        _cluster.Require("The Switch Ends", () =>
        {
            if (_simulation.Now > calm)
                Heal();
            else
                Work(Seconds(0, 2));
            return Rollout.WhyNotSwitched(_cluster);
        });
    }

    private void Work(TimeSpan duration)
    {
        for (var end = _simulation.Now + duration; _simulation.Now < end; _simulation.RunFor(Seconds(0, 0.6)))
        {
            if (_random.Chance(0.15))
                Start(OperateAsync);
            if (!_leader.IsNone && _random.Chance(0.04))
                _simulation.After(Seconds(1, 3), _simulation.Network.Isolate(_leader).End);     // its next entries are replaced
            Submit();
        }
    }

    // The commands come close together, so that some run ahead while others commit.
    private void Submit()
    {
        for (var left = 1 + _random.Next(6); left > 0; left--)
        {
            var (id, clients, hasToken) = (++_ids, Any(_clients), _random.Chance(0.3));
            _simulation.After(Seconds(0, 0.01), Send);
            if (hasToken)
                _simulation.After(Seconds(0, Any([0.01, 1])), Send);

            void Send() => Start(node => clients.SubmitAsync(LotteryAt(node, clients), id, hasToken));
        }

        if (_shape is Shape.Keyspace && IsMoving(Name))
            _simulation.Reached(MetMove);
    }

    private Task OperateAsync(ClusterNode node) => _shape switch
    {
        _ when _purges && _random.Chance(0.3) => PurgeAsync(node),
        Shape.Keyspace => ReshapeAsync(node, Name),
        Shape.Group when _random.Chance(0.5) => ChangeModeAsync(node),
        _ => node.Admin.HandOverAsync(Group, Any(_cluster.Members).Name),
    };

    private async Task PurgeAsync(ClusterNode node)
    {
        if (GroupsAt(node) is not [_, ..] groups)
            return;
        await node.ClientOf(Any(groups)).Operations.BeginPurgeAsync(default).ConfigureAwait(false);
        _simulation.Reached(Purged);
    }

    private async Task ChangeModeAsync(ClusterNode node)
    {
        var before = ReplicaStatus.LeaderIn(await node.Admin.StatusAsync(Group).ConfigureAwait(false));
        var (protocol, commit, authority, reads) = Any(ChangeSwarm.Modes);
        await node.Admin.ChangeAsync(Group, new ModeChange(protocol, commit, authority, reads)).ConfigureAwait(false);
        if (before is { Execution: Execution.Once, Mode: { } mode } && mode.Protocol != protocol)
            _simulation.Reached(Changed);
    }

    private List<GroupId> GroupsAt(ClusterNode node) =>
        _shape is Shape.Keyspace ? [.. MapOf(node, Name)?.Shards.Select(shard => shard.Group) ?? []] : [Group];

    private TypedGroup<int, Ticket> LotteryAt(ClusterNode node, LotteryClients clients) =>
        new(_shape is Shape.Keyspace ? node.Replication.Keyspace(Name).Of(clients.Key) : node.ClientOf(Group));

    private void CheckLotteries()
    {
        foreach (var clients in _clients)
        {
            var tickets = Ask(node => clients.ReadAsync(LotteryAt(node, clients)));
            clients.CheckReads(tickets);
            if (_shape is not Shape.LossyGroup)
                clients.CheckReplies(tickets);
            else if (tickets.Any(ticket => ticket.Receipt > 0))
                _simulation.Reached(Lossy);
        }
    }

    private void CheckReplicas()
    {
        foreach (var group in GroupsAt(Awake[0].Node))
        {
            var check = Ask(node => node.Admin.VerifyAsync(group));
            if (!check.Agree)
                _simulation.Fail("Replicas Are Equal", $"{group} differs in {string.Join(", ", check.Differences.Select(key => key.Key))}");
        }
    }

    /// <summary>Repeats a request until it has an answer.</summary>
    private T Ask<T>(Func<ClusterNode, Task<T>> request)
    {
        T answer = default!;
        _cluster.Require("The Lottery Answers", () =>
        {
            try
            {
                answer = _cluster.Await(request(Any(Awake).Node));
                return null;
            }
            catch (OperationFailedException e)
            {
                return e.Message;
            }
        });
        return answer;
    }
}
