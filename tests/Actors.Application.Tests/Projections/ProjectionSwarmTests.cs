using Actors.Museum;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Application.Tests;

public sealed class ProjectionSwarmTests
{
    [Fact]
    public void Each_event_counts_once_and_in_order_under_all_faults_and_a_seed_repeats_its_run()
    {
        var runs = SeedsAttribute.Swept(25).AsParallel().Select(seed => Run(seed)).ToList();

        Assert.All(runs, run => Assert.True(run.Failure is null, run.Failure?.Message));
        Assert.Equal(runs[0].TraceHash, Run(runs[0].Seed).TraceHash);
        if (runs.Count > 1)
            Assert.All(runs[0].Sometimes.Keys, what => Assert.Contains(runs, run => run.Sometimes[what] > 0));
    }

    private static SwarmRun Run(long seed) => ProjectionSwarm.Swarm.Run(seed, new SwarmOptions(), null, new SimulationOptions());
}
