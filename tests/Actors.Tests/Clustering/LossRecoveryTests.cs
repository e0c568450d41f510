using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>An operator brings a cluster back after the loss of many machines.</summary>
public sealed class LossRecoveryTests
{
    private static readonly GroupId Stock = new("stock");
    private static readonly SimSettings Released = new() { Listed = SimSettings.Names(3), IsReleased = true };

    [Fact, Gate]
    public void The_root_comes_first_then_the_directory_and_the_maps_and_then_all_others()
    {
        var settings = SimSettings.Of(3).WithCopies("stock").WithCopies("chain", ShortChain).WithKeyspace("orders", shards: 1);
        using var cluster = new SimCluster(1, settings).Begin();
        cluster.Write("kept");
        Assert.Empty(AcceptAll(cluster, "n1"));
        cluster["n2"].Stop();
        cluster["n3"].Stop();

        var rounds = AcceptAll(cluster, "n1");

        Assert.Equal(["actors.cluster", "actors.directory actors.keyspaces", "chain orders.s1 stock"], rounds);
        cluster.ShouldRead("kept");
        var admin = cluster["n1"].Admin;
        Assert.Contains("decommission --dead", Assert.Single(cluster.Await(admin.ExamineAsync()).Troubles).Line);
        cluster.Await(admin.DecommissionAsync([new("n2"), new("n3")], isDead: true));
        cluster.Wait(5);
        Assert.EndsWith("start a new node first", cluster.Await(admin.GetDecommissionAsync(new("n2"))).Waiting[0]);
        Assert.Equal(TroubleKind.Decommission, Assert.Single(cluster.Await(admin.ExamineAsync()).Troubles).Kind);

        cluster.Add("n4");
        cluster.Add("n5");
        cluster.Settle();
        cluster.ShouldRead("kept");
    }

    [Fact]
    public void A_chain_whose_only_member_loses_its_disk_waits_for_an_operator_and_says_so()
    {
        var settings = SimSettings.Of(3).WithCopies("chain", group => group with { Protocol = Protocol.Chain });
        using var cluster = new SimCluster(1, settings).Begin();
        var chain = new GroupId("chain");
        cluster.Write("kept");
        cluster.Simulation.Network.Drops = (_, message) => message is Append append && append.Group.Name == chain;
        cluster.Require("One Member Is Left", () => Head() is { Members.Count: 1 } ? null : "there are more");
        var lone = cluster[Head()!.Node.Value];
        var admin = cluster.Running.First(member => member != lone).Admin;

        lone.StartEmpty();
        cluster.Simulation.Network.Drops = null;
        cluster.Wait(60);

        Assert.Null(Head());
        Assert.EndsWith("actors accept-loss --group chain", Assert.Single(cluster.Await(admin.ExamineAsync()).Troubles).Line);
        cluster.Await(admin.AcceptLossAsync(cluster.Await(admin.PlanLossAsync(chain))));
        cluster.Settle();
        cluster.ShouldRead("kept");

        ReplicaStatus? Head() => cluster.Await(cluster["n2"].Admin.StatusAsync(chain)).FirstOrDefault(ReplicaStatus.Leads);
    }

    [Fact]
    public void The_last_round_names_a_group_that_still_waits()
    {
        var settings = SimSettings.Of(3).WithCopies("chain", group => group with { Protocol = Protocol.Chain });
        using var cluster = new SimCluster(1, settings).Begin();
        cluster["n2"].Stop();
        cluster["n3"].Stop();

        AcceptAll(cluster, "n1");

        Assert.Contains("group chain has 1 of at least 2", Assert.Single(cluster.Await(cluster["n1"].Admin.PlanLossesAsync()).Refusals));
    }

