using Actors.Clustering;
using Actors.Replication;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BalancingTests;

/// <summary>Ten keyspaces with one shard each.</summary>
public sealed class SharedNodesStoryTests
{
    [Fact, Gate]
    public void Small_keyspaces_begin_on_all_nodes_and_a_balanced_cluster_takes_no_step()
    {
        using var cluster = new SimCluster(1, TenKeyspaces(nodes: 6)).Begin();
        cluster.Wait(15);

        Assert.Equal([5, 5, 5, 5, 5, 5], Totals(cluster));
        Assert.All(Shards(cluster), shard => Assert.Empty(shard.Left));
        var placer = cluster["n1"].Node.ShardPlacer!;
        Assert.Empty(placer.PlacementOf(cluster.Await(placer.SurveyAsync())).Plan());
    }

    [Fact, Gate]
    public void New_nodes_get_their_share_with_the_fewest_moves()
    {
        using var cluster = new SimCluster(1, TenKeyspaces(nodes: 3)).Begin();
        cluster.Write("early");
        foreach (var name in (string[])["n4", "n5", "n6"])
            cluster.Add(name);
        cluster.Wait(100);

        Assert.Equal([5, 5, 5, 5, 5, 5], Totals(cluster));
        Assert.Equal(15, Shards(cluster).Sum(shard => shard.Left.Count));
        cluster.ShouldRead("early");
    }

    [Fact]
    public void The_repairs_of_all_keyspaces_share_one_budget()
    {
        using var cluster = new SimCluster(1, TenKeyspaces(nodes: 4) with { ReplaceAfter = TimeSpan.FromSeconds(5) }).Begin();
        cluster["n4"].Stop();

        var joinsPerSecond = new List<int>();
        for (var second = 0; second < 30; second++)
        {
            var before = Totals(cluster).Sum();
            cluster.Wait(1);
            joinsPerSecond.Add(Totals(cluster).Sum() - before);
        }

        Assert.Equal([10, 10, 10], Totals(cluster));
        Assert.InRange(joinsPerSecond.Sum(), 7, 8);
        Assert.InRange(joinsPerSecond.Max(), 1, 4);
    }

    private static SimSettings TenKeyspaces(int nodes) =>
        Enumerable.Range(0, 10).Aggregate(SimSettings.Of(nodes), (settings, i) => settings.WithKeyspace($"k{i}", shards: 1));

    private static IEnumerable<PlaceRecord> Shards(SimCluster cluster) =>
        cluster.Root.Groups.Values.Where(group => group.Placing is Placing.Shard);

    private static List<int> Totals(SimCluster cluster) =>
        [.. cluster.Running.Select(node => Shards(cluster).Count(shard => shard.Nodes.Contains(node.Name)))];
}
