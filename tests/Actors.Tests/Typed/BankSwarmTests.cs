using Actors.Membership;
using Actors.Swarms;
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
        // From 5.4 s to 6.5 s, n1 is alone in the view, and has committed entries that it has sent to no learner yet.
        const long Seed = 550093;
        var plan = new FaultPlan
        {
            Events =
            [
                Fault(FaultKind.Pause, "n2", at: 500, length: 2_700),
                Fault(FaultKind.Pause, "n3", at: 2_620, length: 4_000),
                Fault(FaultKind.SlowDisk, "n2", at: 3_200, length: 4_000) with { Amount = 0.03 },
                Fault(FaultKind.Wipe, "n1", at: 6_000, length: 1_500),
            ],
        };

        var run = BankSwarm.Run(Seed, new SwarmOptions(), plan, new SimulationOptions());

        Assert.Null(run.Failure);
        Assert.Contains(FaultKind.SlowDisk, run.Faults.Keys);
        Assert.DoesNotContain(FaultKind.Wipe, run.Faults.Keys);

        static FaultEvent Fault(FaultKind kind, string node, int at, int length) =>
            new(TimeSpan.FromMilliseconds(at), kind, [new NodeId(node)], TimeSpan.FromMilliseconds(length));
    }
}
