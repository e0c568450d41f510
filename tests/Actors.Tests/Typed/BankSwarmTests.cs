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

    [Fact, Gate]
    public void No_fault_wipes_the_only_copy_of_what_a_chain_has_committed()
    {
        // At this time of the plan, n1 is alone in the view, and has committed entries that it has sent to no learner yet.
        const long Seed = 550093;
        var alone = TimeSpan.FromSeconds(5.24);
        var plan = BankSwarm.Run(Seed, new SwarmOptions(), plan: null, new SimulationOptions()).Plan;
        plan = plan with { Events = [.. plan.Events.Select(each => each.Kind is FaultKind.Wipe ? each with { At = alone } : each)] };

        var run = BankSwarm.Run(Seed, new SwarmOptions(), plan, new SimulationOptions());

        Assert.Null(run.Failure);
        Assert.Contains(plan.Events, each => each.Kind is FaultKind.Wipe);
        Assert.DoesNotContain(FaultKind.Wipe, run.Faults.Keys);
    }
}
