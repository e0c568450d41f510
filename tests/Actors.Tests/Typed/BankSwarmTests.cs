using Actors.TestKit;

namespace Actors.Tests.TypedTests;

/// <summary>Messages and timers in the simulator, under all faults at once.</summary>
public sealed class BankSwarmTests
{
    private const int SweptSeeds = 12;

    [Fact]
    public async Task Every_rule_holds_on_all_seeds() =>
        await (await Sweeps.RunAsync(Swarm.Bank, SweptSeeds)).ShouldCoverAllCasesAsync(SweptSeeds);

    [Fact]
    public void A_primary_with_a_stalled_disk_offers_no_state_before_its_first_flush_is_stored() =>
        Assert.Null(BankSwarm.Run(874257856, new SwarmOptions(), plan: null, new SimulationOptions()).Failure);
}
