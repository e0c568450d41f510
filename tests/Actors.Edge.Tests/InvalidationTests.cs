using Actors.Edge.Settings;

namespace Actors.Edge.Tests;

public sealed class InvalidationTests
{
    [Theory, Gate]
    [InlineData("/news/a", "/news/a /news/a?page=2")]
    [InlineData("/news/*", "/news/a /news/a?page=2 /news/ab")]
    [InlineData("/caf\u00e9", "/caf%C3%A9")]
    [InlineData("tag:b", "/news/ab")]
    public void An_invalidation_removes_exactly_the_copies_that_it_names(string target, string removed)
    {
        string[] targets = ["/news/a", "/news/a?page=2", "/news/ab", "/caf%C3%A9", "http://other.test/news/ab"];
        using var network = new TestNetwork { Origin = (asked, response) => response.Headers.Add("Cache-Tag", $"all, {asked.Target[^1]}") };
        network.Change(control => control.CreateAsync(SettingsDocument.Parse("origin = \"http://first\", hosts = other.test")));
        Array.ForEach(targets, network.Warm);
        network.Content = "new";

        Assert.Equal(TestNetwork.Edges, network.Invalidate(target).Confirmed);

        Assert.All(TestNetwork.Edges, edge => Assert.Equal(removed.Split(' '), targets.Where(each => network.Get(edge, each) == "new")));
    }

    [Theory, Gate]
    [InlineData("/logo@2x.png")]
    [InlineData("/logo%402x.png")]
    [InlineData("/logo@*")]
    [InlineData("/%6cogo%40*")]
    public void An_invalidation_removes_all_spellings_of_its_path(string target)
    {
        string[] targets = ["/logo@2x.png", "/logo%402x.png", "/logo%402x.png?v=1", "/logo.png"];
        using var network = new TestNetwork();
        Array.ForEach(targets, network.Warm);
        network.Content = "new";

        network.Invalidate(target);

        Assert.All(TestNetwork.Edges, edge => Assert.Equal(targets[..^1], targets.Where(each => network.Get(edge, each) == "new")));
    }

    [Fact, Gate]
    public void A_request_that_waited_during_an_invalidation_does_not_let_the_origin_confirm_the_old_copy()
    {
        using var network = new TestNetwork("default-time = 5 s");
        network.Get("e1");
        var owner = network.Asked.Single().Edge;
        network.Wait(6);
        network.LatencyMs = _ => 2_000;
        network.Simulation.After(TimeSpan.FromSeconds(1), () => network["c1"].Process.Begin(() => network["c1"].Node.Control.InvalidateAsync(TestNetwork.Host, ["/a"])));

        network.GetAtOnce([owner, owner], "/a");

        Assert.Equal([null, "\"old\"", null], network.Asked.Select(asked => asked.Header("If-None-Match")));
    }

    [Theory, Gate]
    [InlineData(TestNetwork.Host, 2)]
    [InlineData("other.test", 1)]
    public void A_tag_outdates_only_the_running_fetches_of_its_own_distribution(string invalidated, int requests)
    {
        using var network = new TestNetwork { LatencyMs = _ => 2_000 };
        network.Change(control => control.CreateAsync(SettingsDocument.Parse("origin = \"http://first\", hosts = other.test")));
        network.Simulation.After(TimeSpan.FromSeconds(1), () => network["c1"].Process.Begin(() => network["c1"].Node.Control.InvalidateAsync(invalidated, ["tag:a"])));

        network.Get("e1");
        network.Get("e1");

        Assert.Equal(requests, network.Asked.Count);
    }

    [Fact, Gate]
    public void A_cut_off_edge_serves_its_copies_and_catches_up_later()
    {
        using var network = new TestNetwork();
        network.Warm();
        network.Cut("e2");
        network.Content = "new";

        Assert.Equal([new("e2", HoldsFrom: null)], network.Invalidate("/a").Missing);
        network.Wait(20);
        Assert.Equal("old", network.Get("e2"));
        Assert.Contains(network.StatusOf("e2").Warnings, line => line.StartsWith("has not confirmed", StringComparison.Ordinal));

        network.Simulation.Heal();
        network.Wait(5);
        Assert.Equal("new", network.Get("e2"));
    }

    [Fact, Gate]
    public void With_ask_a_cut_off_edge_asks_the_origin_once_for_each_lease_and_fails_without_it()
    {
        using var network = new TestNetwork("when-cut-off = ask");
        network.Warm();
        network.Cut("e2");
        network.Content = "new";

        network.Simulation.RunFor(network.Invalidate("/a").Missing.Single().HoldsFrom!.Value - network["c1"].Node.Time.GetUtcNow());
        Assert.Equal(["new", "new"], [network.Get("e2"), network.Get("e2")]);
        network.Wait(10);
        Assert.Equal("new", network.Get("e2"));
        Assert.Equal(["\"old\"", "\"new\""], network.Asked.Select(asked => asked.Header("If-None-Match")));

        network.Origin = (_, _) => throw new HttpRequestException("down");
        network.Wait(10);
        Assert.Equal("504", network.Get("e2"));
    }

    [Fact, Gate]
    public void The_promised_time_holds_for_an_edge_with_a_longer_lease_than_the_other_nodes()
    {
        using var network = new TestNetwork(
            "when-cut-off = ask", node => node.Node == "e2" ? node with { Lease = TimeSpan.FromSeconds(60) } : node);
        network.Warm();
        network.Cut("e2");
        network.Content = "new";

        var wait = network.Invalidate("/a").Missing.Single().HoldsFrom!.Value - network["c1"].Node.Time.GetUtcNow();
        network.Simulation.RunFor(wait);

        Assert.Equal("new", network.Get("e2"));
        Assert.InRange(wait.TotalSeconds, 55, 63);
    }

    [Fact, Gate]
    public void No_time_is_promised_for_an_edge_that_was_cut_off_before_the_distribution_asked()
    {
        using var network = new TestNetwork();
        network.Cut("e2");
        network.Set("when-cut-off = ask");
        network.Cut("e3");

        Assert.Equal([("e2", false), ("e3", true)], network.Invalidate("/a").Missing.Select(edge => (edge.Name, edge.HoldsFrom is not null)));
    }

    [Fact, Gate]
    public void Neighbours_pass_changes_and_the_lease_to_an_edge_without_the_control_group()
    {
        using var network = new TestNetwork("when-cut-off = ask");
        network.Warm();
        network.Cut("e2", "c1");
        network.Wait(20);
        Assert.Equal("old", network.Get("e2"));
        Assert.Empty(network.Asked);

        network.Content = "new";
        network.Invalidate("/a");
        Assert.Equal("new", network.Get("e2"));
    }

    [Fact]
    public void An_edge_serves_after_a_restart_without_any_other_node()
    {
        using var network = new TestNetwork();
        network.Cut("e2");
        network.Node("e2").Crash();
        network.Node("e2").Restart();

        Assert.Equal("old", network.Get("e2"));
    }
}
