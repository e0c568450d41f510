using Actors.TestKit;

namespace Actors.Tests.ShardingTests;

/// <summary>Regions come, fail and go in the simulator.</summary>
public sealed class RegionSwarmTests
{
    private const int SweptSeeds = 40;

    [Fact]
    public async Task After_the_last_fault_each_promise_holds_or_the_status_names_it() =>
        await (await Sweeps.RunAsync(Swarm.Regions, SweptSeeds)).ShouldCoverAllCasesAsync(SweptSeeds);
}
