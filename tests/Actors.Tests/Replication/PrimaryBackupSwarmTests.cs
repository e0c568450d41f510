using System.Globalization;
using Actors.Membership;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ReplicationTests;

/// <summary>The released primary-backup protocol under seeded faults. SEEDS=5000 runs more seeds, and SEED=17 repeats one of them.</summary>
public sealed class PrimaryBackupSwarmTests
{
    private const int SweptSeeds = 300;

    [Fact]
    public async Task Acknowledged_writes_survive_and_every_read_is_as_fresh_as_promised_on_all_seeds_and_the_sweep_covers_every_situation()
    {
        var sweep = await Sweeps.RunAsync(Swarm.PrimaryBackup, SweptSeeds);

        await sweep.ShouldCoverAllCasesAsync(SweptSeeds);
        Assert.InRange(sweep.FewestOperations, 200, long.MaxValue);
        Assert.InRange(sweep.FewestFaults, 3, long.MaxValue);
    }

    [Fact, Gate]
    public async Task The_result_of_a_sweep_does_not_depend_on_the_number_of_threads()
    {
        var (one, two) = (new SwarmSweep(1, 8) { Threads = 1 }, new SwarmSweep(1, 8) { Threads = 2 });

        await one.RunAsync();
        await two.RunAsync();

        Assert.Equal((one.TraceHash, one.Steps, one.Operations), (two.TraceHash, two.Steps, two.Operations));
    }

    [Fact, Gate]
    public async Task The_same_seed_gives_the_same_run_in_another_process()
    {
        var seeds = Enumerable.Range(1, 20).ToArray();
        using var other = TestHost.Start([TestHost.RunSwarm, .. seeds.Select(seed => $"{seed}")]);
        var theirs = other.StandardOutput.ReadToEndAsync();
        var ours = seeds.Select(seed => Summary(seed)).ToArray();
        await other.WaitForExitAsync();

        Assert.Equal(ours, (await theirs).Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact, Gate]
    public void A_group_goes_on_without_a_minority_that_never_recovers()
    {
        var run = GroupSwarm.Run(1, new SwarmOptions { Nodes = 5, Down = 2 });

        Assert.Null(run.Failure);
    }

    [Fact]
    public void Machines_that_have_all_forgotten_the_group_may_found_another_one_and_the_run_ends_there()
    {
        var plan = new FaultPlan { Events = [.. Enumerable.Range(1, 3).Select(i => new FaultEvent(TimeSpan.FromSeconds(i), FaultKind.Wipe, [new NodeId($"n{i}")], TimeSpan.FromSeconds(4)))] };

        var run = GroupSwarm.Run(1, new SwarmOptions { Nodes = 3 }, plan);

        Assert.Null(run.Failure);
        Assert.Equal(3, run.Faults[FaultKind.Wipe]);
    }

    [Fact]
    public void Options_out_of_range_are_refused_by_name_and_range()
    {
        Assert.Contains("Loss is 1.5; a rate must be 0 to 1", Refusal(() => new SwarmOptions { Loss = 1.5 }), StringComparison.Ordinal);
        Assert.Contains("Duplicate is -1; a rate must be 0 to 1", Refusal(() => new SwarmOptions { Duplicate = -1 }), StringComparison.Ordinal);
        Assert.Contains("Nodes is 8; it must be 1 to 7", Refusal(() => new SwarmOptions { Nodes = 8 }), StringComparison.Ordinal);
        Assert.Contains("Down is 2; it must be 0 to 1, a minority of the 4 nodes", Refusal(() => GroupSwarm.Run(1, new SwarmOptions { Nodes = 4, Down = 2 })), StringComparison.Ordinal);
        Assert.Contains("Down is 1; it must be 0 to 0, a minority of Nodes, which is not set", Refusal(() => GroupSwarm.Run(1, new SwarmOptions { Down = 1 })), StringComparison.Ordinal);
    }

    /// <summary>One line about one run. It is the same in every process.</summary>
    internal static string Summary(long seed)
    {
        var run = GroupSwarm.Run(seed);
        return string.Create(CultureInfo.InvariantCulture, $"{seed} {run.Steps} {run.TraceHash:x16} {run.Operations} {run.Failure?.Property}");
    }

    private static string Refusal(Func<object> action) => Assert.ThrowsAny<ArgumentException>(action).Message;
}
