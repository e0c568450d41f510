using Actors.Clustering;
using Actors.Edge.Control;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.Edge.Simulation;
using Actors.Membership;
using Actors.Replication.Operations;

namespace Actors.Edge.Tests;

/// <summary>A network with seeds. It begins with e1 and e2 in eu, and e3 in us.</summary>
public sealed class MembershipTests
{
    private static readonly NetworkSettings Open = SimEdges.In("eu", "eu", "us") with { IsOpen = true };

    [Fact, Gate]
    public void A_new_edge_serves_and_confirms_without_a_change_of_other_nodes()
    {
        using var network = new TestNetwork("shield = eu", layout: Open);
        network.Warm();

        network.AddEdge("e4", "asia");
        network.Wait(0.01);
        Assert.Equal("503", network.Get("e4"));
        network.Wait(4);

        Assert.Equal("old", network.Get("e4"));
        Assert.Empty(network.Asked);
        Assert.Equal((NetworkStatus.Serving, "asia"), (network.StatusOf("e4").State, network.StatusOf("e4").Region));
        network.Content = "new";
        var confirmation = network.Invalidate("/a");
        Assert.Equal(["e1", "e2", "e3", "e4"], confirmation.Confirmed.Order());
        Assert.InRange(confirmation.Milliseconds, 0, 200);       // the change came by the watch, not with the next question
        Assert.Equal("new", network.Get("e4"));
        Assert.Empty(network.Set("shield = asia").Refusals);
    }

    [Fact, Gate]
    public void An_edge_that_the_root_has_not_recorded_takes_no_settings_from_its_neighbours()
    {
        using var network = new TestNetwork(layout: Open, members: 3);
        network.Node("c2").Crash();
        network.Node("c3").Crash();

        network.AddEdge("e4", "eu");
        network.Wait(10);

        Assert.Equal(("old", "503"), (network.Get("e1"), network.Get("e4")));
        network.Node("c2").Restart();
        network.Wait(10);
        Assert.Equal("old", network.Get("e4"));
    }

    [Fact, Gate]
    public void A_node_that_has_not_heard_of_a_new_edge_does_not_claim_that_all_have_confirmed()
    {
        using var network = new TestNetwork(layout: Open);
        network.Cut("e1", "c1", "e2", "e3");
        network.AddEdge("e4", "eu");
        network.Cut("e1", "e4");
        network.Wait(5);
        var change = network.Run("c1", host => host.Node.Control.InvalidateAsync(TestNetwork.Host, ["/a"]));

        Assert.Contains(MissingEdge.Unknown, network.Run("e1", host => host.Node.ConfirmAsync(change)).Missing);

        network.Simulation.Heal();
        Assert.Contains("e4", network.Run("e1", host => host.Node.ConfirmAsync(change)).Confirmed);
    }

    [Fact, Gate]
    public void A_leaving_edge_serves_and_confirms_for_the_time_of_its_records_and_then_never_again()
    {
        using var network = new TestNetwork(layout: Open);

        Decommission(network, "e2");
        network.Wait(NetworkStatus.RecordSeconds);

        Assert.Equal(NetworkStatus.Leaving, network.StatusOf("e2").State);
        Assert.Equal(("old", "503"), (network.Get("e2"), network.Get("e2", SiteServer.HealthPath)));
        Assert.Contains("e2", network.Invalidate("/a").Confirmed);
        Assert.Contains("serves its viewers", Assert.Single(Progress(network, "e2").Waiting), StringComparison.Ordinal);
        network.Wait(10);
        Assert.True(Progress(network, "e2").IsDone);
        Assert.Equal(["e1", "e3"], network.Invalidate("/a").Confirmed);
        network.Cut("e2", "c1", "e1", "e3");
        network.Node("e2").Crash();
        network.Node("e2").Restart();
        network.Wait(3);
        Assert.Equal("503", network.Get("e2"));
    }

    [Fact, Gate]
    public void A_leaving_edge_is_the_owner_of_no_object()
    {
        using var network = new TestNetwork("shield = eu", layout: Open);
        Decommission(network, "e2");
        network.Wait(2);

        for (var i = 0; i < 20; i++)
            network.GetAtOnce(["e1", "e2", "e3"], $"/{i}");

        Assert.Equal(Enumerable.Repeat("e1", 20), network.Asked.Select(asked => asked.Edge));
    }

    [Fact, Gate]
    public void A_cancelled_decommission_keeps_the_edge_in_service()
    {
        using var network = new TestNetwork(layout: Open);
        Decommission(network, "e2");
        network.Wait(20);

        Order(network, admin => admin.RecommissionAsync(new("e2")));
        network.Wait(20);

        Assert.Equal((NetworkStatus.Serving, "old"), (network.StatusOf("e2").State, network.Get("e2")));
    }

