using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Actors.Swarms;
using Actors.Wire;

namespace Actors.Tests.ClusteringTests;

/// <summary>A released cluster gets its root. A node without a root stands for the released program.</summary>
public sealed class MigrationStoryTests
{
    private static readonly GroupId Stock = new("stock");
    private static readonly SimSettings Empty = new() { Listed = SimSettings.Names(3), IsReleased = true };
    private static readonly SimSettings Plain = Empty.WithMembers("stock", Empty.Listed);

    private static readonly SimSettings Full =
        Plain.WithMembers("chain", Empty.Listed, group => group with { Protocol = Protocol.Chain }).WithKeyspace("orders", shards: 1);

    public enum Accident
    {
        Crash,
        CrashOfAll,
        Wipe,
        RollBack,
    }

    [Theory, Gate]
    [InlineData(Accident.CrashOfAll)]
    [InlineData(Accident.RollBack)]
    public void A_cluster_without_system_groups_survives_an_accident_after_each_step(Accident accident) =>
        AfterEachStep(accident, () => Written(Plain));

    [LongTheory]
    [InlineData(Accident.Crash)]
    [InlineData(Accident.CrashOfAll)]
    [InlineData(Accident.Wipe)]
    [InlineData(Accident.RollBack)]
    public void A_grown_cluster_whose_lists_differ_survives_an_accident_after_each_step(Accident accident) =>
        AfterEachStep(accident, Grown);

    [Fact, Gate]
    public void The_upgrade_waits_for_a_node_that_only_some_lists_name()
    {
        using var cluster = Grown();

        Upgrade(cluster, "n1", "n2", "n3", "a4");
        cluster.Wait(30);

        Assert.DoesNotContain(cluster.Members, node => node.HasNewFormat);
        Assert.Contains($"until {VersionNames.Own} runs on n5;", cluster["n1"].Local.Condition, StringComparison.Ordinal);
        Upgrade(cluster, "n5");
        cluster.Settle();
        cluster.ShouldRead("kept");
        Assert.Equal("a4 n2 n3", cluster.NodesOf("stock"));
    }

    [Fact]
    public void A_node_that_is_wiped_before_the_root_joins_as_before()
    {
        using var cluster = Written(Full);
        Upgrade(cluster, "n1");

        cluster["n1"].StartEmpty();
        cluster.Settle();
        Upgrade(cluster, "n2", "n3");

        cluster.Settle();
        cluster.ShouldRead("kept");
    }

    [Fact]
    public void A_group_that_only_a_dead_node_held_is_lost_and_does_not_begin_empty()
    {
        using var cluster = Written((Plain with { Listed = SimSettings.Names(4) }).WithMembers("solo", [new("n4")], Alone));
        cluster["n4"].Stop();
        foreach (var node in cluster.Running)
            node.Settings = (node.Settings with { Groups = Plain.Groups }).WithMembers("solo", [new("n1")], Alone);
        Upgrade(cluster, "n1", "n2", "n3");

        cluster.Retire("n4");
        Upgrade(cluster, "n4");

        Assert.Equal(GroupOrigin.Lost, cluster.Root.Groups[new GroupId("solo")].Origin);
        Assert.False(cluster["n1"].Holds(new GroupId("solo")));
        Assert.Equal("n1 n2 n3", cluster.NodesOf("stock"));
        Assert.Contains("was decommissioned", cluster["n4"].Refusal, StringComparison.Ordinal);
    }

