using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>A node with a damaged file is no spare, and serves only while it is needed.</summary>
public sealed class DamagedStoreStoryTests : IDisposable
{
    private readonly Dictionary<Incarnation, string> _records = [];
    private readonly SimCluster _cluster;

    public DamagedStoreStoryTests()
    {
        var settings = SimSettings.Of(3).WithCopies("stock").WithKeyspace("orders", shards: 1);
        _cluster = new SimCluster(1, settings with { Parts = WithRecord, ReplaceAfter = TimeSpan.FromSeconds(40) }).Begin();
        _cluster.Write("kept");
    }

    [Fact]
    public void A_damaged_node_leaves_service_stays_out_after_a_restart_and_returns_with_a_new_store()
    {
        Damage("n2");
        Assert.Equal(0, Examine().Weakest!.Survives);
        _cluster.Wait(15);
        Assert.Empty(ServedBy("n2"));

        _cluster["n2"].Start();
        _cluster.Wait(1);
        Assert.Empty(ServedBy("n2"));
        Assert.Contains("actors repair", Assert.Single(Examine().Warnings));
        _cluster.Write("more");

        _cluster["n2"].StartEmpty();
        _cluster.Settle();
        Assert.Empty(Examine().Warnings);
        Assert.Equal(1, Examine().Weakest!.Survives);
    }

    [Fact, Gate]
    public void A_damaged_node_serves_until_its_groups_can_do_without_it()
    {
        _cluster["n3"].Stop();
        Damage("n2");
        _cluster["n2"].Start();
        _cluster.Wait(25);

        _cluster.Write("more");
        Assert.Empty(Examine().Troubles);
        Assert.Contains("n2 serves until", Assert.Single(Examine().Warnings));

        _cluster["n3"].Start();
        _cluster.Wait(25);
        Assert.Empty(ServedBy("n2"));
        _cluster.ShouldRead("more");
    }

    [Fact, Gate]
    public void Two_damaged_nodes_do_not_count_on_each_other()
    {
        Damage("n2");
        Damage("n3");
        _cluster.Wait(60);

        _cluster.Write("more");
        Assert.Equal(ServedBy("n1"), ServedBy("n2"));
        Assert.Equal(ServedBy("n1"), ServedBy("n3"));
    }

    [Fact, Gate]
    public void The_copies_of_a_damaged_node_move_to_a_new_one()
    {
        Damage("n2");
        _cluster.Add("n4");

        _cluster.Require("The Copies Move", () => _cluster.Root.Groups.Keys.Select(group => group.Value)
            .FirstOrDefault(group => _cluster.NodesOf(group) != "n1 n3 n4"));

        _cluster.ShouldRead("kept");
    }

    public void Dispose() => _cluster.Dispose();

    private NodeParts WithRecord(NodeParts parts)
    {
        var folder = parts.Disk!.Incarnation;
        var damage = new DamageRecord(_records.GetValueOrDefault(folder), text => _records[folder] = text);
        return parts with { Disk = parts.Disk with { Damage = damage } };
    }

    private void Damage(string node) => _cluster[node].Local.Damage!.Add("a checksum is wrong");

    private ClusterReport Examine() => _cluster.Await(_cluster["n1"].Admin.ExamineAsync());

    private List<GroupId> ServedBy(string node) =>
        [.. Examine().Replicas.Where(each => each.Node.Value == node && each.Role != ReplicaRole.OutOfService).Select(each => each.Group)];
}
