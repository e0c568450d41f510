using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.TestKit;

namespace Actors.Tests.ClusteringTests;

/// <summary>In a cluster with a fixed list, a group moves from n1, n2 and n3 to n4, n5 and n6.</summary>
public sealed class OutsideClientStoryTests
{
    private static readonly GroupId Stock = new("stock");

    [Theory]
    [InlineData(Protocol.PrimaryBackup, 1)]
    [InlineData(Protocol.PrimaryBackup, 3)]
    [InlineData(Protocol.Chain, 3)]
    public void A_client_that_knows_only_former_members_is_served_and_stays_at_one_of_them(Protocol protocol, int known)
    {
        using var cluster = Moved(protocol);

        Assert.Contains(NodeThatAnswers(cluster, known), SimSettings.Names(known));
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public void A_client_that_knows_all_nodes_finds_the_leader(Protocol protocol)
    {
        using var cluster = Moved(protocol);

        Assert.True(cluster[NodeThatAnswers(cluster, known: 6).Value].Local.Replicas[Stock].Leads);
    }

    private static SimCluster Moved(Protocol protocol)
    {
        var settings = new SimSettings { Listed = SimSettings.Names(6) }
            .WithMembers("stock", SimSettings.Names(3), group => group with { Protocol = protocol });
        var cluster = new SimCluster(1, settings).Begin();
        for (var n = 1; n <= 3; n++)
        {
            cluster.Await(cluster["n6"].Admin.JoinAsync(Stock, new NodeId($"n{n + 3}")));
            cluster.Settle();
            cluster.Await(cluster["n6"].Admin.RemoveAsync(Stock, new NodeId($"n{n}")));
            cluster.Settle();
        }

        return cluster;
    }

    /// <summary>A client counts to 20. Returns the one node from which it gets the last ten answers.</summary>
    private static NodeId NodeThatAnswers(SimCluster cluster, int known)
    {
        var (simulation, last, answering) = (cluster.Simulation, default(NodeId), new List<NodeId>());
        DisklessNode outsider = null!;
        simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        simulation.AddNode("client", context => outsider = new DisklessNode(SimParts.Of(context, SimSettings.Names(known))));
        simulation.World.OnSent += message => last = message is Replies replies && replies.Group == Stock ? replies.From : last;
        cluster.Wait(0.1);
        var client = new KeyValueClient(outsider.Connect(Stock));
        for (var step = 1; step <= 20; step++)
        {
            Assert.Equal(step, cluster.Await(client.TryIncrementAsync("steps")).Number);
            answering.Add(last);
        }

        return Assert.Single(answering.TakeLast(10).Distinct());
    }
}
