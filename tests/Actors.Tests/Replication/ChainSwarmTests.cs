using Actors.Replication;
using Actors.Swarms;

namespace Actors.Tests.ReplicationTests;

/// <summary>The released chain and its directory under seeded faults. SEEDS=5000 runs more seeds, and SEED=17 repeats one of them.</summary>
public sealed class ChainSwarmTests
{
    private const int SweptSeeds = 100;

    [Fact]
    public async Task Acknowledged_writes_survive_and_every_read_is_as_fresh_as_promised_on_all_seeds()
    {
        var sweep = await Sweeps.RunAsync(Swarm.Chain, SweptSeeds);

        Assert.InRange(sweep.FewestOperations, 200, long.MaxValue);
        Assert.InRange(sweep.FewestFaults, 3, long.MaxValue);
        if (sweep.Seeds >= 20)
            Assert.InRange(sweep.Sometimes[JoinInvariants.Remnant], 1, long.MaxValue);
    }

    [LongFact]
    public void Learners_that_wait_for_each_other_at_a_low_rate_of_transfer_all_join() =>
        Assert.Null(GroupSwarm.Run(933839290, new SwarmOptions { Protocol = Protocol.Chain }).Failure);

    [Theory, Gate]
    [InlineData(993)]       // a member that was given up answers stale reads before and after it puts its log aside
    [InlineData(4851)]      // the last node of the directory waits to join again when all others are lost
    public void A_chain_gets_over_rare_cases_of_an_accepted_loss(int seed) => Assert.Null(GroupSwarm.Run(seed, new SwarmOptions { Protocol = Protocol.Chain }).Failure);

    [Fact, Gate]
    public void A_new_tail_may_repeat_an_old_result_while_it_waits_for_the_lease_of_the_old_tail() => Assert.Null(GroupSwarm.Run(9637, new SwarmOptions { Protocol = Protocol.Chain }).Failure);

    [Fact, Gate]
    public void A_chain_goes_on_without_the_members_that_never_recover()
    {
        var run = GroupSwarm.Run(1, new SwarmOptions { Protocol = Protocol.Chain, Nodes = 5, Down = 2 });

        Assert.Null(run.Failure);
    }
}
