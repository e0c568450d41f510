using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>The probes hold a roll-out back when that helps, and only then.</summary>
public sealed class NodeProbesTests : IDisposable
{
    private static readonly GroupId Stock = new("stock");

    private readonly SimCluster _cluster = new SimCluster(seed: 1, ClusterStory.Shop(3)).Begin();

    [Fact]
    public void A_node_that_is_cut_only_from_the_leader_does_not_serve()
    {
        var leader = _cluster.Running.Single(member => member.Local.Replicas[Stock].Leads);
        var (cut, third) = (_cluster.Running.First(member => member != leader), _cluster.Running.Last(member => member != leader));
        var probes = cut.Node.NewProbes();
        Assert.Empty(_cluster.Await(probes.WhyNotServingAsync()));

        _cluster.Simulation.Network.CutOneWay(leader.Name, cut.Name);
        _cluster.Simulation.Network.CutOneWay(cut.Name, leader.Name);
        _cluster.Wait(10);

        Assert.Contains($"stock: {third} follows {leader}, which {cut} cannot reach", _cluster.Await(probes.WhyNotServingAsync()));
        Assert.Empty(WhyNotServing(third.Name.Value));
    }

    [Fact]
    public void A_node_that_is_cut_from_all_others_does_not_serve()
    {
        _cluster.Simulation.Network.Isolate(new NodeId("n1"));
        _cluster.Wait(10);

        Assert.Equal(["n1 reaches no other node"], WhyNotServing("n1"));
    }

    [Fact, Gate]
    public void A_group_without_a_leader_takes_no_node_out_of_service()
    {
        _cluster.Simulation.Network.Drops = (_, message) => message is ReplicaMessage m && m.Group == Stock;
        _cluster.Members.ToList().ForEach(member => member.Start());
        _cluster.Wait(20);

        Assert.DoesNotContain(_cluster.Running, member => member.Local.Replicas[Stock].Leads);
        Assert.All(_cluster.Running, member => Assert.Empty(WhyNotServing(member.Name.Value)));
    }

    [Fact, Gate]
    public void The_others_may_stop_only_when_a_node_with_a_new_disk_serves_again()
    {
        Assert.Empty(WhyNeeded("n1"));
        _cluster["n3"].Stop();
        _cluster.Write("kept");
        _cluster.Wait(10);
        Assert.Contains("group stock would stop without n1", WhyNeeded("n1"));
        Assert.Empty(WhyNotServing("n1"));

        _cluster["n3"].StartEmpty();
        var probes = _cluster["n3"].Node.NewProbes();
        for (var tries = 0; _cluster.Await(probes.WhyNotServingAsync()) is [var why, ..]; tries++)
        {
            Assert.True(tries < 1_000, why);
            _cluster.Wait(0.02);
        }

        // The probe ignores a group without a leader, and the chain has none while it is sealed to take n3 in.
        _cluster.Simulation.RunUntil(
            () => _cluster.Running.All(member => member.Local.Replicas[new GroupId("chain")].Role is not ReplicaRole.Sealed),
            TimeSpan.FromMilliseconds(100));
        Assert.Empty(WhyNeeded("n1"));
    }

    public void Dispose() => _cluster.Dispose();

    private IReadOnlyList<string> WhyNotServing(string node) => _cluster.Await(_cluster[node].Node.NewProbes().WhyNotServingAsync());

    private IReadOnlyList<string> WhyNeeded(string node) => _cluster.Await(_cluster[node].Node.NewProbes().WhyNeededAsync());
}
