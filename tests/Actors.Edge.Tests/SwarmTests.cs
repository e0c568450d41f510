using Actors.Edge.Simulation;
using Actors.Swarms;

namespace Actors.Edge.Tests;

public sealed class SwarmTests
{
    [Fact]
    public async Task The_network_keeps_its_promises_under_all_faults()
    {
        var seeds = SeedsAttribute.Swept(Tiers.Current is Tier.Long ? 300 : 125);
        var sweep = new SwarmSweep(seeds[0], seeds[^1]) { Swarm = NetworkSwarm.Edges, TimeLimit = TimeSpan.FromMinutes(5) };

        await sweep.RunAsync();

        Assert.Empty(sweep.Violations.Select(run => run.Failure!.Message));
    }

    [Fact, Gate]
    public void The_same_seed_gives_the_same_run() => Assert.Single(Enumerable.Range(0, 3).Select(_ => NetworkSwarm.Edges.Run(7, new(), null, new()).TraceHash).Distinct());
}
