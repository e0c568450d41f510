using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ClusteringTests;

/// <summary>The disks of production are copied, and the copies start at other addresses.</summary>
public sealed class CloneStoryTests : IDisposable
{
    private static readonly string[] Staging = ["c1", "c2", "c3"];

    private readonly SimCluster _cluster = new(1, ClusterStory.Shop(3));
    private readonly ClusterRules _rules;
    private readonly List<SimMember> _production;

    public CloneStoryTests()
    {
        _rules = new ClusterRules(_cluster);
        _rules.Clones.UnionWith(Staging.Select(address => _cluster.MachineAt(address).Id));
        _cluster.Begin().Write("production");
        _production = [.. _cluster.Members];
    }

    private SimNetwork Network => _cluster.Simulation.Network;

    public void Dispose() => _cluster.Dispose();

    [Theory, Gate]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Clones_are_refused_and_write_nothing(int count)
    {
        var cursor = _cluster.Root.Cursor;

        var clones = Clone(count);

        Assert.NotEqual(Outcome.Ok, WriteAt(clones[0]));
        Assert.All(clones, ShouldOfferChoice);
        Assert.Equal(cursor, _cluster.Root.Cursor);
        ShouldBeUnharmed();
    }

    [Fact]
    public void The_peers_refuse_a_clone_that_cannot_reach_its_original_and_need_no_quorum_for_it()
    {
        Network.Drops = (_, message) => message is ReplicaMessage or NodeBeat;
        _cluster.Wait(10);
        Network.CutOneWay(new NodeId("c1"), new NodeId("n1"));

        var clone = Clone(1)[0];
        _cluster.Wait(2);

        ShouldOfferChoice(clone);
        Network.Drops = null;
        ShouldBeUnharmed();
    }

    [Fact]
    public void A_clone_with_a_fixed_list_of_nodes_is_refused()
    {
        using var cluster = new SimCluster(1, new SimSettings { Listed = SimSettings.Names(3) }.WithCopies("stock")).Begin();
        cluster.Write("production");

        var clone = cluster.Clone([cluster["n1"]], Staging)[0];

        Assert.NotEqual(Outcome.Ok, cluster.Await(StockAt(clone).TryPutAsync("k0"u8.ToArray(), "staging"u8.ToArray())).Outcome);
        ShouldOfferChoice(clone);
        cluster.ShouldRead("production");
    }

    [Fact]
    public void A_clone_that_is_slow_to_connect_leads_no_empty_node_into_production()
    {
        var firewall = Network.Partition(_rules.Clones);
        var clone = Clone(1)[0];
        _cluster.Wait(5);

        var empty = _cluster.Add("n4", clone.Settings, "c2");
        _cluster.Wait(1);
        firewall.End();
        _cluster.Wait(5);

        Assert.Null(empty.Local.Identity);
        ShouldBeUnharmed();
    }

    [Fact, Gate]
    public void A_refused_clone_stays_refused_while_its_original_is_down()
    {
        var clone = Clone(1)[0];
        _cluster.Wait(1);
        _production[0].Stop();

        clone.Start();
        _cluster.Wait(10);
        _production[0].Start();

        ShouldOfferChoice(clone);
        ShouldBeUnharmed();
    }

