using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using static Actors.Tests.ClusteringTests.ClusterStory;

namespace Actors.Tests.ClusteringTests;

/// <summary>Machines come and go, and the cluster keeps its data.</summary>
public sealed class MaintenanceStoryTests
{
    [Fact, Gate]
    public void A_new_machine_gets_shards_under_the_name_of_a_node_that_was_drained_and_decommissioned()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(4).WithKeyspace("orders", shards: 4)).Begin();
        cluster.Await(cluster["n1"].Admin.DrainAsync(cluster["n4"].Name));
        cluster.Retire("n4");
        cluster.Wait(5);
        Assert.Empty(cluster.Await(cluster["n1"].Admin.GetBalanceAsync()).Drained);

        cluster["n4"].StartEmpty();
        cluster.Wait(30);
        Assert.Contains(cluster["n4"].Node.Balancers[0].Keyspace.Shards, cluster["n4"].Holds);
    }

    [Fact, Gate]
    public void All_machines_are_replaced_one_after_the_other()
    {
        using var cluster = Written(Shop(3));

        for (var i = 1; i <= 3; i++)
        {
            cluster.Add($"n{i + 3}");
            cluster.Wait(1);
            cluster.Retire($"n{i}");
        }

        RestartAll(cluster);
        Assert.All(cluster.Root.Groups.Keys, group => Assert.Equal("n4 n5 n6", cluster.NodesOf(group.Value)));
    }

    [Fact, Gate]
    public void Drained_first_members_with_new_disks_do_not_begin_their_shard_again()
    {
        using var cluster = Written(SimSettings.Of(6).WithKeyspace("orders", shards: 1));
        var first = cluster.NodesOf("orders.s1").Split(' ').Select(name => cluster[name]).ToList();
        first.ForEach(node => cluster.Await(node.Admin.DrainAsync(node.Name)));
        cluster.Require("Drained disks are freed", () => first.Find(node => node.Holds(new GroupId("orders.s1")))?.ToString());
        foreach (var node in first)
        {
            node.StartEmpty();
            cluster.Settle();
        }

        cluster.Running.ToList().ForEach(node => node.Stop());
        first.ForEach(node => node.Start());
        cluster.Wait(30);
        cluster.Members.Except(first).ToList().ForEach(node => node.Start());

        RestartAll(cluster);
    }

    [Fact, Gate]
    public void New_nodes_whose_names_sort_first_begin_nothing_while_the_cluster_is_away()
    {
        using var cluster = Written(Shop(3));
        cluster.Running.ToList().ForEach(node => node.Stop());

        SimMember[] added = [cluster.Add("a1"), cluster.Add("a2"), cluster.Add("a3")];
        cluster.Wait(30);

        Assert.All(added, node => Assert.False(node.HasNewFormat || node.Holds(GroupSettings.Directory)));
        cluster.Members.Except(added).ToList().ForEach(node => node.Start());
        RestartAll(cluster);
    }

    [Fact, Gate]
    public void A_cluster_that_has_shrunk_from_five_nodes_to_three_survives_one_more_failure()
    {
        using var cluster = Written(Shop(5));

        cluster.Retire("n1", "n2");
        var refusal = Assert.Throws<OperationFailedException>(() => cluster.Retire("n3"));
        cluster["n3"].Stop();
        cluster.Wait(10);

        Assert.Contains("start a new node first", refusal.Message, StringComparison.Ordinal);
        Assert.All(cluster.Root.Groups.Keys, group => Assert.Equal("n3 n4 n5", cluster.NodesOf(group.Value)));
        cluster.Await(cluster["n4"].Node.Root!.Table.ReadAsync());
        cluster.ShouldRead("kept");
        cluster.Write("more");
    }

    [Fact, Gate]
    public void A_lost_machine_is_replaced_in_all_groups_without_a_command_and_stays_a_node()
    {
        var shop = Shop(4) with { ReplaceAfter = TimeSpan.FromSeconds(10) };
        using var cluster = Written(shop with { Groups = [.. shop.Groups.Where(group => group.Copies is not null)] });

        cluster["n1"].Stop();
        cluster.Settle();

        Assert.All(cluster.Root.Groups.Keys, group => Assert.Equal("n2 n3 n4", cluster.NodesOf(group.Value)));
        Assert.Equal(NodeState.Active, cluster.Root.Nodes[new NodeId("n1")].State);
        cluster.ShouldRead("kept");
    }

    [Fact]
    public void A_shard_is_split_while_a_node_is_lost()
    {
        using var cluster = Written(SimSettings.Of(3).WithKeyspace("orders", shards: 1));
        cluster["n1"].Stop();
        cluster.Wait(5);

        cluster.Await(cluster["n2"].Admin.SplitAsync(new GroupId("orders.s1")));

        Assert.Equal("n2 n3", cluster.NodesOf("orders.s2"));
        cluster.ShouldRead("kept");
    }

    [Fact, Gate]
    public void A_roll_out_adds_a_group_and_a_keyspace_while_a_node_is_down()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3)).Begin();
        cluster["n1"].Stop();
        foreach (var node in cluster.Members)
            node.Settings = node.Settings.WithCopies("stock").WithKeyspace("orders", shards: 2);

        foreach (var node in cluster.Running.ToList())
        {
            node.Start();
            cluster.Wait(20);
        }

        cluster.Write("kept");
        cluster["n1"].Start();
        cluster.Settle();
        cluster.ShouldRead("kept");
    }

    [Fact, Gate]
    public void A_first_start_waits_for_all_initial_nodes_and_names_the_missing_one()
    {
        using var cluster = new SimCluster(1, Shop(3));
        SimMember[] early = [cluster.Add("n2"), cluster.Add("n1")];

        cluster.Wait(60);

        Assert.All(early, node => Assert.Equal("the first start of the cluster waits for n3", node.Local.Condition));
        cluster.Add("n3");
        cluster.Settle();
    }

    [Fact]
    public void A_second_process_with_the_name_of_a_living_node_is_refused()
    {
        using var cluster = Written(Shop(3));

        var second = cluster.Add("n2", address: "elsewhere");
        cluster.Wait(5);

        Assert.Contains("a node with this name runs at n2", second.Refusal, StringComparison.Ordinal);
        Assert.Null(cluster["n2"].Refusal);
        cluster.Settle();
    }

    [Theory, Gate]
    [InlineData("n1")]
    [InlineData("n2")]
    [InlineData("n3")]
    public void A_living_node_keeps_its_name_while_a_second_process_cannot_hear_it(string name)
    {
        using var cluster = Written(Shop(3));
        var original = cluster[name];

        var second = cluster.Add(name, address: "elsewhere");
        cluster.Simulation.Network.CutOneWay(original.Machine.Id, second.Machine.Id);
        cluster.Wait(20);

        Assert.True(cluster.Root.IsLastStart(original.Local.Card));
        Assert.NotEmpty(second.Local.Condition);
        cluster.Simulation.Network.Heal();
        cluster.Wait(5);

        Assert.Contains($"a node with this name runs at {name}", second.Refusal, StringComparison.Ordinal);
        Assert.Null(original.Refusal);
        cluster.Settle();
        cluster.ShouldRead("kept");
    }

    [Fact, Gate]
    public void A_decommissioned_folder_is_refused_and_its_name_returns_with_an_empty_disk()
    {
        using var cluster = Written(Shop(4));
        cluster["n1"].Stop();
        cluster.Wait(5);
        cluster.Retire("n1");

        cluster["n1"].Start();
        cluster.Wait(5);
        Assert.Contains("was decommissioned", cluster["n1"].Refusal, StringComparison.Ordinal);
        cluster["n1"].StartEmpty();

        RestartAll(cluster);
        Assert.Equal(4, cluster.Root.Usable.Count());
    }

    [Fact, Gate]
    public void An_old_image_is_refused_even_if_it_counts_its_starts_as_the_original_did()
    {
        using var cluster = Written(Shop(3));
        var added = cluster.Add("n4");
        cluster.Simulation.RunUntil(() => added.Local.IsRegistered, TimeSpan.FromSeconds(1));
        var image = added.TakeImage();
        added.Start();
        cluster.Wait(2);

        added.StartFrom(image);
        cluster.Wait(2);

        Assert.Contains("is an old image", added.Refusal, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public void The_learner_of_a_second_process_does_not_keep_groups_from_moving()
    {
        using var cluster = Written(Shop(4));
        cluster["n3"].Stop();
        cluster.Simulation.Network.Drops = (to, message) => to.Value == "elsewhere" && message is Append;
        var second = cluster.Add("n3", address: "elsewhere");
        cluster.Wait(10);
        Assert.Contains(cluster.Await(second.Admin.StatusAsync(ReservedGroups.Root)), replica => replica.Learners.Contains(second.Name));

        second.Stop();
        cluster["n3"].Start();
        cluster.Wait(10);
        cluster.Retire("n2");

        Assert.Equal("n1 n3 n4", cluster.NodesOf(ReservedGroups.Root.Value));
    }

    [Fact, Gate]
    public void A_group_with_members_keeps_its_size_when_the_leaving_node_is_only_a_learner()
    {
        using var cluster = Written(Shop(4));
        cluster.Simulation.Network.Drops = (to, message) => to.Value == "n2" && message is Append { Group.Value: "ledger" };
        cluster["n2"].StartEmpty();
        cluster.Wait(10);
        Assert.Contains(cluster.Await(cluster["n1"].Admin.StatusAsync(new GroupId("ledger"))), replica => replica.Learners.Count == 1);

        cluster.Retire("n2");

        Assert.Equal("n1 n3 n4", cluster.NodesOf("ledger"));
    }

    [Theory]
    [InlineData("ledger")]
    [InlineData("chain")]
    public void No_group_takes_a_node_in_during_its_decommission(string group)
    {
        using var cluster = Written(Shop(3));
        var (admin, added) = (cluster["n1"].Admin, cluster.Add("n4"));
        cluster.Wait(0.1);
        cluster.Await(admin.DecommissionAsync([added.Name]));
        cluster.Wait(0.01);

        var refusal = Assert.Throws<OperationFailedException>(() => cluster.Await(admin.JoinAsync(new GroupId(group), added.Name)));

        Assert.Equal("n4 leaves the cluster: choose another node", refusal.Message);
    }

    [Fact]
    public void A_new_primary_does_not_count_on_a_dead_member_when_another_one_is_removed()
    {
        using var cluster = Written(SimSettings.Of(3).WithCopies("stock", group => group with { Commit = CommitRule.Majority }));
        var (stock, admin) = (new GroupId("stock"), cluster["n2"].Admin);
        cluster.Await(admin.HandOverAsync(stock, cluster["n1"].Name));
        cluster["n1"].Stop();

        var refusal = Assert.Throws<OperationFailedException>(() => cluster.Await(admin.RemoveAsync(stock, cluster["n3"].Name)));

        Assert.Contains("which is no majority", refusal.Message, StringComparison.Ordinal);
        cluster.Write("more");
    }

    private static SimCluster Written(SimSettings settings)
    {
        var cluster = new SimCluster(1, settings).Begin();
        cluster.Write("kept");
        return cluster;
    }

    private static void RestartAll(SimCluster cluster)
    {
        cluster.Running.ToList().ForEach(node => node.Start());
        cluster.Settle();
        cluster.ShouldRead("kept");
    }
}
