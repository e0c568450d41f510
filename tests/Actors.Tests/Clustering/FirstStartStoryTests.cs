using Actors.Backups;
using Actors.Hosting;
using Actors.Membership;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

public sealed class FirstStartStoryTests
{
    [Fact]
    public void Listed_nodes_that_each_have_a_group_of_their_own_begin_one_cluster()
    {
        var settings = new SimSettings
        {
            Listed = SimSettings.Names(2),
            Parts = parts => parts with { Cluster = parts.Cluster! with { InitialNodes = [parts.Node], Witnesses = parts.Nodes } },
        };
        using var cluster = new SimCluster(1, settings);
        SimMember[] nodes = [cluster.Add("n1"), cluster.Add("n2")];
        cluster.Simulation.Network.Isolate(new NodeId("n1"));
        cluster.Wait(15);
        Assert.EndsWith("start some of n2", nodes[0].Local.Condition, StringComparison.Ordinal);

        cluster.Simulation.Network.Heal();
        cluster.Wait(15);

        Assert.NotNull(Assert.Single(nodes.Select(node => node.Local.Identity?.Id).Distinct()));
    }

    [Fact]
    public void Initial_nodes_end_the_waiting_for_a_name_that_only_an_earlier_list_had()
    {
        var settings = new SimSettings { Listed = SimSettings.Names(2) };
        using var cluster = new SimCluster(1, settings);
        SimMember[] nodes = [cluster.Add("n1"), cluster.Add("n2", settings with { Listed = SimSettings.Names(3) })];
        cluster.Wait(5);
        Assert.EndsWith("waits for n3", nodes[0].Local.Condition, StringComparison.Ordinal);

        foreach (var node in nodes)
        {
            node.Settings = settings with { InitialNodes = settings.Listed };
            node.Start();
        }

        cluster.Wait(15);
        Assert.True(cluster.Root.Cluster.IsSettled);
    }

    [Fact]
    public void A_restore_that_the_former_cluster_id_prevents_names_that_setting()
    {
        var backups = new BackupRepository(new FolderTarget(Path.GetTempPath()));       // it is never read
        var settings = SimSettings.Of(1) with { ClusterId = 7, Parts = parts => parts with { Backups = new() { RestoreFrom = backups } } };
        using var cluster = new SimCluster(1, settings);
        var node = cluster.Add("n1");

        cluster.Wait(15);

        var line = Assert.Single(cluster.Await(node.Node.NewProbes().WhyNotServingAsync()));
        Assert.Matches("^actors.restore-from begins a new cluster.*remove actors.cluster-id", line);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void An_old_image_stays_refused_however_often_it_starts(bool hasNotedItsStart)
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3)).Begin();
        var node = cluster.Add("n4");
        cluster.Simulation.RunUntil(() => node.Local.Identity is not null, TimeSpan.FromSeconds(3));
        if (hasNotedItsStart)
            cluster.Wait(3);
        var image = node.TakeImage();
        node.Start();
        cluster.Wait(15);       // so the image's next start gets a higher number than the recorded one
        node.StartFrom(image);

        for (var start = 0; start < 4; start++)
        {
            cluster.Wait(3);
            Assert.Contains("is an old image", node.Refusal, StringComparison.Ordinal);
            node.Start();
        }
    }
}
