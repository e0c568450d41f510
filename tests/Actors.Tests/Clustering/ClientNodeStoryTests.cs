using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>Client nodes come and go, and so do the nodes that they use.</summary>
public sealed class ClientNodeStoryTests : IDisposable
{
    private static readonly GroupId Stock = new("stock");

    private readonly SimCluster _cluster = new(seed: 1, ClusterStory.Shop(3));

    [Fact]
    public void A_request_fails_with_the_reason_until_the_cluster_has_begun()
    {
        var pod = Pod("n1");
        _cluster.Add("n1");

        Assert.All(Count(pod), line => Assert.Matches("^no node of cluster 'simulation' serves: n1 says: .*n2, n3", line));
        _cluster.Add("n2");
        _cluster.Add("n3");
        _cluster.Settle();

        Assert.Equal(["1"], Count(pod));
    }

    [Fact, Gate]
    public void A_client_node_with_one_seed_outlives_all_machines()
    {
        _cluster.Begin();
        var pod = Pod("n1");
        Assert.Equal(["1"], Count(pod));

        for (var old = 1; old <= 3; old++)
        {
            _cluster.Add($"n{old + 3}");
            _cluster.Settle();
            _cluster.Retire($"n{old}");
            Assert.Equal([$"{old + 1}"], Count(pod));
        }
    }

    [Fact]
    public void The_seeds_lead_back_to_a_cluster_with_new_addresses_and_without_its_root()
    {
        _cluster.Begin();
        var pod = Pod("n1", "moved-n2");
        Assert.Equal(["1"], Count(pod));

        _cluster.Simulation.Network.Drops = (_, message) => message is ReplicaMessage m && m.Group == ReservedGroups.Root;
        foreach (var member in _cluster.Members)
            member.StartFrom(member.TakeImage(), $"moved-{member.Name}");
        _cluster.Wait(5);

        Assert.Equal(["2"], Count(pod));
    }

    [Fact, Gate]
    public void A_second_cluster_at_the_same_addresses_gets_no_request_until_the_process_ends()
    {
        _cluster.Begin();
        var pod = Pod("n1");
        Assert.Equal(["1"], Count(pod));

        _cluster.Members.ToList().ForEach(member => member.Stop());
        _cluster.Members.ToList().ForEach(member => member.StartEmpty());
        _cluster.Settle();

        Assert.All(Count(pod), line => Assert.Contains("belongs to cluster", line, StringComparison.Ordinal));
        Replace(pod);
        Assert.Equal(["1"], Count(pod));
    }

    [Fact, Gate]
    public void A_thousand_client_nodes_leave_no_row_in_the_root_and_no_session()
    {
        _cluster.Begin();
        var (pod, cursor) = (Pod("n1"), _cluster.Root.Cursor);

        for (var number = 1; number <= 1_000; number++)
        {
            var stock = new KeyValueClient(pod.Client.Node.Replication.Group(Stock));
            Assert.Equal(number, _cluster.Await(stock.TryIncrementAsync("count"u8.ToArray())).Number);
            _cluster.Await(pod.Client.StopAsync());
            Replace(pod);
        }

        Assert.Equal((cursor, 0), (_cluster.Root.Cursor, Sessions()));
        Count(pod);
        Assert.Equal(1, Sessions());
    }

    [Fact]
    public void A_name_that_the_cluster_lacks_is_in_the_error()
    {
        _cluster.Begin();
        var replication = Pod("n1").Client.Node.Replication;

        Assert.Equal("the cluster has no group 'stok', or it has not begun", ErrorOf(replication.Group(new GroupId("stok"))));
        Assert.Equal("the cluster has no keyspace 'odrers'", ErrorOf(replication.Keyspace("odrers").Keys));

        string ErrorOf(IReplicatedGroup group) => _cluster.Await(new KeyValueClient(group).TryGetAsync("k"u8.ToArray())).Error;
    }

