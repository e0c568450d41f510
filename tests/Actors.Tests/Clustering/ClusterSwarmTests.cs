using Actors.TestKit;

namespace Actors.Tests.ClusteringTests;

/// <summary>Machines come and go in the simulator, under all faults at once.</summary>
public sealed class ClusterSwarmTests
{
    private const int SweptSeeds = 100;

    [Fact]
    public async Task Every_rule_holds_on_all_seeds() =>
        await (await Sweeps.RunAsync(Swarm.Cluster, SweptSeeds)).ShouldCoverAllCasesAsync(SweptSeeds);
}
