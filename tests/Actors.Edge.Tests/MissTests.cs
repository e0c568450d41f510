using System.Net;
using Actors.Edge.Fetching;
using Actors.Edge.Serving;

namespace Actors.Edge.Tests;

/// <summary>The way from an edge to the origin.</summary>
public sealed class MissTests
{
    private static readonly string[] Crowd = [.. Enumerable.Repeat(TestNetwork.Edges, 10).SelectMany(edges => edges)];

    [Theory]
    [InlineData("shield = us", 1)]
    [InlineData("", 2)]
    public void A_crowd_causes_one_request_with_a_shield_and_one_for_each_region_without(string settings, int requests)
    {
        using var network = new TestNetwork(settings);

        Assert.Equal(["old"], network.GetAtOnce(Crowd, "/a").Distinct());
        Assert.Equal(requests, network.Asked.Count);
    }

    [Theory]
    [InlineData(HttpStatusCode.Forbidden)]
    [InlineData(HttpStatusCode.InternalServerError)]
    public void Each_crowd_shares_one_error_which_is_not_stored(HttpStatusCode status)
    {
        using var network = new TestNetwork("shield = us") { LatencyMs = _ => 500, Origin = (_, response) => response.StatusCode = status };

        for (var crowds = 1; crowds <= 2; crowds++)
        {
            Assert.Equal([$"{(int)status}"], network.GetAtOnce(Crowd, "/a").Distinct());
            Assert.Equal(crowds, network.Asked.Count);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("second-origin = \"http://down\"")]
    public void Only_the_shield_waits_for_a_slow_origin(string settings)
    {
        using var network = new TestNetwork($"shield = us, origin-timeout = 2 s\n{settings}") { LatencyMs = _ => 60_000 };
        network.Origin = (asked, _) =>
        {
            if (asked.Origin == "down")
                throw new HttpRequestException("down");
        };
        var began = network.Simulation.Now;

        Assert.Equal(["504"], network.GetAtOnce(Crowd, "/a").Distinct());
        Assert.Single(network.Asked, asked => asked.Origin == "first");
        Assert.InRange((network.Simulation.Now - began).TotalSeconds, 2, 3);
    }

    [Theory, Gate]
    [InlineData("Content-Length: 10", HttpRequestError.Unknown, "first")]       // the viewer's body breaks off
    [InlineData("Content-Length: 9000000", HttpRequestError.ResponseEnded, "first")]
    [InlineData("Content-Type: application/grpc", HttpRequestError.HttpProtocolError, "first")]
    [InlineData("Content-Length: 10", HttpRequestError.ResponseEnded, "second")]
    [InlineData("Content-Length: 9000000", HttpRequestError.ConnectionError, "second")]
    public void A_failure_that_a_viewer_can_cause_does_not_count_against_the_origin(string header, HttpRequestError error, string next)
    {
        using var network = new TestNetwork("second-origin = \"http://second\", cache = off, methods = all");
        network.Origin = (asked, response) =>
            response.StatusCode = asked.Origin == "first" ? throw new HttpRequestException(error) : response.StatusCode;
        for (var i = 0; i < 6; i++)
            network.Send("e1", "POST", "/a", header);
        network.Origin = (_, _) => { };

        network.Get("e1");

        Assert.Equal(next, network.Asked[^1].Origin);
    }

    [Fact]
    public void Viewers_share_a_manifest_that_takes_longer_than_it_may_be_kept()
    {
        using var network = new TestNetwork("shield = eu, query = none") { LatencyMs = _ => 5_000, Origin = (_, response) => response.Headers.Add("Cache-Control", "max-age=1") };

        network.GetAtOnce(Crowd, "/live.m3u8?viewer=7&_HLS_msn=5&_HLS_part=2");

        Assert.Equal("/live.m3u8?_HLS_msn=5&_HLS_part=2", Assert.Single(network.Asked).Target);
    }

    [Fact]
    public void An_edge_passes_over_an_owner_that_stands_still()
    {
        using var network = new TestNetwork();
        network.Get("e1");
        var owner = network.Asked.Single().Edge;
        network.Invalidate("/a");

        network.Node(owner).Pause(TimeSpan.FromHours(1));

        Assert.Equal(["old", "old"], network.GetAtOnce(TestNetwork.Edges[..3].Except([owner]), "/a"));
    }

    [Fact]
    public void Viewers_are_served_after_the_loss_of_the_control_group_and_the_whole_region_of_the_shield()
    {
        using var network = new TestNetwork("shield = eu, budget = 10 GB per day");
        network.Wait(2);

        Array.ForEach(["c1", "e1", "e2", "e3"], node => network.Node(node).Crash());

        Assert.Equal(["old", "old"], network.GetAtOnce(["e4", "e5"], "/at-once"));
        network.Wait(60);
        Assert.Equal(["old", "old"], network.GetAtOnce(["e4", "e5"], "/later"));
    }

    [Fact, Gate]
    public void A_late_request_is_hedged_to_the_copy_of_another_edge()
    {
        using var network = new TestNetwork();

        // The quicker half is never late, so it earns a hedge and spends none.
        network.LatencyMs = _ => network.Asked.Count <= 80 ? 50 : 1;
        for (var i = 0; i < 160; i++)
            network.Get("e4", $"/{i}");
        var target = network.Asked.First(asked => asked.Edge == "e5").Target;
        network.Invalidate(target);
        for (var i = 0; i < 60; i++)
            network.GetAtOnce(TestNetwork.Edges[..3], target);
        network.Asked.Clear();

        network.Node("e5").Pause(TimeSpan.FromHours(1));

        Assert.Equal("old", network.Get("e4", target));
        Assert.Empty(network.Asked);
    }

    [Fact]
    public void A_HEAD_gets_the_copy_of_an_owner_or_of_the_shield()
    {
        using var network = new TestNetwork("shield = eu");
        network.Get("e1");

        Assert.All(TestNetwork.Edges, edge => Assert.True(network.Send(edge, "HEAD", "/a").IsSuccessStatusCode));
        Assert.Single(network.Asked);

        network.Send("e4", "HEAD", "/other");
        Assert.Equal([HttpMethod.Get, HttpMethod.Head], network.Asked.Select(asked => asked.Request.Method));
    }

    [Fact]
    public void An_error_is_kept_no_longer_than_max_time()
    {
        using var network = new TestNetwork("max-time = 5 s");
        network.Origin = (_, answer) =>
        {
            answer.StatusCode = System.Net.HttpStatusCode.Gone;
            answer.Headers.Add("Cache-Control", "max-age=86400");
        };
        network.Get("e1");
        network.Wait(6);

        network.Get("e1");

        Assert.Equal(2, network.Asked.Count);
    }

    [Fact]
    public void Requests_go_through_another_region_while_the_direct_path_is_slow()
    {
        using var network = new TestNetwork { LatencyMs = asked => asked.Edge is "e4" or "e5" ? 500 : 20 };
        for (var i = 0; i < 10; i++)
            network.GetAtOnce(["e1", "e4"], $"/{i}");
        network.Wait(2);

        network.Get("e4", "/detour");
        Assert.Contains(network.Asked[^1].Edge, TestNetwork.Edges[..3]);

        network.Wait(31);
        network.Get("e4", "/direct");
        Assert.Contains(network.Asked[^1].Edge, TestNetwork.Edges[3..]);
    }

    [Theory]
    [InlineData("GET", true)]
    [InlineData("OPTIONS", true)]
    [InlineData("DELETE", false)]
    public void Only_a_safe_request_fails_over(string method, bool isSafe)
    {
        using var network = new TestNetwork("second-origin = \"http://second\", methods = all")
        {
            Origin = (asked, response) => response.StatusCode = asked.Origin == "first" ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK,
        };

        Assert.Equal(isSafe, network.Send("e1", method, "/a").IsSuccessStatusCode);
        Assert.Equal(isSafe ? ["first", "second"] : ["first"], network.Asked.Select(asked => asked.Origin));
    }

    [Fact]
    public void An_edge_remembers_a_silent_origin_and_returns_to_it_later()
    {
        using var network = new TestNetwork("second-origin = \"http://second\", cache = off, origin-timeout = 1 s") { LatencyMs = asked => asked.Origin == "first" ? 60_000 : 20 };

        Assert.All(Enumerable.Range(0, 20), _ => Assert.Equal("old", network.Get("e1")));
        Assert.Equal(5, network.Asked.Count(asked => asked.Origin == "first"));

        network.LatencyMs = _ => 20;
        network.Wait(2);
        network.Get("e1");
        Assert.Equal("first", network.Asked[^1].Origin);
    }

    [Theory, Gate]
    [InlineData(1, "first")]
    [InlineData(6, "second")]
    public void Viewers_that_leave_count_against_a_silent_origin_only_after_a_long_wait(int seconds, string sixth)
    {
        using var network = new TestNetwork("second-origin = \"http://second\", cache = off") { LatencyMs = _ => 60_000, Patience = TimeSpan.FromSeconds(seconds) };

        for (var i = 0; i < 6; i++)
            network.Send("e1", "GET", "/a");

        Assert.Equal([.. Enumerable.Repeat("first", 5), sixth], network.Asked.Select(asked => asked.Origin));
        Assert.Empty(network.Run("e1", host => host.Edge!.ReportAsync(0)).OriginLatencies);
    }

    [Fact]
    public void Of_several_origins_the_nearest_gets_the_requests_and_quick_errors_attract_none()
    {
        using var network = new TestNetwork("""origin = ["http://far", "http://near", "http://broken"], cache = off""")
        {
            LatencyMs = asked => asked.Origin switch { "far" => 300, "near" => 20, _ => 1 },
            Origin = (asked, response) => response.StatusCode = asked.Origin == "broken" ? HttpStatusCode.BadGateway : HttpStatusCode.OK,
        };

        Assert.All(Enumerable.Range(0, 60), _ => Assert.Equal("old", network.Get("e1")));
        Assert.Equal(["near"], network.Asked.TakeLast(30).Select(asked => asked.Origin).Distinct());
    }

    [Fact]
    public void A_change_goes_straight_to_the_origin_and_the_next_fetch_passes_owner_and_shield()
    {
        using var network = new TestNetwork("shield = us, methods = all");
        network.Get("e4");
        network.Content = "new";

        network.Send("e1", "DELETE", "/a");

        Assert.Equal("e1", network.Asked[^1].Edge);
        Assert.Equal("new", network.Get("e1"));
    }

    [Fact, Gate]
    public void Stale_copies_answer_while_the_origin_is_down()
    {
        using var network = new TestNetwork("default-time = 10 s, shield = us");
        network.Get("e4");
        network.Origin = (_, _) => throw new HttpRequestException("down");
        network.Wait(20);

        Assert.Equal(["old"], network.GetAtOnce(Crowd, "/a").Distinct());
    }

    [Fact]
    public void A_spent_budget_leaves_the_copies_and_the_second_origin()
    {
        using var network = new TestNetwork("""budget = 20 MB per day, behaviors = [{ path = "/spare/*", second-origin = "http://second" }]""");
        for (var i = 0; i < 30; i++)
            network.GetAtOnce(["e1", "e4"], $"/{i}");
        network.Wait(2);

        Assert.InRange(network.Asked.Count, 15, 20);
        Assert.Equal(network.Asked.Count * 1_000_000L, network.Run("c1", host => host.Node.Control.BudgetsAsync()).Single().Sent);
        Assert.Equal(["old", "503", "old"], [network.Get("e1", "/0"), network.Get("e1", "/more"), network.Get("e1", "/spare/more")]);
        Assert.InRange(network.Send("e1", "GET", "/more").Headers.RetryAfter!.Delta!.Value.TotalHours, 23, 24);
    }

    [Fact]
    public void An_edge_gives_back_the_bytes_that_it_paid_in_advance_for_a_burst()
    {
        using var network = new TestNetwork("budget = 100 MB per day");

        Assert.All(TestNetwork.Edges[..2], edge => Assert.InRange(network.Run(edge, async host =>
        {
            var portion = new Portion("http://first", host.Node);
            await portion.TakeAsync(60_000_000);
            portion.Return(61_000_000, await portion.TakeAsync(1_000_000));
            await portion.RenewAsync();
            return (await host.Node.Control.BudgetsAsync()).Single().Granted;
        }), 0, 35_000_000));
    }

    [Fact, Gate]
    public void The_log_proposes_a_time_only_for_objects_that_stay_the_same()
    {
        using var network = new TestNetwork("""default-time = 1 s, behaviors = [{ path = "/same" }]""");
        for (var i = 0; i < 5; i++, network.Wait(2))
        {
            network.Content = "same";
            network.Get("e1", "/same");
            network.Content = $"{i}";
            network.Get("e1", "/other");
        }

        var paths = PathSummary.Sum(TestNetwork.Edges.SelectMany(edge => network[edge].Edge!.Follower.Sites.Log.Summaries));

        Assert.Equal([("*", 5, null), ("/same", 5, 8)], paths.Select(path => (path.Path, path.Requests, path.ProposedSeconds)));
    }
}
