using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ShardingTests;

/// <summary>Regions come, fail and go in the simulator.</summary>
public sealed class RegionSwarmTests
{
    private const int SweptSeeds = 40;

    [Fact]
    public async Task After_the_last_fault_each_promise_holds_or_the_status_names_it() =>
        await (await Sweeps.RunAsync(Swarm.Regions, SweptSeeds)).ShouldCoverAllCasesAsync(SweptSeeds);

    [Theory, Gate]
    [InlineData(580051)]    // the root has no primary just after the last fault
    [InlineData(580078)]    // a region waits for a shard of another region, which has lost a node before it began
    public async Task A_seed_that_once_failed_passes(long seed) =>
        Assert.Empty((await Sweeps.RunAsync(Swarm.Regions, seed, seed, new())).Violations);

    [Fact]
    public void An_unexpected_refusal_fails_its_run_with_the_seed()
    {
        using var cluster = new SimCluster(17, new SimSettings());

        var failure = new RefusedSwarm(cluster).Run().Failure;

        Assert.Equal((17, "No Unexpected Refusal"), (failure?.Seed, failure?.Property));
        Assert.Contains("no quorum", failure!.Detail, StringComparison.Ordinal);
    }

    private sealed class RefusedSwarm(SimCluster cluster) : WholeNodeSwarm(cluster)
    {
        protected override int Answers => 0;

        public SwarmRun Run() => Run(new FaultPlan(), () => throw new OperationFailedException(Outcome.Unavailable, "no quorum"));
    }
}
