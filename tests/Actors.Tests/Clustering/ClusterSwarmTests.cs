using Actors.Membership;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ClusteringTests;

/// <summary>Machines come and go in the simulator, under all faults at once.</summary>
public sealed class ClusterSwarmTests
{
    private const int SweptSeeds = 100;

    [Fact]
    public async Task Every_rule_holds_on_all_seeds() =>
        await (await Sweeps.RunAsync(Swarm.Cluster, SweptSeeds)).ShouldCoverAllCasesAsync(SweptSeeds);

    [Theory, Gate]
    [InlineData("stock", true)]
    [InlineData("other", false)]
    public void Only_the_group_whose_loss_was_announced_may_lose_writes(string announced, bool passes)
    {
        var settings = SimSettings.Of(3).WithCopies("stock", group => group with { Copies = 1, MinInView = 1 }).WithCopies("other");
        using var cluster = new SimCluster(1, settings);
        var load = new ClusterLoad(cluster, TimeSpan.FromSeconds(2));
        cluster.Begin().Wait(10);
        var holder = cluster[cluster.NodesOf("stock")];
        holder.StartEmpty();
        cluster.Wait(10);

        load.OnLoss(new GroupId(announced));
        cluster.Await(holder.Admin.AcceptLossAsync(cluster.Await(holder.Admin.PlanLossAsync(new GroupId("stock")))));

        var failure = Record.Exception(() =>
        {
            Assert.Null(load.UseAll(holder));
            load.RequireLinearizable();
        });
        Assert.Equal(passes ? null : typeof(SimulationFailedException), failure?.GetType());
    }
}
