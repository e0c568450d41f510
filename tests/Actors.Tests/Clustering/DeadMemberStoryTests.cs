using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>A member of a view of two is gone for good.</summary>
public sealed class DeadMemberStoryTests
{
    private static readonly GroupId Stock = new("stock");

    [Fact, Gate]
    public void A_node_that_dies_during_the_reboot_of_another_is_replaced_without_a_loss_when_it_is_declared_dead()
    {
        using var cluster = WithoutThirdNode(1, ClusterStory.Shop(3));
        cluster["n2"].Stop();
        cluster["n3"].Start();
        cluster.Add("n4");
        cluster.Wait(20);

        var troubles = cluster.Await(cluster["n1"].Admin.ExamineAsync()).Troubles;
        Assert.DoesNotContain(troubles, trouble => trouble.MayNeedLoss);
        Assert.Equal(
            "group stock has no quorum, but n1 has every write: start n2; if its machine is gone: actors nodes decommission --dead n2",
            troubles.Single(trouble => trouble.Group == Stock).Line);
        Assert.Empty(cluster.Await(cluster["n1"].Admin.PlanLossesAsync()).Plans);

        cluster.Retire("n2");
        cluster.Settle();

        cluster.ShouldRead("kept");
        Assert.Equal("n1 n3 n4", cluster.NodesOf("stock"));
        Assert.Empty(cluster.Await(cluster["n1"].Admin.ExamineAsync()).Replicas.SelectMany(replica => replica.Losses));
    }

    [Theory, Gate]
    [InlineData(1, true, false)]
    [InlineData(2, false, false)]
    [InlineData(3, true, true)]
    [InlineData(4, false, true)]
    public void A_node_that_is_declared_dead_and_still_runs_confirms_no_write_and_no_old_value(int seed, bool leads, bool hasLease)
    {
        var settings = SimSettings.Of(3).WithCopies(
            "stock", group => hasLease ? group with { Reads = ReadGuard.Lease, LeaseDuration = TimeSpan.FromMilliseconds(900) } : group);
        using var cluster = WithoutThirdNode(seed, settings);
        var (survivor, dead) = (cluster["n1"], cluster["n2"]);
        cluster.Await(survivor.Admin.HandOverAsync(Stock, leads ? dead.Name : survivor.Name));
        cluster.Add("n4");
        cluster.Wait(3);
        var cut = cluster.Simulation.Network.Isolate(dead.Machine.Id);
        cluster["n3"].Start();
        cluster.Wait(5);

        cluster.Await(survivor.Admin.DecommissionAsync([dead.Name], isDead: true));
        cluster.Require("The Group Continues", () => cluster.Await(PutAsync(survivor, "a", "new")).Outcome is Outcome.Ok ? null : "down");

        Assert.NotEqual(Outcome.Ok, cluster.Await(KeysOf(dead).TryGetAsync("k0"u8.ToArray())).Outcome);
        Assert.NotEqual(Outcome.Ok, cluster.Await(PutAsync(dead, "k0", "ghost")).Outcome);
        cut.End();
        cluster.Require("The Dead Node Is Refused", () => dead.Refusal is null ? "it runs" : null);
        cluster.Settle();
        cluster.ShouldRead("kept");
        Assert.Equal("new"u8.ToArray(), cluster.Await(KeysOf(survivor).TryGetAsync("a"u8.ToArray())).Value.ToArray());
    }

    [Fact]
    public void The_state_of_a_survivor_is_saved_without_a_quorum_and_has_a_write_whose_commit_it_has_missed()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3).WithMembers("stock", SimSettings.Names(2))).Begin();
        var admin = cluster["n3"].Admin;
        cluster.Await(admin.HandOverAsync(Stock, cluster["n2"].Name));
        cluster.Write("kept");
        Assert.Equal(Outcome.Ok, cluster.Await(PutAsync(cluster["n2"], "last", "answered")).Outcome);
        cluster["n2"].Stop();
        cluster.Wait(5);
        var before = Survivor();
        Assert.True(before.CommitIndex < before.LastIndex);

        using var file = new MemoryStream();
        var saved = cluster.Await(admin.BackupReplicaAsync(Stock, before.Node, file));

        Assert.Equal(9, saved.Keys);
        Assert.True(file.ToArray().AsSpan().IndexOf("answered"u8) >= 0);
        Assert.Equal(before.AppliedIndex, Survivor().AppliedIndex);
        Assert.Equal(0, cluster["n1"].Machine.Disk.OpenSnapshots);

        ReplicaStatus Survivor() => cluster.Await(admin.StatusAsync(Stock)).Single(replica => replica.Node.Value == "n1");
    }

    private static KeyValueClient KeysOf(SimMember node) => new(node.Node.Replication.Group(Stock));

    private static Task<WriteResult> PutAsync(SimMember node, string key, string value) => KeysOf(node).TryPutAsync(key, value);

    private static SimCluster WithoutThirdNode(int seed, SimSettings settings)
    {
        var cluster = new SimCluster(seed, settings).Begin();
        cluster["n3"].Stop();
        cluster.Wait(10);
        cluster.Write("kept");
        return cluster;
    }
}
