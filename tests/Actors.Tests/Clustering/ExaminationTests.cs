using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>What an operator is told about failures and about things that are stuck.</summary>
public sealed class ExaminationTests
{
    private static readonly GroupId Stock = new("stock");

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup, CommitRule.Majority, 2, 2)]
    [InlineData(Protocol.PrimaryBackup, CommitRule.All, 2, 2)]
    [InlineData(Protocol.PrimaryBackup, CommitRule.All, 4, 1)]
    [InlineData(Protocol.Chain, CommitRule.All, 4, 1)]
    public void A_group_of_five_survives_as_many_failures_as_the_report_says(Protocol protocol, CommitRule commit, int least, int failures)
    {
        var settings = SimSettings.Of(5)
            .WithMembers("stock", SimSettings.Names(5), group => group with { Protocol = protocol, Commit = commit, MinInView = least });
        using var cluster = new SimCluster(1, settings).Begin();
        Assert.Equal(new GroupHealth(Stock, failures, 0), Examine(cluster).Weakest);

        foreach (var node in cluster.Members.TakeLast(failures))
            node.Stop();
        cluster.Wait(10);

        cluster.Write("still");
        Assert.Empty(Examine(cluster).Troubles);
        Assert.Equal(0, Examine(cluster).Weakest!.Survives);

        cluster.Running.Last().Stop();
        cluster.Wait(10);
        Assert.Equal(-1, Examine(cluster).Weakest!.Survives);
    }

    [Fact]
    public void A_system_group_is_the_weakest_when_the_others_are_whole()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(5).WithMembers("stock", SimSettings.Names(3))).Begin();
        cluster["n4"].Stop();
        cluster["n5"].Stop();
        cluster.Wait(10);

        var report = Examine(cluster);
        Assert.Equal((ReservedGroups.Root, 0), (report.Weakest!.Group, report.Weakest.Survives));
        Assert.Equal([true, true, true, false, false], report.Nodes.Select(node => node.IsUp));
    }

    [Fact]
    public void Only_a_node_that_reaches_most_nodes_advises_a_loss()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(5).WithMembers("stock", [.. SimSettings.Names(5).Skip(2)])).Begin();
        cluster["n4"].Stop();
        cluster["n5"].Stop();
        cluster.Wait(10);
        Assert.Null(Examine(cluster).Minority);
        Assert.EndsWith("actors accept-loss --group stock", Examine(cluster).Troubles.Single(each => each.Group.Value == "stock").Line);

        cluster["n2"].Stop();
        cluster.Wait(10);

        var report = Examine(cluster);
        Assert.StartsWith("this is only the view of n1, which reaches 2 of 5 nodes", report.Minority!.Line);
        Assert.Contains(report.Troubles, trouble => trouble.Kind is TroubleKind.NoQuorum);
        Assert.DoesNotContain(report.Troubles, trouble => trouble.Line.Contains("accept-loss", StringComparison.Ordinal));
    }

    [Fact]
    public void A_learner_does_not_count_for_the_member_whose_name_it_has()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3).WithMembers("stock", SimSettings.Names(2))).Begin();
        var stock = cluster.Settings.Groups[0];
        var answers = cluster.Await(cluster["n1"].Admin.StatusAsync(stock.Id)).Where(each => each.Role is not ReplicaRole.Outside)
            .Select(each => each with { Role = each.Role is ReplicaRole.Primary ? ReplicaRole.Candidate : ReplicaRole.Learner });

        Assert.Equal(TroubleKind.NoQuorum, new GroupDiagnosis(stock, null, [.. answers], isDirectoryStuck: false).Trouble?.Kind);
    }

    [Fact]
    public void No_loss_is_advised_while_a_member_s_node_answers_for_other_groups()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3).WithMembers("stock", SimSettings.Names(3))).Begin();
        var stock = cluster.Settings.Groups[0];
        var own = cluster.Await(cluster["n1"].Admin.StatusAsync(stock.Id)).Where(each => each.Node.Value is "n1").ToList();

        Assert.EndsWith("actors accept-loss --group stock", LineWith("n1"));
        Assert.EndsWith("on n2, so ask again, and see Recovery in the manual if that lasts", LineWith("n2"));

        string LineWith(string node) =>
            new GroupDiagnosis(stock, root: null, own, isDirectoryStuck: false, running: [new(node)]).Trouble!.Line;
    }

    [Fact]
    public void A_first_start_and_a_group_name_the_nodes_that_they_wait_for()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(2).WithMembers("stock", SimSettings.Names(3)));
        cluster.Add("n1");
        cluster.Wait(5);
        Assert.Null(Examine(cluster).Weakest);
        Assert.Contains("n2", Examine(cluster).Troubles.Single(trouble => trouble.Kind is TroubleKind.Cluster).Line);

        cluster.Add("n2");
        cluster.Wait(20);
        Assert.Equal("group stock has not begun: start n3 with this group in the settings", Assert.Single(Examine(cluster).Troubles).Line);
    }

    [Fact]
    public void A_hand_over_names_the_group_that_it_waits_for()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3).WithKeyspace("orders", shards: 2)).Begin();
        var keyspace = cluster["n1"].Node.Balancers[0].Keyspace;
        _ = cluster["n1"].Admin.MergeAsync(keyspace.Shards[1]);
        cluster.Simulation.RunUntil(() => keyspace.Map!.Moves.Count > 0, TimeSpan.FromSeconds(10));
        cluster["n2"].Stop();
        cluster["n3"].Stop();
        cluster.Wait(10);

        Assert.Equal(
            "the hand-over from orders.s2 to orders.s1 waits: group actors.keyspaces has no quorum: bring back n2, n3",
            Examine(cluster).Troubles.Single(trouble => trouble.Kind is TroubleKind.HandOver).Line);
    }

    [Fact]
    public void A_drain_names_the_groups_that_stay_and_the_shards_without_another_node()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3).WithKeyspace("orders", shards: 1)).Begin();
        var (admin, node) = (cluster["n1"].Admin, cluster["n3"].Name);
        cluster.Await(admin.DrainAsync(node));
        Assert.Equal([ReservedGroups.Root, ShardMaps.Group, new("orders.s1")], cluster.Await(admin.GetBalanceAsync()).Staying[node]);
        Assert.Equal("n3 should leave it, but no other node can take the copy", cluster.Await(admin.ExplainAsync("orders.s1")));

        cluster.Await(admin.SetBalanceAsync(false));
        cluster.Add("n4");
        cluster.Wait(5);
        var balance = cluster.Await(admin.GetBalanceAsync());
        Assert.Equal([ReservedGroups.Root, ShardMaps.Group], balance.Staying[node]);
        Assert.Equal((1, 0), (balance.Moving[node].Count, balance.Blocked[node].Count));

        cluster["n4"].Stop();
        balance = cluster.Await(admin.GetBalanceAsync());
        Assert.Equal((0, 1), (balance.Moving[node].Count, balance.Blocked[node].Count));
    }

    [Fact]
    public void One_node_measures_the_cluster_and_any_node_does_when_the_root_has_no_leader()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3)).Begin();
        var meters = cluster.Members.ToDictionary(node => node, node => node.Node.NewMeter());
        Assert.Empty(Collect());
        cluster.Wait(1);
        Assert.Equal([1], Collect());

        cluster.Running.Single(node => node.Local.LeadsRoot).Stop();
        cluster.Running.First().Stop();
        cluster.Wait(10);
        Assert.Empty(Collect());
        cluster.Wait(1);
        Assert.Equal([-1], Collect());

        List<int> Collect() => [.. cluster.Running.Select(node => meters[node].Collect()?.Weakest!.Survives).OfType<int>()];
    }

    private static ClusterReport Examine(SimCluster cluster) => cluster.Await(cluster["n1"].Admin.ExamineAsync());
}
