using Actors.Edge.Simulation;
using Actors.TestKit;

namespace Actors.Edge.Tests;

public sealed class SwarmTests
{
    [Fact]
    public async Task The_network_keeps_its_promises_under_all_faults()
    {
        var sweep = new SwarmSweep(1, Environment.GetEnvironmentVariable("ACTORS_LONG_TESTS") == "1" ? 300 : 25) { Swarm = NetworkSwarm.Edges };

        await sweep.RunAsync();

        Assert.Empty(sweep.Violations.Select(run => run.Failure!.Message));
    }

    [Fact]
    public void The_same_seed_gives_the_same_run() => Assert.Single(Enumerable.Range(0, 3).Select(_ => NetworkSwarm.Edges.Run(7, new(), null, new()).TraceHash).Distinct());
}
