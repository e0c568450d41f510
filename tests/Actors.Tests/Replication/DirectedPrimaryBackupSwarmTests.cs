using Actors.Replication;
using Actors.Swarms;

namespace Actors.Tests.ReplicationTests;

/// <summary>The released primary-backup protocol with views from the directory, under seeded faults. SEEDS=5000 runs more seeds, and SEED=17 repeats one of them.</summary>
public sealed class DirectedPrimaryBackupSwarmTests
{
    private const int SweptSeeds = 100;

    [Fact]
    public async Task Acknowledged_writes_survive_and_every_read_is_as_fresh_as_promised_on_all_seeds()
    {
        var sweep = await Sweeps.RunAsync(Swarm.PrimaryBackup, SweptSeeds, new SwarmOptions { Authority = ViewAuthority.Directory });

        Assert.InRange(sweep.FewestOperations, 200, long.MaxValue);
        Assert.InRange(sweep.FewestFaults, 3, long.MaxValue);
    }
}
