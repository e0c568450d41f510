using System.Net;
using System.Net.Sockets;

namespace Actors.Edge.Tests;

public sealed class DeadPathTests
{
    private static readonly string[] America = TestNetwork.Edges[3..];

    private int _objects;

    [Theory]
    [InlineData("")]
    [InlineData("cache = off")]
    [InlineData("shield = us")]
    public void Misses_go_through_another_region_until_the_direct_path_works_again(string settings)
    {
        using var network = new TestNetwork($"origin-timeout = 1 s, {settings}");
        Break(network, America, isSilent: true);
        Miss(network, rounds: 12);

        Assert.Equal(["old"], Miss(network, rounds: 8).Distinct());
        Assert.DoesNotContain(network.Asked, asked => America.Contains(asked.Edge));

        Break(network, [], isSilent: true);
        network.Wait(31);
        Miss(network, rounds: 8);
        Assert.Equal(settings == "shield = us" ? 16 : 8, network.Asked.Count(asked => America.Contains(asked.Edge)));
    }

    [Theory]
    [InlineData("GET")]
    [InlineData("POST")]
    public void Without_a_connection_even_the_first_request_takes_the_detour_and_the_origin_sees_it_as_usual(string method)
    {
        using var network = new TestNetwork("methods = all, cache = off, origin-headers.set.X-Key = k");
        string[] headers = ["Cookie: a=1", "X-HTTP-Method-Override: PUT"];
        network.Send("e1", method, "/a?b", headers);
        Break(network, America, isSilent: false);

        Assert.True(network.Send("e4", method, "/a?b", headers).IsSuccessStatusCode);

        var (direct, relayed) = (network.Asked[0], network.Asked[^1]);
        Assert.Equal(3, network.Asked.Count);
        Assert.DoesNotContain(relayed.Edge, America);
        Assert.Equal(Describe(direct), Describe(relayed));

        static string Describe(Asked asked) => $"{asked.Request.Method} {asked.Target} "
            + string.Join(", ", asked.Request.Headers.NonValidated.Select(header => $"{header.Key}: {header.Value}").Order());
    }

    [Theory]
    [InlineData("")]
    [InlineData("shield = us")]
    public void Cached_reads_go_through_another_region_while_the_path_takes_connections_and_never_answers(string settings)
    {
        using var network = new TestNetwork($"origin-timeout = 1 s, {settings}");
        network.LatencyMs = asked => America.Contains(asked.Edge) ? 60_000 : 20;
        Assert.InRange(Miss(network, rounds: 12).Count(answer => answer == "504"), 2, 2 * America.Length);

        Assert.Equal(["old"], Miss(network, rounds: 8).Distinct());
        Assert.DoesNotContain(network.Asked, asked => America.Contains(asked.Edge));

        network.LatencyMs = _ => 20;
        network.Wait(31);
        Miss(network, rounds: 8);
        Assert.Equal(settings == "shield = us" ? 16 : 8, network.Asked.Count(asked => America.Contains(asked.Edge)));
    }

    [Fact]
    public void Cached_reads_stay_in_their_region_when_they_time_out_in_the_other_one_too()
    {
        using var network = new TestNetwork("origin-timeout = 1 s") { LatencyMs = _ => 60_000 };
        Miss(network, rounds: 12);
        network.Asked.Clear();

        network.Get("e4", "/next");

        Assert.Contains(Assert.Single(network.Asked).Edge, America);
    }

