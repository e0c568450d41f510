using Actors.Swarms;

namespace Actors.Tests.DeliveryTests;

/// <summary>The shipped actors of a link under seeded faults. SEEDS=5000 runs more seeds, and SEED=17 repeats one of them.</summary>
public sealed class DeliverySwarmTests
{
    private const int SweptSeeds = 600;

    [Fact]
    public async Task Links_keep_their_promises_on_all_seeds_and_the_sweep_covers_all_cases()
    {
        var sweep = await Sweeps.RunAsync(Swarm.Delivery, SweptSeeds);

        await sweep.ShouldCoverAllCasesAsync(SweptSeeds);
    }

    [Fact]
    public void The_same_seed_gives_the_same_run() => Assert.Equal(DeliverySwarm.Run(7).TraceHash, DeliverySwarm.Run(7).TraceHash);

    [Fact]
    public void Members_cannot_be_chosen_for_a_link() => Assert.Equal(
        "Nodes and Down are for groups; a link has two sides",
        Assert.Throws<ArgumentException>(() => DeliverySwarm.Run(1, new SwarmOptions { Nodes = 3 })).Message);
}
