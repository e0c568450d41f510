using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>Tests a chain with <c>reads = any</c>. Most seeds are short runs that cut links off while clients read. The others are full runs of <see cref="GroupSwarm"/>.</summary>
internal static class CraqSwarm
{
    public const int FullRunEvery = 25;

    private const int Users = 4;
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(2.5);

    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions trace)
    {
        if (seed % FullRunEvery == 0)
            return GroupSwarm.Run(seed, options with { Protocol = Protocol.Chain, ReadsAnywhere = true }, plan, trace);
        var wiring = new SimGroupOptions { SettingsAt = UnequalLeases.Of(seed) };
        using var simulation = new Simulation(seed, wiring.Apply(trace));
        simulation.World.FailsOnDivergence = true;
        var group = new SimGroup(simulation, DrawSettings(simulation.RandomFor("swarm")), wiring, null, 0, 1, null);
        var load = new KeyValueLoad(simulation, simulation.RandomFor("load"))
        {
            Group = group,
            Crowd = 0,
            Onlooker = 0,
            Think = TimeSpan.FromMilliseconds(70),
            StaleReads = simulation.RandomFor("stale").Chance(0.25) ? 0.3 : 0,
            BarrierReads = 0.1,
            LongestValue = 0,
        };
        plan ??= options.Change(DrawPlan(group, simulation.RandomFor("plan")));
        SimulationFailedException? failure = null;
        try
        {
            simulation.RunUntil(() => !group.Primary.IsNone, TimeSpan.FromMinutes(1));
            simulation.AddNode("clients", context => StartClients(context, group, load));
            simulation.RunUntil(() => load.Known >= 3 * Users, TimeSpan.FromMinutes(1));
            simulation.Execute(plan);
            group.Hesitations = simulation.RandomFor("hesitations").Chance(0.3) ? 0.01 : 0;
            group.MaybeReadCold();
            simulation.RunFor(Duration);
            simulation.RequireLinearizable(Linearizability.Check(new KeyValueModel(), load.History), mustDecide: true);
        }
        catch (SimulationFailedException e)
        {
            failure = e;
        }

        return SwarmRun.Of(simulation, load.Known, failure, plan);
    }

    private static GroupSettings DrawSettings(SeededRandom random) => new()
    {
        Id = new GroupId("swarm"),
        InitialMembers = [.. Enumerable.Range(1, random.Chance(0.7) ? 3 : 4).Select(i => new NodeId($"n{i}"))],
        Protocol = Protocol.Chain,
        Reads = ReadGuard.Any,
        MinInView = 1 + random.Next(2),
        HeartbeatInterval = TimeSpan.FromMilliseconds(100),
        ElectionTimeout = TimeSpan.FromMilliseconds(400),
        KickAfter = TimeSpan.FromMilliseconds(400),
        LeaseDuration = TimeSpan.FromMilliseconds(250 + random.Next(130)),
        MaxClockDrift = 0.03,
        StateMachine = () => new KeyValueMachine(),
    };

    internal static void StartClients(SimNodeContext context, SimGroup group, KeyValueLoad load)
    {
        context.ActorOf(Props.Create(() => new LeaseProbe(group, context.Peers)), "probe");
        for (var user = 0; user < Users; user++)
        {
            var client = context.ActorOf(GroupClient.Props(group.Settings.Id, group.Nodes, default, context.Peers, context.Clock, new ClientSettings()), $"client-{user}");
            KeyValueWorkload.Start(context, load, user, message => client.Tell(message, ActorRefs.NoSender));
        }
    }

    /// <summary>One link loses the other links, and a little later the directory, while clients still reach it. Half of the plans have random faults too.</summary>
    private static FaultPlan DrawPlan(SimGroup group, SeededRandom random)
    {
        FaultKind[] kinds = [FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate, FaultKind.CutOneWay, FaultKind.Clog, FaultKind.ClockDrift];
        var plan = random.Chance(0.5)
            ? new FaultMix { Nodes = group.Nodes, Duration = Duration, LongestFault = Duration / 3, MaxEvents = 3, Kinds = kinds }.Draw(random)
            : new FaultPlan { Link = new LinkFaults { MaxDelay = TimeSpan.FromMilliseconds(1 + random.Next(20)), Reorder = 0.1, Duplicate = 0.02 } };
        var (link, at, lasts) = (group.Nodes[random.Next(group.Nodes.Count)], random.Between(TimeSpan.Zero, Duration / 3), random.Between(Duration / 5, Duration / 2));
        var cuts = group.Nodes.Where(node => node != link)
            .SelectMany(other => new FaultEvent[] { new(at, FaultKind.CutOneWay, [link, other], lasts), new(at, FaultKind.CutOneWay, [other, link], lasts) })
            .Append(new FaultEvent(at + random.Between(TimeSpan.Zero, group.Settings.KickAfter), FaultKind.CutOneWay, [link, group.DirectoryNodes[0]], lasts));
        return plan with { Events = [.. plan.Events.Concat(cuts).OrderBy(e => e.At)] };
    }
}