    [Fact]
    public void Slow_pages_and_long_polls_on_cached_paths_send_no_write_abroad()
    {
        using var network = new TestNetwork("methods = all, origin-timeout = 10 s");
        network.LatencyMs = asked => asked.Target.StartsWith("/slow", StringComparison.Ordinal) ? 60_000 : 20;
        for (var i = 0; i < 12; i++)
        {
            network.Get("e1", $"/quick{i}");
            network.GetAtOnce(America, $"/slow{i}");
        }

        foreach (var edge in America)
        {
            Assert.True(network.Send(edge, "POST", "/order").IsSuccessStatusCode);
            Assert.Equal(edge, network.Asked[^1].Edge);
        }

        Assert.Empty(network.StatusOf("e4").Warnings);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Closed_long_polls_and_slow_pages_start_no_detour(bool viewerLeaves)
    {
        using var network = new TestNetwork("methods = all, cache = off, origin-timeout = 10 s");
        network.LatencyMs = asked => asked.Target == "/slow" ? 60_000 : 20;
        network.Patience = viewerLeaves ? TimeSpan.FromSeconds(6) : null;
        network.GetAtOnce(["e4", "e4", "e4"], "/slow");
        network.Wait(2);

        Assert.True(network.Send("e4", "POST", "/order").IsSuccessStatusCode);

        Assert.Equal("e4", network.Asked[^1].Edge);
        Assert.Empty(network.StatusOf("e4").Warnings);
    }

    [Fact]
    public void A_write_that_may_have_arrived_is_not_sent_again()
    {
        using var network = new TestNetwork("methods = all");
        network.Origin = (asked, _) => throw new HttpRequestException(
            asked is { Edge: "e4", Target: "/relayed" } ? HttpRequestError.ConnectionError : HttpRequestError.ResponseEnded);

        Assert.Equal(HttpStatusCode.BadGateway, network.Send("e4", "POST", "/direct").StatusCode);
        Assert.Equal(HttpStatusCode.BadGateway, network.Send("e4", "POST", "/relayed").StatusCode);

        var tries = network.Asked.Select(asked => (asked.Target, IsDirect: asked.Edge == "e4"));
        Assert.Equal([("/direct", true), ("/relayed", true), ("/relayed", false)], tries);
    }

    [Fact]
    public void A_read_whose_connection_is_reset_takes_the_detour()
    {
        using var network = new TestNetwork("cache = off");
        network.Origin = (asked, _) =>
        {
            if (asked.Edge == "e4")
                throw new HttpRequestException("", new IOException("", new SocketException((int)SocketError.ConnectionReset)));
        };

        Assert.Equal("old", network.Get("e4"));
    }

    [Fact]
    public void Uploads_with_Expect_take_the_detour_once_the_path_has_failed()
    {
        using var network = new TestNetwork("methods = all");
        Break(network, America, isSilent: false);
        network.Send("e4", "POST", "/");

        for (var i = 0; i < 5; i++, network.Wait(3))
            Assert.True(network.Send("e4", "POST", "/", "Expect: 100-continue").IsSuccessStatusCode);
        Assert.Contains("gets no answer from the origin http://first", network.StatusOf("e4").Warnings);
    }

    [Fact]
    public void An_idle_region_still_gives_its_copy()
    {
        using var network = new TestNetwork("origin-timeout = 1 s");
        network.Get("e1", "/kept");
        network.Wait(60);
        Break(network, TestNetwork.Edges, isSilent: true);
        foreach (var edge in America.Concat(America))
            network.Get(edge, "/a", "If-Match: *");

        Assert.Equal("old", network.Get("e4", "/kept"));
    }

    [Fact]
    public void An_origin_that_refuses_all_gets_one_try_for_each_write_as_soon_as_the_regions_know()
    {
        using var network = new TestNetwork("methods = all");
        Break(network, TestNetwork.Edges, isSilent: false);
        Write();
        network.Wait(1.5);
        network.Asked.Clear();

        Write();

        Assert.Equal(20, network.Asked.Count);

        void Write() =>
            Assert.All(Enumerable.Range(0, 20), i => Assert.False(network.Send($"e{1 + (i % 5)}", "POST", "/").IsSuccessStatusCode));
    }

    [Fact]
    public void A_distribution_can_forbid_detours()
    {
        using var network = new TestNetwork("detour = off");
        Break(network, America, isSilent: false);

        Assert.Equal(["502"], Miss(network, rounds: 8).Distinct());
    }

    [Fact]
    public void While_one_request_tries_a_dead_path_again_the_others_keep_the_detour()
    {
        var paths = new Fetching.DeadPaths();
        paths.Missed("o", TimeSpan.Zero, TimeSpan.FromSeconds(30));
        Assert.False(paths.Contains("o", TimeSpan.Zero));
        paths.Missed("o", TimeSpan.Zero, TimeSpan.FromSeconds(30));
        Assert.False(paths.Contains("o", TimeSpan.FromSeconds(30)));

        paths.Tried("o", TimeSpan.FromSeconds(30));

        Assert.True(paths.Contains("o", TimeSpan.FromSeconds(59)));
    }

    [Fact]
    public void An_origin_that_is_silent_for_all_gets_one_request_for_each_miss()
    {
        using var network = new TestNetwork("origin-timeout = 1 s");
        Miss(network, rounds: 8);
        Break(network, TestNetwork.Edges, isSilent: true);

        Assert.Equal(["504"], Miss(network, rounds: 20).Distinct());
        Assert.Equal(40, network.Asked.Count);
    }

    private static void Break(TestNetwork network, string[] edges, bool isSilent)
    {
        network.CanConnect = (from, _) => !edges.Contains(from.Context.Id.Value);
        network.LatencyMs = asked => edges.Contains(asked.Edge) ? 60_000 : 20;
        network.Origin = (asked, _) =>
        {
            if (!isSilent && edges.Contains(asked.Edge))
                throw new HttpRequestException(HttpRequestError.ConnectionError);
        };
    }

    /// <summary>In each round, each region is asked for a new object.</summary>
    /// <returns>The answers in America.</returns>
    private List<string> Miss(TestNetwork network, int rounds)
    {
        network.Asked.Clear();
        var answers = new List<string>();
        for (var round = 0; round < rounds; round++, network.Wait(0.5))
        {
            network.Get("e1", $"/{_objects++}");
            answers.Add(network.Get("e4", $"/{_objects++}"));
        }

        return answers;
    }
}
