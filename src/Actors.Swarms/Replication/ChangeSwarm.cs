using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>An operator changes a group's mode again and again while clients read and write. Faults hit the members and the directory, many of them in the middle of a change.</summary>
internal static class ChangeSwarm
{
    /// <summary>All modes of a durable group.</summary>
    public static readonly IReadOnlyList<GroupMode> Modes =
    [
        new(Protocol.PrimaryBackup, CommitRule.All, ViewAuthority.Self, ReadGuard.Barrier),
        new(Protocol.PrimaryBackup, CommitRule.All, ViewAuthority.Self, ReadGuard.Lease),
        new(Protocol.PrimaryBackup, CommitRule.Majority, ViewAuthority.Self, ReadGuard.Barrier),
        new(Protocol.PrimaryBackup, CommitRule.Majority, ViewAuthority.Self, ReadGuard.Lease),
        new(Protocol.PrimaryBackup, CommitRule.All, ViewAuthority.Directory, ReadGuard.Barrier),
        new(Protocol.Chain, CommitRule.All, ViewAuthority.Directory, ReadGuard.Barrier),
        new(Protocol.Chain, CommitRule.All, ViewAuthority.Directory, ReadGuard.Lease),
        new(Protocol.Chain, CommitRule.All, ViewAuthority.Directory, ReadGuard.Any),
    ];

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(6);

    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions trace)
    {
        var wiring = new SimGroupOptions { ChangesMode = true };
        using var simulation = new Simulation(seed, wiring.Apply(trace));
        simulation.World.FailsOnDivergence = true;
        var random = simulation.RandomFor("swarm");
        var group = new SimGroup(simulation, DrawSettings(random), wiring, (group, context) => context.After(Duration / 4, () => group.Watch(context)), random.Chance(0.2) ? 1 : 0, random.Chance(0.7) ? 1 : 3);
        var load = new KeyValueLoad(simulation, simulation.RandomFor("load")) { Group = group, Crowd = 0, Onlooker = 0, Think = TimeSpan.FromMilliseconds(120), LongestValue = 0 };
        plan ??= options.Change(DrawPlan(group, simulation.RandomFor("plan")));
        SimulationFailedException? failure = null;
        try
        {
            Play(simulation, group, load, plan);
        }
        catch (SimulationFailedException e)
        {
            failure = e;
        }

        return SwarmRun.Of(simulation, load.Known, failure, plan);
    }

    private static void Play(Simulation simulation, SimGroup group, KeyValueLoad load, FaultPlan plan)
    {
        IActorRef observer = ActorRefs.Nobody;
        simulation.AddNode("clients", context =>
        {
            observer = context.ActorOf(GroupClient.Props(group.Settings.Id, group.Nodes, default, context.Peers, context.Clock, new ClientSettings()), "operator");
            CraqSwarm.StartClients(context, group, load);
        });
        simulation.RunUntil(() => group.LastAnswered > 0, TimeSpan.FromMinutes(1));
        var (operators, random) = (new SwarmOperator(simulation, group, observer, doesAll: false), simulation.RandomFor("changes"));
        simulation.Execute(plan, Leader, operators.Begin);
        for (var end = simulation.Now + Duration; simulation.Now < end; simulation.RunFor(random.Between(TimeSpan.Zero, Duration / 10)))
            Change();
        simulation.Heal();
        operators.Stop();
        GroupSwarm.Converge(simulation, group, load, observer, operators, []);
        if (group.Nodes.Count > Math.Max(2, group.Settings.MinInView) && random.Chance(0.5))
        {
            // A disk is lost only now, because a smaller view may need it.
            var wipe = new FaultEvent(random.Between(TimeSpan.Zero, Duration / 300), FaultKind.Wipe, [group.Nodes[random.Next(group.Nodes.Count)]], random.Between(TimeSpan.Zero, Duration / 6));
            simulation.Execute(new FaultPlan { Events = [wipe] });
            Change();
            GroupSwarm.Converge(simulation, group, load, observer, operators, []);
        }

        GroupSwarm.AnswerWrite(simulation, observer);
        simulation.RequireLinearizable(Linearizability.Check(new KeyValueModel(), load.History), mustDecide: true);

        void Change()
        {
            var (protocol, commit, authority, reads) = Modes[random.Next(Modes.Count)];
            observer.Tell(new ChangeMode(Leader(), new ModeChange(protocol, commit, authority, reads), _ => { }), ActorRefs.NoSender);
        }

        NodeId Leader() => group.Primary.IsNone ? group.Nodes[0] : group.Primary;       // a single member sends no message that shows its role
    }

    private static GroupSettings DrawSettings(SeededRandom random)
    {
        int[] sizes = [1, 2, 3, 3, 3, 3, 3, 4, 4, 5];
        var size = sizes[random.Next(sizes.Length)];
        return Modes[random.Next(Modes.Count)].ApplyTo(new GroupSettings
        {
            Id = new GroupId("swarm"),
            InitialMembers = [.. Enumerable.Range(1, size).Select(i => new NodeId($"n{i}"))],
            MinInView = 1 + random.Next(Math.Min(3, size)),
            HeartbeatInterval = TimeSpan.FromMilliseconds(100),
            KickAfter = TimeSpan.FromMilliseconds(300 + random.Next(700)),
            MaxClockDrift = 0.03,
            StateFlushInterval = TimeSpan.FromMilliseconds(1 + random.Next(200)),
            LogLimitBytes = random.Chance(0.5) ? 100 + random.Next(4_000) : 256 << 20,
            StateMachine = () => new KeyValueMachine(),
        });
    }

    private static FaultPlan DrawPlan(SimGroup group, SeededRandom random)
    {
        FaultKind[] kinds = [FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate, FaultKind.Partition, FaultKind.CutOneWay, FaultKind.Clog, FaultKind.DiskStall, FaultKind.ClockDrift, FaultKind.FalseSuspicion];
        var plan = new FaultMix { Nodes = [.. group.Nodes, .. group.DirectoryNodes], Duration = Duration, LongestFault = Duration / 2, MaxEvents = 8, Kinds = kinds, TargetsLeader = true }.Draw(random);
        var events = plan.Events.Append(new FaultEvent(random.Between(TimeSpan.Zero, Duration), FaultKind.HandOver, [default], TimeSpan.FromMilliseconds(1)));
        return plan with { Events = [.. events.Select(e => random.Chance(0.7) ? e with { Upon = DrawMoment() } : e).OrderBy(e => e.At)] };

        FaultMoment DrawMoment() => new(random.Chance(0.5) ? GroupMoment.Closing : GroupMoment.Activation, random.Chance(0.3) ? TimeSpan.Zero : random.Between(TimeSpan.Zero, 4 * plan.Link.MaxDelay));
    }
}