    [Fact]
    public void A_dead_edge_is_missing_until_it_is_declared_dead()
    {
        using var network = new TestNetwork(layout: Open);
        network.Node("e3").Crash();
        Assert.Equal("e3", Assert.Single(network.Invalidate("/a").Missing).Name);

        Order(network, admin => admin.DecommissionAsync([new("e3")], isDead: true));

        Assert.Empty(network.Invalidate("/a").Missing);
    }

    [Fact, Gate]
    public void Sites_outlive_the_region_of_their_shield_and_a_stage_ends_with_its_edges()
    {
        using var network = new TestNetwork("shield = us", layout: Open with { StageTime = TimeSpan.FromHours(1) });
        network.Set("min-time = 1 h", inStages: true);
        Assert.Equal(["e2", "e3"], network.Distribution.FirstEdges);

        Decommission(network, "e2", "e3");
        network.Wait(35);
        network.AddEdge("e4", "eu");
        network.Wait(4);

        Assert.Equal("e2, e3 left while they tried them", network.Distribution.Stopped);
        Assert.Equal("old", network.Get("e4"));
    }

    [Fact]
    public void A_node_that_knows_no_edge_yet_does_not_skip_the_stage()
    {
        using var network = new TestNetwork(layout: Open);
        network.AddControl("c2");
        network.Cut("c2", "c1", "e1");
        network.Wait(1);

        var refusal = Assert.Throws<OperationFailedException>(network["c2"].Node.FirstEdges);

        Assert.EndsWith("or use --roll-out now", refusal.Message, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public void A_new_control_node_takes_the_work_of_a_retired_one()
    {
        using var network = new TestNetwork(layout: Open with { StageTime = TimeSpan.FromSeconds(1) }, members: 3);
        foreach (var name in (string[])["c4", "c5", "c6"])
            network.AddControl(name);
        network.Wait(5);

        Decommission(network, "c1", "c2", "c3");
        network.Wait(60);
        foreach (var name in (string[])["c1", "c2", "c3"])
        {
            Assert.True(network.Run("c4", host => host.Cluster.Admin.GetDecommissionAsync(new(name))).IsDone);
            network.Node(name).Crash();
        }

        network.Run("c4", host => host.Node.Control.SetAsync(TestNetwork.Host, same => same, host.Node.FirstEdges()));
        network.Wait(5);
        var change = network.Run("c4", host => host.Node.Control.FindAsync(TestNetwork.Host));
        Assert.Null(change.Distribution!.Staged);
        Assert.Equal(["e1", "e2", "e3"], network.Run("c4", host => host.Node.ConfirmAsync(change)).Confirmed);
    }

    [Fact, Gate]
    public void Edges_keep_their_sites_after_the_loss_of_all_control_disks_until_the_operator_begins_empty()
    {
        using var network = new TestNetwork(layout: Open);
        Assert.Contains("has not lost", Refusal(control => control.BeginEmptyAsync()), StringComparison.Ordinal);
        network.Node("c1").Crash();
        network.Node("c1").Disk.Wipe();
        network.Node("c1").Restart();
        network.Wait(15);

        foreach (var kind in (LossKind[])[LossKind.Rebuild, LossKind.Empty])
        {
            var plan = Assert.Single(network.Run("c1", host => host.Cluster.Admin.PlanLossesAsync()).Plans);
            Assert.Equal(kind, plan.Kind);
            Order(network, admin => admin.AcceptLossAsync(plan));
            network.Wait(15);
        }

        Assert.Equal(("old", "cut off"), (network.Get("e3"), network.StatusOf("e3").State));
        Assert.Contains(network.StatusOf("e1").Warnings, line => line.Contains(LostState.Advice, StringComparison.Ordinal));
        var site = SettingsDocument.Parse("origin = \"http://first\"");
        Assert.Contains(LostState.Advice, Refusal(control => control.CreateAsync(site)), StringComparison.Ordinal);
        Assert.Equal(["e1", "e2", "e3"], network.Change(async control => new Change(await control.BeginEmptyAsync())).Confirmed);
        Assert.Equal("421", network.Get("e3"));
        Assert.Empty(network.Change(control => control.CreateAsync(site)).Missing);

        string Refusal<T>(Func<ControlClient, Task<T>> ask) =>
            Assert.Throws<OperationFailedException>(() => network.Run("c1", host => ask(host.Node.Control))).Message;
    }

    private static void Decommission(TestNetwork network, params string[] nodes) =>
        Order(network, admin => admin.DecommissionAsync([.. nodes.Select(name => new NodeId(name))]));

    private static DecommissionProgress Progress(TestNetwork network, string node) =>
        network.Run("c1", host => host.Cluster.Admin.GetDecommissionAsync(new(node)));

    private static void Order(TestNetwork network, Func<IClusterAdmin, Task> order) => network.Run("c1", async host =>
    {
        await order(host.Cluster.Admin);
        return true;
    });
}
