using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>A view of two loses a disk while clients read and write. Faults hit the nodes while a learner takes the place.</summary>
internal sealed class DiskSwarm(Simulation simulation, SimGroupOptions wiring, SimGroup group, KeyValueLoad load)
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private static readonly FaultKind[] Kinds =
    [
        FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate, FaultKind.CutOneWay, FaultKind.Clog, FaultKind.DiskStall,
        FaultKind.FalseSuspicion,
    ];

    private readonly SeededRandom _random = simulation.RandomFor("disks");
    private readonly Dictionary<NodeId, long> _acknowledged = [];
    private (LogPosition At, IReadOnlyList<MemberId> Members) _newest = (default, []);

    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions trace)
    {
        var wiring = new SimGroupOptions();
        using var simulation = new Simulation(seed, wiring.Apply(trace));
        simulation.World.FailsOnDivergence = true;
        var group = new SimGroup(simulation, DrawSettings(simulation.RandomFor("swarm")), wiring);
        var load = new KeyValueLoad(simulation, simulation.RandomFor("load"))
        {
            Group = group,
            Crowd = 0,
            Onlooker = 0,
            Think = TimeSpan.FromMilliseconds(300),
            LongestValue = 0,
        };
        plan ??= options.Change(DrawPlan(group, simulation.RandomFor("plan")));
        SimulationFailedException? failure = null;
        try
        {
            new DiskSwarm(simulation, wiring, group, load).Play(plan);
        }
        catch (SimulationFailedException e)
        {
            failure = e;
        }

        return SwarmRun.Of(simulation, load.Known, failure, plan).WithoutUnreached();
    }

    private static GroupSettings DrawSettings(SeededRandom random)
    {
        var size = random.Chance(0.3) ? 2 : 3;
        return new GroupSettings
        {
            Id = new GroupId("swarm"),
            InitialMembers = [.. Enumerable.Range(1, size).Select(i => new NodeId($"n{i}"))],
            Commit = size == 2 && random.Chance(0.5) ? CommitRule.Majority : CommitRule.All,
            Reads = random.Chance(0.5) ? ReadGuard.Lease : ReadGuard.Barrier,
            HeartbeatInterval = TimeSpan.FromMilliseconds(100),
            KickAfter = TimeSpan.FromMilliseconds(300 + random.Next(700)),
            StateFlushInterval = TimeSpan.FromMilliseconds(1 + random.Next(200)),
            LogLimitBytes = random.Chance(0.5) ? 100 + random.Next(4_000) : 256 << 20,
            StateMachine = () => new KeyValueMachine(),
        };
    }

    private static FaultPlan DrawPlan(SimGroup group, SeededRandom random)
    {
        var mix = new FaultMix { Nodes = group.Nodes, Duration = Duration, LongestFault = Duration / 3, MaxEvents = 6, Kinds = Kinds };
        var plan = mix.Draw(random);
        return plan with { Events = [.. plan.Events.Select(e => random.Chance(0.5) ? e with { Upon = DrawMoment() } : e)] };

        FaultMoment DrawMoment() =>
            new(random.Chance(0.5) ? GroupMoment.TakingIn : GroupMoment.Proposal, random.Between(TimeSpan.Zero, 2 * plan.Link.MaxDelay));
    }

    private void Play(FaultPlan plan)
    {
        wiring.Observer += OnMessage;
        IActorRef observer = ActorRefs.Nobody;
        simulation.AddNode("clients", context =>
        {
            var props = GroupClient.Props(group.Settings.Id, group.Nodes, default, context.Peers, context.Clock, new ClientSettings());
            observer = context.ActorOf(props, "operator");
            CraqSwarm.StartClients(context, group, load);
        });
        simulation.RunUntil(() => group.LastAnswered > 0, Limit);
        var third = group.Nodes.Count > 2 ? ShrinkToTwo() : null;
        simulation.After(Within(Duration / 2), () => third?.End());
        simulation.Execute(plan);

        // A disk that is lost later may be the only one that knew of a commit. The group may then need an operator.
        var isSettled = _random.Chance(0.7);
        if (!isSettled)
            simulation.RunFor(Within(Duration));
        LoseDisk(_newest.Members[_random.Next(_newest.Members.Count)], livesOn: !isSettled);
        simulation.RunFor(Duration);
        simulation.Heal();
        if (isSettled)
        {
            GroupSwarm.Converge(simulation, group, load, observer, new SwarmOperator(simulation, group, observer, doesAll: false), []);
            GroupSwarm.AnswerWrite(simulation, observer);
        }
        else
        {
            simulation.RunFor(Duration);
        }

        simulation.RequireLinearizable(Linearizability.Check(new KeyValueModel(), load.History));
    }

    // In half of the runs, the last committed view that the third node knows is an earlier view of two, of which it is a member.
    private NetworkFault ShrinkToTwo()
    {
        var cut = LeaveOut(group.Nodes[_random.Next(group.Nodes.Count)]);
        if (_random.Chance(0.5))
            return cut;
        var backup = _newest.Members.First(member => member.Node != group.Primary).Node;
        cut.End();
        simulation.RunUntil(() => _newest.Members.Count == 3 && _acknowledged.GetValueOrDefault(backup) >= _newest.At.Index, Limit);
        var deaf = simulation.Network.CutOneWay(group.Primary, backup);
        simulation.RunFor(group.Settings.HeartbeatInterval);
        cut = LeaveOut(backup);
        deaf.End();
        return cut;
    }

    private NetworkFault LeaveOut(NodeId node)
    {
        var cut = simulation.Network.Isolate(node);
        simulation.RunUntil(() => _newest.Members.Count == 2, Limit);
        simulation.RunFor(group.Settings.ElectionTimeout);
        return cut;
    }

    // The nodes learn of the new disk at different times. The process with the old disk may still run then.
    private void LoseDisk(MemberId member, bool livesOn)
    {
        var knownAt = group.Nodes.ToDictionary(node => node, _ => simulation.Now + Within(Duration / 4));
        wiring.IsReplaced = (at, id, _) => id.Incarnation == member.Incarnation && (at.IsNone || simulation.Now >= knownAt[at]);
        if (livesOn)
            simulation.RunFor(Within(Duration / 2));
        var lost = simulation.Node(member.Node);
        if (lost.IsUp)
            lost.Crash();
        lost.Disk.Wipe();
        simulation.After(Within(Duration / 4), () => lost.RestartIfDown());
    }

    private TimeSpan Within(TimeSpan time) => _random.Between(TimeSpan.Zero, time);

    private void OnMessage(ReplicationMessage message)
    {
        if (message is Appended answer)
            _acknowledged[answer.From.Node] = answer.Durable;
        foreach (var entry in (message as Append)?.Entries ?? [])
        {
            if (entry.Kind is EntryKind.View && entry.Position > _newest.At)
                _newest = (entry.Position, ViewRecord.Decode(entry.Payload).View.Members);
        }
    }
}
