using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Akka.Actor;

namespace Actors.Tests.ClusteringTests;

/// <summary>A client node reaches the nodes at other addresses than their own.</summary>
public sealed class MappedSeedTests : IDisposable
{
    private readonly SimCluster _cluster = new(seed: 1, ClusterStory.Shop(3));

    /// <summary>The machine behind each address that leads somewhere.</summary>
    private readonly Dictionary<string, string> _routes = [];

    private Mapped _network = null!;

    [Fact]
    public void A_client_node_works_through_a_mapping_for_each_node()
    {
        var pod = Pod(("a", "n1"), ("b", "n2"), ("c", "n3"));

        Assert.All(Count(pod), error => Assert.Equal("", error));
        Assert.Equal(["a", "b", "c"], Addresses());
    }

    [Fact]
    public void A_node_that_answers_at_its_own_address_is_used_there_until_that_fails()
    {
        SimSettings.Names(3).ToList().ForEach(node => _routes[node.Value] = node.Value);
        var pod = Pod(("a", "n1"));
        Assert.Equal(["n1", "n2", "n3"], Addresses());

        _routes.Remove("n1");
        _cluster.Wait(10);

        Assert.Equal(["a", "n2", "n3"], Addresses());
        Assert.Equal(3, pod.Client.View.Up.Count);
    }

    [Fact]
    public void A_request_that_needs_a_node_without_a_mapping_names_its_address()
    {
        var errors = Count(Pod(("a", "n2"))).FindAll(error => error.Length > 0);

        Assert.NotEmpty(errors);
        Assert.All(errors, error => Assert.EndsWith("this client does not reach n1 at n1, n3 at n3", error, StringComparison.Ordinal));
    }

    [Fact]
    public void A_mapping_that_leads_to_another_node_counts_for_that_one()
    {
        Pod(("a", "n1"));

        _routes["a"] = "n2";
        _cluster.Wait(5);

        Assert.Equal([null, "a", null], Addresses());
    }

    public void Dispose() => _cluster.Dispose();

    private List<string?> Addresses() => [.. SimSettings.Names(3).Select(_network.AddressOf)];

    private SimClientNode Pod(params (string Address, string Machine)[] seeds)
    {
        _cluster.Begin();
        foreach (var (address, machine) in seeds)
            _routes[address] = machine;
        var pod = new SimClientNode(
            _cluster, "pod", () => seeds.Select(seed => seed.Address), around: inner => _network = new Mapped(inner, _routes));
        _cluster.Wait(5);
        return pod;
    }

    /// <summary>Increments a key in each kind of group, and returns the errors.</summary>
    private List<string> Count(SimClientNode pod)
    {
        var groups = _cluster.Settings.Groups.Select(group => new KeyValueClient(pod.Client.Node.Replication.Group(group.Id)));
        var sums = _cluster.Await(Task.WhenAll(groups.Select(group => group.TryIncrementAsync("count"u8.ToArray()))));
        return [.. sums.Select(sum => sum.Outcome is Outcome.Ok ? "" : sum.Error)];
    }

    private sealed class Mapped(INodeNetwork inner, Dictionary<string, string> routes) : INodeNetwork
    {
        private readonly Dictionary<NodeId, string?> _placed = [];

        public string Address => inner.Address;

        public string? AddressOf(NodeId node) => _placed.GetValueOrDefault(node);

        public void Place(NodeId node, string? address)
        {
            _placed[node] = address;
            inner.Place(node, routes.GetValueOrDefault(address ?? ""));
        }

        public IActorRef At(string address) => routes.TryGetValue(address, out var machine) ? inner.At(machine) : ActorRefs.Nobody;

        public void UseDoors(Func<NodeId, string?> doorOf) => inner.UseDoors(doorOf);
    }
}
