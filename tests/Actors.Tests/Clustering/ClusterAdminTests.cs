using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using static Actors.Tests.ClusteringTests.SimulatedCluster;

namespace Actors.Tests.ClusteringTests;

/// <summary>An operator's calls, at a node that has no replica of the group.</summary>
public sealed class ClusterAdminTests
{
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(10);

    [Fact]
    public Task An_operator_hands_over_adds_a_member_and_removes_one() => WithCluster(cluster =>
    {
        cluster.Await(cluster.Admin.HandOverAsync(Group, Names[2]));
        cluster.Await(cluster.Admin.JoinAsync(Group, Names[3]));
        cluster.Simulation.RunFor(Settled);
        cluster.Await(cluster.Admin.RemoveAsync(Group, Names[0]));

        var primary = cluster.PrimaryOf(Group);
        Assert.Equal(Names[2], primary.Node);
        Assert.Equal(Names[1..], primary.Members.Order());
        Assert.True(cluster.Await(cluster.Admin.VerifyAsync(Group)).Agree);
    });

    [Fact]
    public Task Verify_does_not_wait_for_a_replica_that_has_restarted_after_the_check() => WithCluster(cluster =>
    {
        var simulation = cluster.Simulation;
        simulation.Network.Drops = (_, message) => message is StatusReply { Status.Check: not null } m && m.Status.Node == Names[2];
        var verify = cluster.Admin.VerifyAsync(Group);
        simulation.RunFor(TimeSpan.FromSeconds(1));
        cluster.Await(cluster.Admin.JoinAsync(Group, Names[3]));        // its entry makes the commit of the check durable
        simulation.Node(Names[2]).Crash();
        simulation.Node(Names[2]).Restart();
        simulation.RunFor(Settled);

        Assert.True(verify.IsCompleted);
        Assert.Null(cluster.Await(verify).Replicas.Single(replica => replica.Node == Names[2]).Check);
    });

    [Fact]
    public Task A_failure_says_whether_the_request_was_refused_or_may_be_repeated() => WithCluster(cluster =>
    {
        cluster.Fails(Outcome.Failed, "n4", cluster.Admin.HandOverAsync(Group, Names[3]));
        cluster.Fails(Outcome.Failed, "keeps its protocol", cluster.Admin.ChangeAsync(FirstShard, new ModeChange(Protocol.Chain)));
        Assert.Throws<KeyNotFoundException>(() => cluster.Await(cluster.Admin.SplitAsync(Group)));
        Assert.Throws<KeyNotFoundException>(() => cluster.Await(cluster.Admin.JoinAsync(new GroupId("other"), Names[3])));

        CrashTwoMembers(cluster);
        cluster.Fails(Outcome.Unavailable, "has had no leader for 10 s", cluster.Admin.JoinAsync(Group, Names[3]));
    });

    [Fact]
    public Task A_cancelled_call_asks_for_nothing() => WithCluster(cluster =>
    {
        var (admin, cancelled) = (cluster.Admin, new CancellationToken(canceled: true));
        Func<Task>[] calls =
        [
            () => admin.JoinAsync(Group, Names[3], cancelled),
            () => admin.SplitAsync(FirstShard, cancelled),
            () => admin.SetBalanceAsync(false, cancelled),
            () => admin.DrainAsync(Names[0], cancelled),
        ];

        Assert.All(calls, call => Assert.ThrowsAny<OperationCanceledException>(() => cluster.Await(call())));

        cluster.Simulation.RunFor(Settled);
        Assert.Equal(3, cluster.PrimaryOf(Group).Nodes.Count);
        Assert.Single(cluster[Names[3]].Replication.Keyspace("orders").Shards);
        Assert.True(cluster.Await(admin.GetBalanceAsync()) is { IsOn: true, Drained: [] });
    });

