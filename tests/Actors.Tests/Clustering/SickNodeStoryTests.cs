using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>A node that answers, but cannot hold copies, must not hold up the others.</summary>
public sealed class SickNodeStoryTests : IDisposable
{
    private static readonly SimSettings Shop = SimSettings.Of(3).WithCopies("stock").WithKeyspace("orders", shards: 2);

    private readonly SimCluster _cluster = new SimCluster(1, Shop with { ReplaceAfter = TimeSpan.FromSeconds(10) }).Begin();

    public SickNodeStoryTests() => _cluster.Write("kept");

    [Theory, Gate]
    [InlineData("full")]
    [InlineData("frozen")]
    public void A_node_with_a_failed_disk_loses_its_copies(string disk)
    {
        _cluster.Add("n4");
        _cluster.Wait(30);      // until the root gets no more rows, which would silence the node too

        Break("n2", disk);
        _cluster.Write("more");

        ShouldEndOn("n1 n3 n4");
        _cluster.ShouldRead("more");
    }

    [Theory, Gate]
    [InlineData("full")]
    [InlineData("frozen")]
    public void A_decommission_passes_over_a_node_with_a_failed_disk(string disk)
    {
        _cluster.Await(_cluster["n1"].Admin.SetBalanceAsync(false));
        _cluster.Add("n4");
        _cluster.Settle();
        Break("n4", disk);
        _cluster.Add("n5");

        _cluster.Retire("n1");

        ShouldEndOn("n2 n3 n5");
        _cluster.ShouldRead("kept");
    }

    [Fact]
    public void A_machine_that_returns_with_another_name_does_not_answer_for_its_old_one()
    {
        _cluster["n1"].Stop();
        _cluster.Add("n4", address: "n1");
        _cluster.Wait(5);

        _cluster.Retire("n1");

        ShouldEndOn("n2 n3 n4");
        _cluster.ShouldRead("kept");
    }

    public void Dispose() => _cluster.Dispose();

    private void Break(string node, string disk)
    {
        if (disk == "full")
            _cluster[node].Machine.Disk.IsFull = true;
        else
            _cluster[node].Machine.Disk.Stall(TimeSpan.FromHours(1));
    }

    private void ShouldEndOn(string nodes) => _cluster.Require("The Copies Move", () => _cluster.Root.Groups.Keys
        .Where(group => _cluster.NodesOf(group.Value) != nodes).Select(group => $"{group} is on {_cluster.NodesOf(group.Value)}")
        .FirstOrDefault());
}