    [Fact]
    public void A_misspelled_group_soon_causes_no_more_visits_than_usual()
    {
        _cluster.Begin();
        var stok = new KeyValueClient(Pod("n1").Client.Node.Replication.Group(new GroupId("stok")));
        _cluster.Await(stok.TryGetAsync("k"u8.ToArray()));
        var visits = 0;
        _cluster.Simulation.Network.Drops = (_, message) =>
        {
            visits += IsVisit(message) ? 1 : 0;
            return false;
        };

        _cluster.Wait(10);

        Assert.InRange(visits, 27, 33);
    }

    [Fact]
    public void The_addresses_in_the_root_lead_to_the_others_when_the_only_seed_is_lost()
    {
        _cluster.Begin();
        _cluster.Simulation.Network.Drops = (to, message) => to.Value != "n1" && IsVisit(message);
        var pod = Pod("n1");
        _cluster.Wait(1);
        _cluster["n1"].Stop();
        _cluster.Wait(10);

        _cluster.Simulation.Network.Drops = null;

        Assert.Equal(["1"], Count(pod));
    }

    [Fact, Gate]
    public void A_client_node_leaves_a_replaced_process_that_still_answers_it()
    {
        _cluster.Begin();
        var pod = Pod("n1");
        Assert.Equal(["1"], Count(pod));
        var old = _cluster["n3"];
        foreach (var other in (string[])["n1", "n2", "new-n3"])
        {
            _cluster.Simulation.Network.CutOneWay(old.Name, _cluster.MachineAt(other).Id);
            _cluster.Simulation.Network.CutOneWay(new NodeId(other), old.Name);
        }

        _cluster.Wait(10);
        _cluster.Add("n3", address: "new-n3");
        _cluster.Wait(30);
        Assert.Equal("", _cluster.Await(_cluster["n1"].Node.Replication.TransferAsync(Stock, old.Name, TimeSpan.FromSeconds(10))));

        Assert.Equal(["2"], Count(pod));
    }

    [Fact, Gate]
    public void A_client_node_forgets_what_the_root_has_lost()
    {
        _cluster.Begin();
        var (pod, survivor) = (Pod("n1"), _cluster["n3"]);
        survivor.Stop();
        _cluster.Add("n4");
        _cluster.Wait(10);
        Assert.Contains(new NodeId("n4"), pod.Client.View.Nodes);
        _cluster.Members.ToList().ForEach(member => member.Stop());

        survivor.Start();
        _cluster.Wait(10);
        _cluster.Await(survivor.Admin.AcceptLossAsync(_cluster.Await(survivor.Admin.PlanLossAsync(ReservedGroups.Root))));
        _cluster["n1"].StartEmpty();
        _cluster["n2"].StartEmpty();
        _cluster.Wait(30);

        Assert.True(_cluster.Root.Cluster.IsSettled);
        Assert.Equal(SimSettings.Names(3), pod.Client.View.Nodes);
    }

    public void Dispose() => _cluster.Dispose();

    private static bool IsVisit(object message) => message is Requests { Items: [{ Kind: Visit.Kind }] } m && m.Group == Greeting.Group;

    private static void Replace(SimClientNode pod)
    {
        pod.Machine.Crash();
        pod.Machine.Restart();
    }

    private SimClientNode Pod(params string[] seeds) => new(_cluster, "pod", () => seeds);

    private int Sessions()
    {
        _cluster.Wait(5);
        var keys = new GroupKeys(Stock);
        return _cluster["n1"].Machine.Disk.Scan(Table.State, keys.Begin, keys.Events.Of([]))
            .Count(row => row.Key[keys.Begin.Length + 1] == StateSpace.SessionSpace);
    }

    /// <summary>Increments a key in each kind of group, and returns the different sums and errors.</summary>
    private List<string> Count(SimClientNode pod)
    {
        var replication = pod.Client.Node.Replication;
        var counts = _cluster.Settings.Groups.Select(group => replication.Group(group.Id)).Append(replication.Keyspace("orders").Keys)
            .Select(group => new KeyValueClient(group).TryIncrementAsync("count"u8.ToArray()));
        return [.. _cluster.Await(Task.WhenAll(counts)).Select(sum => sum.Outcome is Outcome.Ok ? $"{sum.Number}" : sum.Error).Distinct()];
    }
}
