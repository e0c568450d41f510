using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.TypedTests;

/// <summary>Groups and keyspaces with random results in the simulator, under all faults at once.</summary>
public sealed class RunOnceSwarmTests
{
    private const int SweptSeeds = 10;

    [Fact]
    public async Task Every_rule_holds_on_all_seeds() =>
        await (await Sweeps.RunAsync(Swarm.RunOnce, SweptSeeds)).ShouldCoverAllCasesAsync(SweptSeeds);

    [Fact, Gate]
    public void A_seed_repeats_its_random_results()
    {
        Assert.Equal(Run().TraceHash, Run().TraceHash);

        static SwarmRun Run() => Swarm.RunOnce.Run(1, new SwarmOptions(), null, new SimulationOptions());
    }
}
