using Actors.Replication;
using Actors.TestKit;
using Actors.Tests.SimulationTests;

namespace Actors.Tests.ReplicationTests;

/// <summary>The released chain and its directory under seeded faults. SEEDS=5000 runs more seeds, and SEED=17 repeats one of them.</summary>
public sealed class ChainSwarmTests
{
    private const int SweptSeeds = 100;

    [Fact]
    public async Task Acknowledged_writes_survive_and_every_read_is_as_fresh_as_promised_on_all_seeds()
    {
        var seeds = SeedsAttribute.Swept(SweptSeeds);
        var sweep = new SwarmSweep(seeds[0], seeds[^1]) { Swarm = Swarm.Chain, StopsAtFirst = true };

        await sweep.RunAsync();

        Assert.True(sweep.Violations is [], sweep.Violations is [var violation, ..] ? $"{violation.Failure!.Message}\nagain with: SEED={violation.Seed} dotnet test" : "");
        Assert.InRange(sweep.FewestOperations, 200, long.MaxValue);
        Assert.InRange(sweep.FewestFaults, 3, long.MaxValue);
    }

    /// <summary>With this seed, the last node of the directory waits to join again when all others are lost.</summary>
    [Fact]
    public void The_directory_continues_from_a_node_that_was_left_out() => Assert.Null(GroupSwarm.Run(4851, new SwarmOptions { Protocol = Protocol.Chain }).Failure);

    [Fact]
    public void A_chain_goes_on_without_the_members_that_never_recover()
    {
        var run = GroupSwarm.Run(1, new SwarmOptions { Protocol = Protocol.Chain, Nodes = 5, Down = 2 });

        Assert.Null(run.Failure);
    }
}
