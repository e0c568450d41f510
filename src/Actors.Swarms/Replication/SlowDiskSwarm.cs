using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>
/// With default time-outs, one disk or all disks become slow. The group must stay calm, and answer in bounded time. Then it loses
/// another node, and meets random faults.
/// </summary>
internal sealed class SlowDiskSwarm(Simulation simulation, SimGroup group, KeyValueLoad load)
{
    private const string Progress = "Working Members Answer";

    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(4);

    private static readonly FaultKind[] Kinds =
        [FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate, FaultKind.CutOneWay, FaultKind.DiskStall, FaultKind.FalseSuspicion];

    private readonly SeededRandom _random = simulation.RandomFor("disks");
    private readonly SwarmClient _client = new(simulation, group, "A Well Member Is Awaited");
    private readonly PacedWrites _writes = new(simulation, group, TimeSpan.FromMilliseconds(200));

    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions trace)
    {
        var wiring = new SimGroupOptions();
        using var simulation = new Simulation(seed, wiring.Apply(trace));
        simulation.World.FailsOnDivergence = true;
        var group = new SimGroup(simulation, DrawSettings(simulation.RandomFor("swarm")), wiring);
        var load = new KeyValueLoad(simulation, simulation.RandomFor("load")) { Group = group, Crowd = 0, LongestValue = 0 };
        var mix = new FaultMix { Nodes = group.Nodes, Duration = Phase, LongestFault = Phase / 2, MaxEvents = 4, Kinds = Kinds };
        plan ??= options.Change(mix.Draw(simulation.RandomFor("plan")));
        SimulationFailedException? failure = null;
        try
        {
            new SlowDiskSwarm(simulation, group, load).Play(plan);
        }
        catch (SimulationFailedException e)
        {
            failure = e;
        }

        return SwarmRun.Of(simulation, load.Known, failure, plan).WithoutUnreached();
    }

    private static GroupSettings DrawSettings(SeededRandom random)
    {
        var settings = new GroupSettings
        {
            Id = new GroupId("swarm"),
            InitialMembers = [.. Enumerable.Range(1, random.Chance(0.8) ? 3 : 4 + random.Next(2)).Select(i => new NodeId($"n{i}"))],
            Reads = random.Chance(0.5) ? ReadGuard.Lease : ReadGuard.Barrier,
            LogLimitBytes = random.Chance(0.3) ? 20_000 : 256 << 20,
            StateMachine = () => new KeyValueMachine(),
        };
        return random.Next(6) switch
        {
            0 => settings with { Protocol = Protocol.Chain },
            1 => settings with { Authority = ViewAuthority.Directory, Reads = ReadGuard.Barrier },
            2 => settings with { Commit = CommitRule.Majority },
            _ => settings,
        };
    }

    private void Play(FaultPlan plan)
    {
        simulation.RunFor(Phase / 2);
        var slow = _random.Chance(0.3) ? default : Any(group.Nodes);
        var sync = TimeSpan.FromMilliseconds(slow.IsNone ? 200 + _random.Next(500) : 50 + _random.Next(250));
        if (slow.IsNone)
            SlowAll(sync);
        else
            SlowOne(slow, sync);
        simulation.AddNode("clients", context => CraqSwarm.StartClients(context, group, load));
        simulation.RunFor(Phase * _random.NextDouble() / 4);
        Lose(Any([.. group.Nodes.Where(node => node != slow)]), limit: Phase + (30 * sync));
        simulation.Execute(plan);
        simulation.RunFor(Phase);
        simulation.Heal();
        _writes.Stop();
        _client.Until(() => _client.IsWhole() && _client.Own(group.Primary) is { Trailing.Count: 0 });
        GroupSwarm.Converge(simulation, group, load, _writes.Client, new SwarmOperator(simulation, group, _writes.Client, false), []);
        simulation.RequireLinearizable(Linearizability.Check(new KeyValueModel(), load.History));
    }

    private void SlowAll(TimeSpan sync)
    {
        foreach (var node in simulation.Nodes)
            node.Disk.SyncsTake = sync * (0.9 + (0.2 * _random.NextDouble()));
        RequireCalm(3 * Phase, longestWrite: new ClientSettings().RequestTimeout);
    }

    private void SlowOne(NodeId node, TimeSpan sync)
    {
        simulation.Node(node).Disk.SyncsTake = sync;
        if (_writes.Measure(2 * Phase).Contains(TimeSpan.MaxValue))
            simulation.Fail(Progress, $"a write has failed, because the disk of {node} is slow");
        RequireCalm(Phase / 2, longestWrite: sync / 2);
        if (group.Primary == node && group.Settings.Commit is CommitRule.All)
            simulation.Fail("A Slow Primary Hands Over", $"{node} still leads");
    }

    private void RequireCalm(TimeSpan duration, TimeSpan longestWrite)
    {
        var epoch = group.Epoch;
        var longest = _writes.Measure(duration).Max();
        if (group.Epoch != epoch)
            simulation.Fail("Slow Disks Cause No Unrest", $"epoch {group.Epoch} has followed epoch {epoch}");
        if (longest > longestWrite)
            simulation.Fail(Progress, $"a write has failed, or has taken over {longestWrite.TotalMilliseconds} ms");
    }

    // The slow disks stay slow, also while the lost node catches up.
    private void Lose(NodeId id, TimeSpan limit)
    {
        var (node, until) = (simulation.Node(id), simulation.Now + limit);
        node.Crash();
        if (_random.Chance(0.5))
            node.Disk.Wipe();
        while (simulation.Now < until && _writes.Measure(Phase / 8).Contains(TimeSpan.MaxValue))
            continue;
        if (simulation.Now >= until)
            simulation.Fail(Progress, $"writes still fail or wait {limit.TotalSeconds} s after the loss of {id}");
        node.RestartIfDown();
        _client.Until(() => _client.Own(id)?.Role is ReplicaRole.Backup or ReplicaRole.Middle or ReplicaRole.Tail or ReplicaRole.Primary);
    }

    private NodeId Any(IReadOnlyList<NodeId> nodes) => nodes[_random.Next(nodes.Count)];
}