    [Theory, Gate]
    [InlineData(2, false)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public void Clones_with_a_quorum_of_their_own_change_nothing_when_they_meet_production(int count, bool sharesSeeds)
    {
        var clones = CloneBehindFirewall(count);
        foreach (var node in sharesSeeds ? _cluster.Members : [])
            node.Settings = node.Settings with { Seeds = () => ["n1", "n2", "n3", .. Staging] };

        Network.Heal();
        foreach (var node in _production.Concat(clones))
        {
            node.Start();
            _cluster.Wait(5);
        }

        ShouldBeUnharmed();
    }

    [Fact, Gate]
    public void A_clone_of_another_quorum_does_not_replace_an_original_that_is_down()
    {
        CloneBehindFirewall(2);
        _production[0].Stop();
        _cluster.Wait(5);

        Network.Heal();
        _cluster.Wait(30);
        _production[0].Start();

        ShouldBeUnharmed();
    }

    [Fact, Gate]
    public void Clones_of_another_quorum_stay_out_when_all_of_production_restarts()
    {
        CloneBehindFirewall(2);
        Network.Heal();
        _cluster.Wait(30);

        _production.ForEach(node => node.Stop());
        _production[2].Start();
        _cluster.Wait(30);
        _production[..2].ForEach(node => node.Start());

        ShouldBeUnharmed();
    }

    [Fact, Gate]
    public void The_clone_of_a_disk_that_was_replaced_since_stays_out()
    {
        var clones = CloneBehindFirewall(2);
        _production[0].StartEmpty();
        _cluster.Settle();

        Network.Heal();
        _cluster.Wait(10);

        Assert.Contains("a node with this name runs at n1", clones[0].Refusal, StringComparison.Ordinal);
        ShouldBeUnharmed();
    }

    [Theory, Gate]
    [InlineData(1, true, 0.1)]
    [InlineData(1, false, 2)]
    [InlineData(3, true, 0.1)]
    [InlineData(3, false, 2)]
    public void A_move_waits_only_while_the_old_connections_are_open(int count, bool closes, double seconds)
    {
        Network.HasClosed = machine => closes && _cluster.At(machine) is null;
        foreach (var node in _production.Take(count))
            node.StartFrom(node.TakeImage(), $"new-{node}");

        _cluster.Wait(seconds);

        var answers = _production.Select(node => node.Node.ClientOf(ReservedGroups.Root).StatusAsync(TimeSpan.FromMilliseconds(50)));
        Assert.All(_cluster.Await(Task.WhenAll(answers)), replicas => Assert.Equal(3, replicas.Count));
        ShouldBeUnharmed();
    }

    [Fact, Gate]
    public void An_operator_chooses_the_original_after_a_clone_has_replaced_it()
    {
        _rules.Clones.Clear();
        var original = _production[0];
        original.Stop();
        var clone = Clone(1)[0];
        _cluster.Wait(10);
        Assert.True(clone.Local.IsRegistered);
        _cluster.Write("production");
        original.Start();
        _cluster.Wait(3);
        ShouldOfferChoice(original);

        clone.Stop();
        original.Choose();
        original.Start();

        ShouldBeUnharmed();
        original.Stop();
        clone.Start();
        _cluster.Wait(1);
        ShouldOfferChoice(clone);
        original.Start();
        ShouldBeUnharmed();
    }

    [Fact]
    public void A_chosen_clone_gets_the_name_only_when_its_original_has_stopped()
    {
        _rules.Clones.Clear();
        var clone = Clone(1)[0];
        clone.Settings = _cluster.Settings;
        clone.Choose();
        clone.Start();
        _cluster.Wait(3);
        ShouldOfferChoice(clone);

        _production[0].Stop();
        clone.Choose();
        clone.Start();
        _cluster.Settle();

        Assert.True(clone.Local.IsRegistered);
        _cluster.ShouldRead("production");
    }

    [Fact, Gate]
    public void Originals_that_have_stored_the_rows_of_their_clones_continue_when_they_are_chosen()
    {
        var clones = CloneBehindFirewall(3);
        var rows = clones[0].Machine.Disk.Scan(Storage.Table.Meta, [0], [1])
            .Where(pair => pair.Key.AsSpan().StartsWith("\0root/"u8) || pair.Key.AsSpan().StartsWith("\0cursor"u8)).ToList();
        foreach (var node in _production)
        {
            var writes = new Storage.WriteSet();
            rows.ForEach(row => writes.Put(Storage.Table.Meta, row.Key, row.Value));
            node.Stop();
            node.Machine.Disk.Write(writes);
            node.StartFrom(node.TakeImage());
        }

        Assert.All(_production, ShouldOfferChoice);
        _production.ForEach(node => node.Choose());
        _production.ForEach(node => node.Start());

        ShouldBeUnharmed();
    }

    private static void ShouldOfferChoice(SimMember node)
    {
        Assert.Contains("actors nodes choose", node.Refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("repair", node.Refusal, StringComparison.Ordinal);
    }

    private static KeyValueClient StockAt(SimMember node) => new(node.Node.ClientOf(new GroupId("stock")));

    private List<SimMember> Clone(int count) => _cluster.Clone(_production[..count], Staging);

    private Outcome WriteAt(SimMember node) => _cluster.Await(StockAt(node).TryPutAsync("k0"u8.ToArray(), "staging"u8.ToArray())).Outcome;

    private List<SimMember> CloneBehindFirewall(int count)
    {
        Network.Partition(_rules.Clones);
        var clones = Clone(count);
        _cluster.Wait(15);
        Assert.All(clones, clone => Assert.True(clone.Local.IsRegistered));
        Assert.Equal(Outcome.Ok, WriteAt(clones[0]));
        return clones;
    }

    private void ShouldBeUnharmed()
    {
        _cluster.Settle();
        Assert.All(_production, node => Assert.Null(node.Refusal));
        _cluster.ShouldRead("production");
        _cluster.Write("production");
    }
}
