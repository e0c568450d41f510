using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>A client writes more than some or all disks of a group can hold, while others work and faults hit the nodes.</summary>
internal sealed class SpaceSwarm(Simulation simulation, SimGroup group, KeyValueLoad load)
{
    private const int Values = 200;

    private static readonly string Value = new('x', (int)(2 * SimVolume.Reserve / Values));
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly FaultKind[] Kinds = [FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate, FaultKind.FalseSuspicion];

    private readonly SeededRandom _random = simulation.RandomFor("volumes");
    private readonly SwarmClient _client = new(simulation, group, "Progress With Full Disks");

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
            Think = TimeSpan.FromMilliseconds(500),
            LongestValue = 0,
        };
        var mix = new FaultMix { Nodes = group.Nodes, Duration = Values * Pause, LongestFault = 40 * Pause, MaxEvents = 4, Kinds = Kinds };
        plan ??= options.Change(mix.Draw(simulation.RandomFor("plan")));
        SimulationFailedException? failure = null;
        try
        {
            new SpaceSwarm(simulation, group, load).Play(plan);
        }
        catch (SimulationFailedException e)
        {
            failure = e;
        }

        // The group's checks also expect events that belong to the full swarm.
        var run = SwarmRun.Of(simulation, load.Known, failure, plan);
        return run with { Sometimes = run.Sometimes.Where(seen => seen.Value > 0).ToDictionary() };
    }

    // As on a real node, the data on its way to a disk must be far less than the reserve.
    private static GroupSettings DrawSettings(SeededRandom random)
    {
        var settings = new GroupSettings
        {
            Id = new GroupId("swarm"),
            InitialMembers = [.. Enumerable.Range(1, random.Chance(0.8) ? 3 : 5).Select(i => new NodeId($"n{i}"))],
            StateFlushInterval = TimeSpan.FromMilliseconds(1 + random.Next(5)),
            LogLimitBytes = 80_000 + random.Next(240_000),
            TransferChunkBytes = 16_000,
            WindowBytes = GroupSettings.MaxCommandBytesLimit,
            EventsKept = 4,
            StateMachine = () => new KeyValueMachine(),
        };
        return random.Next(4) switch
        {
            0 => settings with { Commit = CommitRule.Majority },
            1 => settings with { Protocol = Protocol.Chain },
            2 => settings with { Authority = ViewAuthority.Directory },
            _ => settings,
        };
    }

    private void Play(FaultPlan plan)
    {
        IActorRef observer = ActorRefs.Nobody;
        simulation.AddNode("clients", context =>
        {
            var props = GroupClient.Props(group.Settings.Id, group.Nodes, default, context.Peers, context.Clock, new ClientSettings());
            observer = context.ActorOf(props, "operator");
            CraqSwarm.StartClients(context, group, load);
        });
        _client.Write(AnyNode(), "first", "1");
        var small = group.Nodes.OrderBy(_ => _random.NextDouble()).Take(1 + _random.Next(group.Nodes.Count)).ToList();
        foreach (var node in small)
            SimVolume.LeaveFree(simulation, simulation.Node(node), 1.2 + (_random.NextDouble() / 2));
        simulation.Always("No Disk Overflows", () => small.TrueForAll(node => simulation.Node(node).Disk.Volume.Space?.Free >= 0));
        simulation.Execute(plan);
        for (var i = 0; i < Values; i++)
        {
            _client.TryWrite(AnyNode(), $"junk/{i}", Value, 4 * Pause);
            simulation.RunFor(Pause);
        }

        simulation.Heal();
        RequireProgress(takesData: group.Nodes.Count - small.Count >= Quorum.Majority(group.Nodes.Count));
        foreach (var node in small)
            SimVolume.LeaveFree(simulation, simulation.Node(node), 100);
        _client.Write(AnyNode(), "last", "1");
        GroupSwarm.Converge(simulation, group, load, observer, new SwarmOperator(simulation, group, observer, doesAll: false), []);
        simulation.RequireLinearizable(Linearizability.Check(new KeyValueModel(), load.History));
    }

    // Also the clients on a full node must get their answers.
    private void RequireProgress(bool takesData)
    {
        foreach (var (number, node) in group.Nodes.Index())
        {
            if (takesData)
                _client.Write(node, $"more/{number}", Value);
            _client.Delete(node, $"junk/{number}");
            _client.RequireKept(() => node, "Answered Writes Stay");
        }
    }

    private NodeId AnyNode() => group.Nodes[_random.Next(group.Nodes.Count)];
}
