using System.Buffers;
using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ClusteringTests;

/// <summary>A cluster between two releases. The second one raises a level of the library, or of the state machine.</summary>
public sealed class LevelStoryTests
{
    [Theory, Gate]
    [InlineData(true, "level 2 of the state machine waits in orders.s1 (now 1): ")]
    [InlineData(false, "level 8 of the library waits in orders.s1, actors.cluster, actors.keyspaces (now 7): ")]
    public void The_report_names_the_nodes_that_a_level_waits_for(bool isOfMachine, string wait)
    {
        using var cluster = new SimCluster(1, Release(1, isOfMachine, shards: 1, copies: 3)).Begin();
        var next = Release(2, isOfMachine, shards: 1, copies: 3);
        Assert.Empty(Waits());

        Upgrade(cluster, "n1", next);
        Assert.Equal([wait + "upgrade n2, n3"], Waits());
        cluster["n3"].Stop();
        Assert.Equal([wait + "upgrade n2; bring back n3"], Waits());

        Upgrade(cluster, "n3", next);
        Upgrade(cluster, "n2", next);
        Assert.Empty(Waits());

        IEnumerable<string> Waits() => cluster.Await(cluster["n1"].Admin.ExamineAsync()).LevelWaits.Select(each => each.Line);
    }

    [Theory, Gate]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public void A_new_group_begins_at_the_base_level_while_a_node_is_missing_but_a_machine_of_a_user_waits(bool isOfLibrary, int level)
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3)).Begin();
        var group = cluster.Settings.WithCopies("late").Groups[0] with
        {
            StateMachine = () => isOfLibrary ? new LibraryEcho() : new Echo(2),
        };
        foreach (var member in cluster.Members)
            member.Node.AddGroup(group);
        while (cluster.Root.Group(group.Id) is null)
            cluster.Simulation.RunFor(TimeSpan.FromMilliseconds(1));
        cluster["n3"].Stop();

        var late = cluster["n1"].Node.ClientOf(group.Id);
        var facts = cluster.Await(late.Operations.DescribeAsync(looksForKeys: false, default));

        Assert.Equal((GroupLevel.Base, level), (facts.Level, facts.MachineLevel));
        cluster["n3"].Settings = cluster.Settings with { Groups = [group] };
        cluster["n3"].Start();
        cluster.Wait(10);
        facts = cluster.Await(late.Operations.DescribeAsync(looksForKeys: false, default));
        Assert.Equal((GroupLevel.Newest, 2), (facts.Level, facts.MachineLevel));
    }

    [Fact]
    public void Each_node_that_answers_has_its_versions_also_without_a_replica()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3)).Begin();
        var labels = new Dictionary<string, string> { [NodeStatus.LibraryLabel] = "0.1.9", [NodeStatus.ApplicationLabel] = "2.0" };
        cluster.Add("n4", cluster.Settings with { Parts = parts => parts with { Environment = own => own with { Labels = labels } } });
        cluster.Wait(5);
        cluster["n3"].Stop();

        var admin = cluster["n1"].Admin;
        Assert.All([cluster.Await(admin.NodesAsync()).Nodes, cluster.Await(admin.ExamineAsync()).Nodes], nodes =>
        {
            Assert.Empty(nodes[3].Groups);
            Assert.Equal(["older/", "older/", "/", "0.1.9/2.0"], nodes.Select(node => $"{node.LibraryVersion}/{node.ApplicationVersion}"));
        });
    }

    [Theory, Gate]
    [InlineData(true, "level 1 of the state machine, and the data needs level 2")]
    [InlineData(false, "level 7 of the library, and the data needs level 8")]
    public void No_range_and_no_copy_moves_to_a_lower_level_and_a_new_shard_reaches_the_level(bool isOfMachine, string why)
    {
        using var cluster = new SimCluster(1, Release(1, isOfMachine, shards: 2, copies: 1)).Begin();
        var next = Release(2, isOfMachine, shards: 2, copies: 1);
        Upgrade(cluster, "n2", next);
        var admin = cluster["n3"].Admin;
        cluster.Await(admin.DrainAsync("n2"));

        var merge = admin.MergeAsync("orders.s2");
        cluster.Wait(80);
        Assert.Equal(
            $"orders.s2 keeps its range, because orders.s1 is at {why}: all its nodes must be up and upgraded",
            Assert.Throws<OperationFailedException>(() => cluster.Await(merge)).Message);
        Assert.Equal("n2", cluster.NodesOf("orders.s2"));

        cluster.Await(admin.SetBalanceAsync(false));
        cluster.Await(admin.SplitAsync("orders.s2"));
        Assert.Equal(3, Shards());
        Upgrade(cluster, "n1", next);
        cluster.Await(admin.MergeAsync("orders.s2"));
        Assert.Equal(2, Shards());

        int Shards() => cluster.Await(cluster["n3"].Node.Balancers[0].Keyspace.Table!.ReadAsync()).Shards.Count;
    }

    [Fact, Gate]
    public void A_shard_that_runs_once_gets_no_copy_on_a_node_of_the_earlier_release_although_the_levels_are_equal()
    {
        using var cluster = new SimCluster(1, Of(AppRelease.Everywhere)).Begin();
        Upgrade(cluster, "n2", Of(AppRelease.OptedIn));

        var admin = cluster["n1"].Admin;
        cluster.Await(admin.SetBalanceAsync(false));
        Assert.Equal(
            "n3 runs a version that is too old for orders.s2: upgrade it first",
            Assert.Throws<OperationFailedException>(() => cluster.Await(admin.MoveAsync("orders.s2", "n2", "n3"))).Message);
        cluster.Await(admin.SetBalanceAsync(true));
        cluster.Await(admin.DrainAsync("n2"));
        cluster.Wait(30);
        Assert.Equal("n2", cluster.NodesOf("orders.s2"));

        Upgrade(cluster, "n3", Of(AppRelease.OptedIn));
        cluster.Wait(30);
        Assert.Equal("n3", cluster.NodesOf("orders.s2"));

        static SimSettings Of(AppRelease release) => Release(1, isOfMachine: true, shards: 2, copies: 1)
            .WithMachine(() => new BankAccount(outboxLimit: 1, new MachineCode(release, 0, SeededRandom.For(1, "unused")), _ => { }));
    }

    private static SimSettings Release(byte number, bool isOfMachine, int shards, int copies)
    {
        var settings = SimSettings.Of(3).WithKeyspace("orders", shards);
        var library = isOfMachine || number == 2 ? GroupLevel.EqualKeys : GroupLevel.Regions;
        return settings with
        {
            Keyspaces = [settings.Keyspaces[0] with { Copies = copies, StateMachine = () => new Echo(isOfMachine ? number : (byte)1) }],
            Parts = parts => parts with { Environment = shipped => shipped with { LevelKnown = library } },
        };
    }

    private static void Upgrade(SimCluster cluster, string node, SimSettings release)
    {
        cluster[node].Settings = release;
        cluster[node].Start();
        cluster.Wait(10);
    }

    private sealed class LibraryEcho() : Echo(2), IHasBaseLevel
    {
        public byte BaseLevel => HighestLevel;
    }

    private class Echo(byte level) : IStateMachine
    {
        public byte HighestLevel => level;

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) => reply.Write(command);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => reply.Write(query);
    }
}
