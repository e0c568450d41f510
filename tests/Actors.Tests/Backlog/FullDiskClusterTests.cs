using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.BacklogTests;

public sealed class FullDiskClusterTests : EffectStory
{
    [Theory, Gate]
    [InlineData("ann")]
    [InlineData("chain")]
    public void Timers_wait_for_space_and_only_a_marked_command_is_taken(string diary)
    {
        Begin(Diaries());
        Do(diary, "after 5 note a");
        Do(diary, "after 5 note b");
        LeaveFree(0.9, "n1", "n2", "n3", "n4");

        Assert.True(Assert.Throws<OperationFailedException>(() => Do(diary, "note c")).IsDiskFull);
        Assert.Equal("", Notes(diary, after: 6));
        Do(diary, "cancel note b");

        LeaveFree(10, "n1", "n2", "n3", "n4");
        Assert.Equal("a", Notes(diary, after: 3));
    }

    [Fact, Gate]
    public void A_result_waits_for_space_without_a_second_call_and_a_shard_key_can_be_deleted_meanwhile()
    {
        BeginWithHandlers();
        Do("bob", "note gone");
        Do("ann", "call order 5 note a");
        LeaveFree(0.9, "n1", "n2", "n3", "n4");

        Assert.Equal("", Notes("ann", after: 60));
        Cluster.Await(new TypedKeyspace<string, string>(Cluster["n1"].Node.Replication.Keyspace("diaries")).DeleteAsync("bob"));

        LeaveFree(10, "n1", "n2", "n3", "n4");
        Assert.Equal(("a", "", "5 note a"), (Notes("ann", after: 3), Notes("bob"), Called));
    }

    [Fact, Gate]
    public void Messages_wait_in_order_for_a_full_target()
    {
        Begin(Diaries());
        LeaveFree(0.9, "n4");
        Do("near", "tell far note a");
        Do("near", "tell far note b");
        Assert.Equal("", Notes("far", after: 5));

        LeaveFree(10, "n4");
        Assert.Equal("a b", Notes("far", after: 3));
    }

    [Fact]
    public void Keys_expire_and_a_backup_works_on_full_disks()
    {
        Begin();
        Cluster.Await(Keys("orders").TryPutExpiringAsync("soon", "v", TimeSpan.FromSeconds(5)));
        Cluster.Await(Keys("orders").TryPutAsync("kept", "v"));
        LeaveFree(0.9, "n1", "n2", "n3");
        Cluster.Wait(5);

        Assert.True(Cluster.Await(Keys("orders").TryPutAsync("more", "v")).IsDiskFull);
        Assert.Equal(1, Cluster.Await(BackUp()).Keys);
    }

    [Fact, Gate]
    public void A_full_group_moves_to_a_node_only_when_that_has_space()
    {
        Begin(SimSettings.Of(4).WithCopies("orders"));
        var members = Leader("orders").Members;
        var spare = SimSettings.Names(4).Except(members).Single();
        LeaveFree(0.9, "n1", "n2", "n3", "n4");

        _ = Admin.DecommissionAsync([members.First(node => node != new NodeId("n1"))]);
        Cluster.Wait(20);
        Assert.DoesNotContain(spare, Leader("orders").Nodes);

        LeaveFree(10, spare.Value);
        Cluster.Wait(40);
        Assert.Contains(spare, Leader("orders").Members);
    }

    [Theory]
    [InlineData(0.9, 1)]
    [InlineData(0.4, 0)]
    public void A_member_without_space_to_catch_up_is_no_spare(double reserves, int survives)
    {
        Begin(SimSettings.Of(3).WithCopies("orders", group => group with { Commit = CommitRule.Majority }));
        LeaveFree(reserves, "n3");

        Assert.Equal(survives, Cluster.Await(Admin.ExamineAsync(new GroupId("orders"))).Weakest!.Survives);
    }

    private void LeaveFree(double reserves, params string[] nodes)
    {
        foreach (var node in nodes)
            SimVolume.LeaveFree(Cluster.Simulation, Cluster[node].Machine, reserves);
        Cluster.Wait(2);
    }
}