    [Fact]
    public Task A_loss_is_accepted_at_another_node_and_only_without_a_primary() => WithCluster(cluster =>
    {
        var keys = new KeyValueClient(cluster[Names[3]].Connect(Group));
        Assert.Equal(Outcome.Ok, cluster.Await(keys.TryPutAsync("apples", "7")).Outcome);
        cluster.Fails(Outcome.Failed, "there is no loss to accept", cluster.Admin.PlanLossAsync(Group));
        CrashTwoMembers(cluster);
        cluster.Fails(Outcome.Failed, "these nodes have one: n3", cluster.Admin.PlanLossAsync(Group, Names[0]));

        var plan = cluster.Await(cluster.Admin.PlanLossAsync(Group));
        Assert.Equal(Names[2], plan.Node);
        Assert.Contains("the memberships of n1 (unreachable), n2 (unreachable)", plan.Warning, StringComparison.Ordinal);
        cluster.Await(cluster.Admin.AcceptLossAsync(plan));

        Assert.Single(cluster.PrimaryOf(Group).Losses);
        Assert.Equal("7", cluster.Await(keys.TryGetAsync("apples")).Value.ToText());
        cluster.Fails(Outcome.Failed, "has a primary", cluster.Admin.AcceptLossAsync(plan));
    });

    [Fact]
    public Task A_copy_moves_only_while_balancing_is_off() => WithCluster(cluster =>
    {
        var before = cluster.PrimaryOf(FirstShard);
        var (source, target) = (before.Members.First(node => node != before.Node), Names.Except(before.Members).Single());
        cluster.Fails(Outcome.Failed, "actors balance off", cluster.Admin.MoveAsync(FirstShard, source, target));
        cluster.Await(cluster.Admin.SetBalanceAsync(false));
        cluster.Fails(Outcome.Failed, "has no copy", cluster.Admin.MoveAsync(FirstShard, target, source));
        cluster.Fails(Outcome.Failed, "already", cluster.Admin.MoveAsync(FirstShard, source, before.Node));

        cluster.Await(cluster.Admin.MoveAsync(FirstShard, source, target));

        Assert.Equal(Names.Except([source]), cluster.PrimaryOf(FirstShard).Members.Order());
        Assert.Contains("balancing is off", cluster.Await(cluster.Admin.ExplainAsync(FirstShard)), StringComparison.Ordinal);
    });

    [Fact, Gate]
    public Task The_balancer_empties_a_drained_node_and_continues_under_another_leader() => WithCluster(cluster =>
    {
        var drained = cluster.PrimaryOf(FirstShard).Node;
        cluster.Await(cluster.Admin.SplitAsync(FirstShard));
        var leader = cluster.PrimaryOf(ShardMaps.Group).Node;
        cluster.Await(cluster.Admin.HandOverAsync(ShardMaps.Group, Names.First(node => node != leader)));

        cluster.Await(cluster.Admin.DrainAsync(drained));
        cluster.Simulation.RunFor(6 * Settled);

        var shards = cluster[Names[3]].Replication.Keyspace("orders").Shards;
        Assert.Equal(2, shards.Count);
        Assert.All(shards, shard => Assert.Equal(Names.Except([drained]), cluster.PrimaryOf(shard).Members.Order()));
        cluster.Await(cluster.Admin.UndrainAsync(drained));
        Assert.Empty(cluster.Await(cluster.Admin.GetBalanceAsync()).Drained);
    });

    [Fact]
    public Task A_node_that_has_missed_a_split_learns_of_it_while_the_maps_have_no_quorum() => WithCluster(cluster =>
    {
        cluster.Await(cluster.Admin.SetBalanceAsync(false));
        var cut = cluster.Simulation.Network.Isolate(Names[3]);
        cluster.Simulation.RunFor(Settled);
        cluster.Await(cluster[Names[0]].Admin.SplitAsync(FirstShard));
        cluster.Simulation.RunFor(Settled);
        CrashTwoMembers(cluster);
        cut.End();

        var keyspace = cluster[Names[3]].Balancers[0].Keyspace;
        Assert.Single(keyspace.Shards);
        keyspace.Refresh();     // as after a shard's refusal
        cluster.Simulation.RunFor(Settled);

        Assert.Equal(2, keyspace.Shards.Count);
    });

    private static void CrashTwoMembers(SimulatedCluster cluster)
    {
        cluster.Simulation.Node(Names[0]).Crash();
        cluster.Simulation.Node(Names[1]).Crash();
        cluster.Simulation.RunFor(Settled);
    }

    private static Task WithCluster(Action<SimulatedCluster> story) => Task.Run(() =>
    {
        using var cluster = new SimulatedCluster();
        story(cluster);
    });
}