    [Fact]
    public void A_group_whose_members_return_while_it_is_watched_gets_no_plan()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3).WithCopies("stock")).Begin();
        cluster["n2"].Stop();
        cluster["n3"].Stop();
        var round = cluster["n1"].Admin.PlanLossesAsync();
        cluster.Wait(4);
        cluster["n2"].Start();

        Assert.Empty(cluster.Await(round).Plans);
    }

    [Fact]
    public void A_group_begins_again_only_when_each_node_is_dead_or_has_said_that_it_has_nothing()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(5).WithCopies("stock", group => Alone(group) with { Copies = 1 })).Begin();
        var holder = cluster[cluster.NodesOf("stock")];
        holder.Stop();
        var (admin, other) = (cluster.Running.First().Admin, cluster.Running.Last());
        cluster.Wait(5);
        Refuses(cluster, $"{holder} may have a copy", admin.PlanLossAsync(Stock));

        cluster.Await(admin.DecommissionAsync([holder.Name], isDead: true));
        var plan = cluster.Await(admin.PlanLossAsync(Stock));
        other.Stop();
        Refuses(cluster, $"{other} may have a copy", admin.AcceptLossAsync(plan));

        other.Start();
        cluster.Wait(5);
        cluster.Await(admin.AcceptLossAsync(plan));
        cluster.Write("new");
        Refuses(cluster, "there is no loss to accept", admin.AcceptLossAsync(plan));
        cluster.Settle();
        cluster.ShouldRead("new");
        Assert.Single(cluster.Await(admin.StatusAsync(Stock)).Single(ReplicaStatus.Leads).Losses);
    }

    [Fact, Gate]
    public void A_shard_that_begins_again_serves_the_range_that_the_map_gives_it()
    {
        var settings = SimSettings.Of(3).WithKeyspace("orders", shards: 2);
        using var cluster = new SimCluster(1, settings with { Keyspaces = [settings.Keyspaces[0] with { Copies = 1 }] }).Begin();
        cluster.Await(cluster["n1"].Admin.MergeAsync(new("orders.s2")));
        cluster.Settle();
        cluster[cluster.NodesOf("orders.s1")].StartEmpty();

        Assert.Contains("orders.s1", Assert.Single(AcceptAll(cluster, "n1", after: 10)));

        foreach (var key in Enumerable.Range(0, 20).Select(number => new[] { (byte)('a' + number) }))
        {
            var keys = new KeyValueClient(cluster["n1"].Node.Replication.Keyspace("orders").Keys);
            Assert.Equal(Outcome.Ok, cluster.Await(keys.TryPutAsync(key, key)).Outcome);
        }
    }

    [Theory, Gate]
    [InlineData("n1")]
    [InlineData("n4")]
    public void A_root_and_a_directory_without_replicas_come_back_from_what_the_nodes_know(string asked)
    {
        var settings = SimSettings.Of(4).WithMembers("stock", [new("n4")], Alone).WithMembers("chain", [new("n4")], ShortChain);
        using var cluster = new SimCluster(1, settings).Begin();
        cluster.Write("kept");
        var first = cluster.Root.Groups[Stock].First!.Value.Hash;
        foreach (var node in cluster.Members.Take(3))
            node.StartEmpty();

        Assert.Equal(["actors.cluster", "actors.directory"], AcceptAll(cluster, asked, after: 15));

        foreach (var node in cluster.Members)
            node.Start();
        cluster.Add("n5");
        cluster.Settle();
        cluster.ShouldRead("kept");
        Assert.Equal(first, cluster["n5"].Local.Copy.Groups[Stock].First!.Value.Hash);
    }

    [Fact, Gate]
    public void The_maps_do_not_begin_again_while_there_are_shards()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(4).WithKeyspace("orders", shards: 1)).Begin();
        foreach (var node in cluster.Members.Take(3))
            node.StartEmpty();
        AcceptAll(cluster, "n4", after: 15);

        Assert.Contains("a new map would not fit the shards", cluster.Await(cluster["n4"].Admin.PlanLossesAsync()).Refusals[0]);
    }

    [Fact]
    public void A_group_that_an_upgrade_has_recorded_as_lost_begins_again()
    {
        var settings = (Released with { Listed = SimSettings.Names(4) }).WithMembers("other", Released.Listed);
        using var cluster = new SimCluster(1, settings.WithMembers("stock", [new("n4")], Alone)).Begin();
        cluster["n4"].Stop();
        Upgrade(cluster, _ => settings.WithMembers("stock", [new("n1")], Alone));
        cluster.Retire("n4");
        Assert.Contains("is lost", Assert.Single(cluster.Await(cluster["n2"].Admin.ExamineAsync()).Troubles).Line);

        Assert.Equal(["stock"], AcceptAll(cluster, "n2"));
        cluster.Write("new");
    }

    [Fact]
    public void Of_two_histories_only_the_chosen_one_serves()
    {
        using var cluster = new SimCluster(1, Released);
        foreach (var name in Released.Listed)
            cluster.Add(name.Value, (Released with { Listed = [name] }).WithMembers("stock", [name], Alone));
        cluster.Wait(5);
        Upgrade(cluster, own => own with { Listed = Released.Listed });
        var admin = cluster["n1"].Admin;
        Assert.Contains("--from NODE", Assert.Single(cluster.Await(admin.PlanLossesAsync()).Refusals));

        cluster.Await(admin.AcceptLossAsync(cluster.Await(admin.PlanLossAsync(Stock, new NodeId("n2")))));

        var roles = cluster.Await(admin.StatusAsync(Stock)).Select(replica => replica.Role);
        Assert.Equal([ReplicaRole.OutOfService, ReplicaRole.Primary, ReplicaRole.OutOfService], roles);
    }

    private static GroupSettings Alone(GroupSettings group) => group with { MinInView = 1 };

    private static GroupSettings ShortChain(GroupSettings group) => Alone(group) with { Protocol = Protocol.Chain };

    private static void Refuses(SimCluster cluster, string words, Task task) =>
        Assert.Contains(words, Assert.Throws<OperationFailedException>(() => cluster.Await(task)).Message);

    private static void Upgrade(SimCluster cluster, Func<SimSettings, SimSettings> change)
    {
        foreach (var node in cluster.Running.ToList())
        {
            node.Settings = change(node.Settings) with { IsReleased = false };
            node.Start();
        }

        cluster.Wait(20);
    }

    /// <summary>Does what <c>accept-loss --all</c> does, after some seconds. Returns the groups of each round.</summary>
    private static List<string> AcceptAll(SimCluster cluster, string node, int after = 0)
    {
        cluster.Wait(after);
        List<string> rounds = [];
        while (rounds.Count < 5 && cluster.Await(cluster[node].Admin.PlanLossesAsync()).Plans is [_, ..] plans)
        {
            rounds.Add(string.Join(' ', plans.Select(plan => plan.Group)));
            foreach (var plan in plans)
                cluster.Await(cluster[node].Admin.AcceptLossAsync(plan));
        }

        return rounds;
    }
}
