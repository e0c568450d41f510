using Actors.Swarms;

namespace Actors.Tests.BackupTests;

/// <summary>Backups and restores in the simulator, under all faults at once.</summary>
public sealed class BackupSwarmTests
{
    private const int SweptSeeds = 12;

    [Fact]
    public async Task Every_rule_holds_on_all_seeds() =>
        await (await Sweeps.RunAsync(Swarm.Backup, SweptSeeds)).ShouldCoverAllCasesAsync(SweptSeeds);
}
