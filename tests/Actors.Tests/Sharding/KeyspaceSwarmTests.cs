using Actors.Swarms;

namespace Actors.Tests.ShardingTests;

/// <summary>Ranges and copies move in the simulator, under all faults at once.</summary>
public sealed class KeyspaceSwarmTests
{
    private const int SweptSeeds = 60;

    [Fact]
    public async Task Every_property_holds_on_all_seeds()
        => await (await Sweeps.RunAsync(Swarm.Keyspace, SweptSeeds)).ShouldCoverAllCasesAsync(SweptSeeds);
}
