using Actors.Sharding;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>The number of shards of a keyspace without the setting <c>shards</c>.</summary>
public sealed class ShardNumberStoryTests
{
    [Theory, Gate]
    [InlineData(3, 6)]
    [InlineData(1, 4)]
    public void A_keyspace_has_one_shard_for_each_node_also_after_nodes_have_joined(int first, int later)
    {
        using var cluster = new SimCluster(1, SimSettings.Of(first).WithKeyspace("orders", shards: 0)).Begin();
        cluster.Write("early");
        Assert.Equal(first, MapOf(cluster).Founding.Count);

        for (var i = first + 1; i <= later; i++)
            cluster.Add($"n{i}");
        cluster.Wait(120);

        var map = MapOf(cluster);
        Assert.Equal(later, map.Shards.Count);
        Assert.All(Enumerable.Range(0, later), i => Assert.Equal(1.0 / later, (double)map.RangeOf(i).Width([]) / ulong.MaxValue, 6));
        var survey = cluster.Await(cluster["n1"].Node.ShardPlacer!.SurveyAsync())[0];
        Assert.Equal(SimSettings.Names(later), survey.Shards.Select(shard => shard.Group.Primary).Order());
        cluster.ShouldRead("early");
    }

    [Fact]
    public void A_keyspace_that_is_rolled_out_begins_with_a_shard_for_the_last_node_too()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3).WithKeyspace("other", shards: 1)).Begin();
        RollOut(cluster, cluster.Settings.WithKeyspace("orders", shards: 0));

        Assert.Equal((3, 3), (MapOf(cluster).Founding.Count, MapOf(cluster).Shards.Count));
    }

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public void A_keyspace_that_began_with_more_shards_keeps_them(bool isListed)
    {
        var nodes = isListed ? new SimSettings { Listed = SimSettings.Names(3) } : SimSettings.Of(3);
        using var cluster = new SimCluster(1, nodes.WithKeyspace("orders", shards: 6)).Begin();
        cluster.Write("early");

        var unset = cluster.Settings.Keyspaces[0] with { Shards = 0, Pace = new ShardPace { MergeAfter = TimeSpan.FromSeconds(1) } };
        RollOut(cluster, nodes with { Keyspaces = [unset] });
        cluster.Wait(30);

        Assert.Equal(6, MapOf(cluster).Shards.Count);
        cluster.ShouldRead("early");
    }

    private static ShardMap MapOf(SimCluster cluster) =>
        cluster["n1"].Node.Balancers.Single(balancer => balancer.Keyspace.Name == "orders").Keyspace.Map!;

    private static void RollOut(SimCluster cluster, SimSettings settings)
    {
        foreach (var member in cluster.Members)
        {
            member.Settings = settings;
            member.Start();
            cluster.Wait(10);
        }
    }
}
