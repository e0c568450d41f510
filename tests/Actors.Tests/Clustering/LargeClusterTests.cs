using Actors.Clustering;
using Actors.Replication;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>Clusters with more nodes than a group can have.</summary>
public sealed class LargeClusterTests
{
    private const int Zones = 5;

    [Fact, Gate]
    public void The_idle_messages_of_the_root_grow_no_faster_than_the_nodes()
    {
        var (few, many) = (IdleTrafficOf(nodes: 10), IdleTrafficOf(nodes: 40));

        Assert.InRange(many.Messages, few.Messages, 4 * few.Messages);
        Assert.InRange(many.Bytes, few.Bytes, 4 * few.Bytes);
    }

    [LongFact]
    public void Thirty_five_nodes_begin_lose_a_zone_and_recover() => LoseZone(nodes: 35, shards: 20);

    [LongFact]
    public void A_hundred_nodes_with_a_thousand_shards_begin_lose_a_zone_and_recover() => LoseZone(nodes: 100, shards: 1_000);

    private static void LoseZone(int nodes, int shards)
    {
        var settings = SimSettings.Of(nodes).WithCopies("stock").WithKeyspace("orders", shards);
        using var cluster = Started(settings with { ReplaceAfter = TimeSpan.FromSeconds(10) });
        cluster.Write("kept");

        cluster.Members.Where(node => node.Settings.Zone == "z0").ToList().ForEach(node => node.Stop());
        cluster.Wait(5);
        cluster.ShouldRead("kept");
        var up = cluster.Running.Select(node => node.Name).ToHashSet();
        cluster.Require(
            "The zone is replaced",
            () => cluster.Root.Groups.Values.Count(group => !up.IsSupersetOf(group.Nodes)) is > 0 and var left ? $"{left} wait" : null,
            TimeSpan.FromMinutes(5));

        Assert.Equal(shards, cluster.Root.Groups.Values.Count(group => group is { Placing: Placing.Shard, Nodes.Count: >= 3 }));
        cluster.Require("All copies serve", new ClusterHealth(cluster).Weakness);
        cluster.ShouldRead("kept");
        cluster.Write("more");
    }

    private static (long Messages, long Bytes) IdleTrafficOf(int nodes)
    {
        using var cluster = Started(SimSettings.Of(nodes));
        cluster.Wait(5);
        var (messages, bytes) = (0L, 0L);
        cluster.Simulation.World.OnSent += message =>
            (messages, bytes) = (messages + 1, bytes + ReplicationCodec.Encode((ReplicationMessage)message).Length);
        cluster.Wait(10);
        return (messages, bytes);
    }

    private static SimCluster Started(SimSettings settings)
    {
        var cluster = new SimCluster(1, settings with { Seeds = () => ["n1", "n2", "n3"] });
        foreach (var (index, name) in settings.InitialNodes.Index())
            cluster.Add(name.Value, cluster.Settings with { Zone = $"z{index % Zones}" });
        cluster.Settle();
        Assert.Equal(settings.InitialNodes.Count, cluster.Root.Nodes.Values.Count(node => node.State is NodeState.Active));
        return cluster;
    }
}
