using Actors.Broadcast;
using Actors.Membership;

namespace Actors.Swarms;

/// <summary>One cheap run of a swarm: some broadcasts during a few seconds of faults, and then the checks of a healed group.</summary>
internal sealed class ShortBroadcastRun : IDisposable
{
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);

    public ShortBroadcastRun(long seed, SimulationOptions options, IEnumerable<string> sometimes)
    {
        Simulation = new Simulation(seed, Wiring.Apply(options));
        Random = Simulation.RandomFor("swarm");
        foreach (var name in sometimes.Append("a member missed what was cut"))
            Simulation.Sometimes(name);
    }

    public SimBroadcastOptions Wiring { get; } = new() { HasWrongClocks = true };

    public Simulation Simulation { get; }

    public SeededRandom Random { get; }

    /// <summary>A group of one of the sizes, with its members in a random order.</summary>
    public BroadcastSettings DrawSettings(BroadcastSpec spec, params int[] sizes)
    {
        var members = Enumerable.Range(1, sizes[Random.Next(sizes.Length)]).Select(i => new NodeId($"n{i}")).ToArray();
        Random.Shuffle(members);
        return new BroadcastSettings
        {
            Id = new GroupId("swarm"),
            Members = members,
            Spec = spec,
            DigestInterval = TimeSpan.FromMilliseconds(300 + Random.Next(700)),
            BatchDelay = TimeSpan.FromMilliseconds(Random.Chance(0.7) ? 0 : 1 + Random.Next(50)),
            MinRetransmit = TimeSpan.FromMilliseconds(30 + Random.Next(70)),
        };
    }

    /// <summary>Omission faults among <paramref name="nodes"/>, and one crash of each of <paramref name="crashing"/>.</summary>
    public FaultPlan DrawPlan(IReadOnlyList<NodeId> nodes, IEnumerable<NodeId> crashing)
    {
        var random = Simulation.RandomFor("plan");
        var plan = new FaultMix { Nodes = nodes, Duration = Duration, MaxEvents = 5, Kinds = BroadcastSwarm.Omissions }.Draw(random);
        var crashes = crashing.Select(node => new FaultEvent(random.Between(TimeSpan.Zero, Duration), FaultKind.Crash, [node], random.Between(TimeSpan.Zero, Duration)));
        return plan with { Events = [.. plan.Events.Concat(crashes).OrderBy(e => e.At)] };
    }

    /// <summary>Plans an action for so many random moments of the run.</summary>
    public void Scatter(int times, Action action)
    {
        for (var i = 0; i < times; i++)
            Simulation.After(Random.Between(TimeSpan.Zero, Duration), action);
    }

    /// <param name="healed">Called when the faults have ended.</param>
    public SwarmRun Play(SimBroadcast group, FaultPlan plan, Action healed)
    {
        var nemesis = new Nemesis(Simulation, () => default, null);
        SimulationFailedException? failure = null;
        try
        {
            Simulation.RunFor(TimeSpan.FromMilliseconds(Random.Next(100)));
            nemesis.Begin(plan);
            Simulation.RunFor(Duration);
            nemesis.Stop();
            Simulation.Heal();
            healed();
            BroadcastSwarm.Converge(Simulation, group);
        }
        catch (SimulationFailedException e)
        {
            failure = e;
        }

        return SwarmRun.Of(Simulation, group.Checker.Deliveries, failure, plan) with { Faults = nemesis.Counts };
    }

    public void Dispose() => Simulation.Dispose();
}