    [Theory, Gate]
    [InlineData("n4 n1 n2", null)]
    [InlineData("n1 n2 n4", null)]
    [InlineData("n1 n4 n2", 3)]
    public void A_chain_whose_founder_has_never_started_begins_after_an_accepted_loss(string members, int? copies)
    {
        using var cluster = Written(Full with { Listed = SimSettings.Names(4) });
        var settings = cluster.Settings.WithMembers(
            "late", [.. members.Split(' ').Select(name => new NodeId(name))], group => group with { Protocol = Protocol.Chain });
        cluster["n4"].Stop();
        foreach (var node in cluster.Members.Take(3))
        {
            node.Settings = settings;
            node.Start();
            node.Settings = settings with { Groups = [.. Full.Groups, settings.Groups[^1] with { Copies = copies }] };
        }

        cluster.Wait(10);
        Upgrade(cluster, "n1", "n2", "n3");
        var admin = cluster["n1"].Admin;
        cluster.Await(admin.DecommissionAsync([new("n4")], isDead: true));
        cluster.Wait(10);

        cluster.Await(admin.AcceptLossAsync(Assert.Single(cluster.Await(admin.PlanLossesAsync()).Plans)));

        cluster.Settle();
        cluster.Write("new");
        cluster.ShouldRead("new");
        Assert.Equal(copies is null ? "n1 n2" : "n1 n2 n3", cluster.NodesOf("late"));
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public void A_group_of_a_dead_node_is_also_lost_when_it_starts_after_the_census(bool restarts)
    {
        using var cluster = Written((Plain with { Listed = SimSettings.Names(4) }).WithMembers("solo", [new("n4")], Alone));
        cluster["n4"].Stop();
        foreach (var node in cluster.Running)
            node.Settings = node.Settings with { Groups = Plain.Groups };
        Upgrade(cluster, "n1", "n2", "n3");
        cluster.Retire("n4");
        if (restarts)
            Upgrade(cluster, "n1", "n2", "n3");

        var late = cluster["n1"].Node.AddGroup(Plain.WithMembers("solo", [new("n1")], Alone).Groups[^1]);
        cluster.Simulation.RunFor(TimeSpan.FromSeconds(10));

        Assert.Equal(GroupOrigin.Lost, cluster.Root.Groups[late.Id].Origin);
        Assert.False(cluster["n1"].Holds(late.Id));
    }

    [Fact]
    public void A_roll_out_adds_a_group_and_a_keyspace_after_a_census_without_a_dead_node()
    {
        using var cluster = Written(Plain with { Listed = SimSettings.Names(4) });
        cluster["n4"].Stop();
        Upgrade(cluster, "n1", "n2", "n3");
        cluster.Retire("n4");
        Assert.NotNull(CensusGap.In(cluster.Root));

        foreach (var node in cluster.Running)
            node.Settings = (node.Settings with { Listed = SimSettings.Names(3) }).WithCopies("added").WithKeyspace("more", shards: 1);
        Upgrade(cluster, "n1", "n2", "n3");

        cluster.Settle();
        cluster.Write("new");
    }

    [Fact, Gate]
    public void A_dead_member_is_replaced_after_the_upgrade()
    {
        using var cluster = Written(Full with { Listed = SimSettings.Names(4) });
        Upgrade(cluster, "n2", "n3", "n4");
        cluster["n1"].Stop();

        cluster.Retire("n1");

        cluster.Settle();
        cluster.ShouldRead("kept");
        Assert.All(cluster.Root.Groups.Keys, group => Assert.Equal("n2 n3 n4", cluster.NodesOf(group.Value)));
    }

    [Fact]
    public void A_group_with_two_histories_stops_and_keeps_both()
    {
        using var cluster = new SimCluster(1, Empty);
        foreach (var name in Empty.Listed)
            cluster.Add(name.Value, (Empty with { Listed = [name] }).WithMembers("stock", [name], Alone));
        cluster.Wait(5);
        foreach (var node in cluster.Members)
            node.Settings = node.Settings with { Listed = Empty.Listed };

        Upgrade(cluster, "n1", "n2", "n3");
        cluster.Wait(20);

        Assert.Equal(GroupOrigin.Disputed, cluster.Root.Groups[Stock].Origin);
        Assert.Equal(3, cluster.Await(cluster["n1"].Admin.StatusAsync(Stock)).Count(each => each.Role is ReplicaRole.OutOfService));
        Assert.All(cluster.Members, node => Assert.True(node.Holds(Stock)));
    }

    private static GroupSettings Alone(GroupSettings group) => group with { MinInView = 1 };

    private static SimCluster Written(SimSettings settings)
    {
        var cluster = new SimCluster(1, settings).Begin();
        cluster.Write("kept");
        return cluster;
    }

    // The node a4 has taken the place of n1 in a group. Only n3 lists n5, which has no groups.
    private static SimCluster Grown()
    {
        var cluster = Written(Full);
        var four = Full with { Listed = [new("a4"), .. Full.Listed] };
        cluster.Add("n5", Empty with { Listed = [new("n3"), new("n5")] });
        foreach (var node in cluster.Members.Take(3))
        {
            node.Settings = node == cluster["n3"] ? four with { Listed = [.. four.Listed, new("n5")] } : four;
            node.Start();
        }

        cluster.Await(cluster.Add("a4", four).Admin.JoinAsync(Stock, new NodeId("a4")));
        cluster.Settle();
        cluster.Await(cluster["n2"].Admin.RemoveAsync(Stock, new NodeId("n1")));
        cluster.Settle();
        return cluster;
    }

    private static void Upgrade(SimCluster cluster, params IEnumerable<string> names)
    {
        foreach (var node in names.Select(name => cluster[name]))
        {
            node.Settings = node.Settings with { IsReleased = false };
            node.Start();
            cluster.Wait(3);
        }
    }

    /// <summary>Repeats an upgrade, each time with the accident at a later write of a greeter. The write is durable in some runs.</summary>
    private static void AfterEachStep(Accident accident, Func<SimCluster> released)
    {
        var step = 1;
        while (Survives(accident, step, released))
            step++;
        Assert.InRange(step, 10, 200);
    }

    /// <summary>False when the upgrade has fewer steps.</summary>
    private static bool Survives(Accident accident, int step, Func<SimCluster> released)
    {
        using var cluster = released();
        var (simulation, steps) = (cluster.Simulation, 0);
        simulation.World.OnTold += (life, message) =>
        {
            if (message is StoreWrite && simulation.World.Running?.Name == $"{life.Node.Id}/replication-greeter" && ++steps == step)
                simulation.After(TimeSpan.FromMilliseconds(step % 4), () => Hit(cluster, cluster.At(life.Node.Id)!, accident));
        };

        while (cluster.Members.FirstOrDefault(node => node.Settings.IsReleased) is { } next)
        {
            Upgrade(cluster, next.Name.Value);
            cluster.Require($"The upgrade survives step {step}", new ClusterHealth(cluster).Flaw);
        }

        cluster.ShouldRead("kept");
        Assert.Equal(cluster.Members.Count, cluster.Root.Usable.Count());
        Assert.Equal(cluster.Members, cluster.Running);
        Assert.All(cluster.Root.Groups.Values, group => Assert.Equal(GroupOrigin.Adopted, group.Origin));
        return steps >= step;
    }

    private static void Hit(SimCluster cluster, SimMember writer, Accident accident)
    {
        foreach (var node in accident is Accident.Crash or Accident.Wipe ? [writer] : cluster.Members)
        {
            node.Stop();
            if (accident is Accident.RollBack)
                node.Settings = node.Settings with { IsReleased = !node.HasNewFormat };
            if (accident is Accident.Wipe)
                node.Machine.Disk.Wipe();
            node.Start();
        }
    }
}
