using System.Net;

namespace Actors.Edge.Tests;

/// <summary>What an origin learns about a viewer, and which of its answers other viewers get.</summary>
public sealed class ForwardingTests
{
    private static readonly string[] Claims =
        ["X-Forwarded-For: \"10.9.9.9, 203.0.113.5, 192.0.2.9", "X-Forwarded-Proto: https", "X-Forwarded-Host: B.test:8443"];

    [Theory, Gate]
    [InlineData("", "X-Api-Key: ann", null, 200)]
    [InlineData("", "X-Api-Key: ann", null, 404)]
    [InlineData("", "Authorization: ann", "public", 200)]
    [InlineData("", "Cookie: id=ann", "private", 200)]
    [InlineData("min-time = 1 h", "Cookie: id=ann", "max-age=0", 200)]
    public void The_answer_to_a_header_outside_the_key_changes_nothing_for_others(string times, string header, string? control, int status)
    {
        using var network = new TestNetwork($"shield = eu\n{times}") { Content = "orders of ann" };
        network.Origin = (_, response) =>
        {
            response.StatusCode = (HttpStatusCode)status;
            response.Content.Headers.LastModified = DateTimeOffset.UnixEpoch;
            response.Headers.TryAddWithoutValidation("Cache-Control", control);
        };
        network.Get("e4", "/a", header);
        (network.Origin, network.Content) = ((_, _) => { }, "public");

        Assert.All(network.GetAtOnce(TestNetwork.Edges, "/a"), text => Assert.Equal("public", text));
        Assert.Equal(2, network.Asked.Count);
    }

    [Fact]
    public void The_headers_and_analytics_cookies_of_a_browser_do_not_stop_the_cache()
    {
        using var network = new TestNetwork("""behaviors = [{ path = "/named", cookies = [_ga] }, { path = "/off", cache = off }]""");
        foreach (var path in "/a /a /named /off".Split(' '))
            network.Get("e1", path, "Cookie: _ga=1; _ga_X=2", "Sec-Fetch-Mode: cors", "User-Agent: any", "Origin: http://b.test");

        Assert.Equal([null, "_ga=1", "_ga=1; _ga_X=2"], network.Asked.Select(asked => asked.Header("Cookie")));
    }

    [Theory, Gate]
    [InlineData("origin", "")]
    [InlineData("Viewer", "site.test")]
    [InlineData("app.test", "app.test")]
    public void The_origin_learns_the_viewer_through_owner_and_shield_and_not_its_claims(string choice, string host)
    {
        using var network = new TestNetwork($"shield = eu, origin-host = {choice}");
        foreach (var edge in TestNetwork.Edges)
            network.Get(edge, $"/{edge}", [.. Claims, "Host: SITE.test:666", "X-Real-IP: 10.9.9.9"]);

        Assert.Equal(Enumerable.Repeat($"192.0.2.1 http://site.test {host}", 5), network.Asked.Select(ViewerIn));
        Assert.All(network.Asked, asked => Assert.Null(asked.Header("X-Real-IP")));
    }

    [Fact]
    public void A_trusted_proxy_says_who_the_viewer_is()
    {
        using var network = new TestNetwork(
            "hosts = [site.test, b.test]",
            settings => settings with { Local = new() { TrustedProxies = new([IPNetwork.Parse("192.0.2.0/24")]) } });
        network.Get("e1", "/a", Claims);

        Assert.Equal("203.0.113.5 https://b.test:8443 ", ViewerIn(network.Asked.Single()));
    }

    [Fact, Gate]
    public void Each_host_and_scheme_has_its_own_copy_and_an_invalidation_covers_all()
    {
        using var network = new TestNetwork("hosts = [site.test, b.test], shield = eu");
        network.Origin = (asked, response) => response.Content = new StringContent(ViewerIn(asked));
        for (var round = 1; round <= 2; round++)
        {
            foreach (var site in "http://site.test https://site.test http://b.test".Split(' '))
            {
                var texts = TestNetwork.Edges.Select(edge => network.Get(edge, site + "/a", "Connection: :site"));
                Assert.All(texts, text => Assert.Equal($"192.0.2.1 {site} ", text));
            }

            Assert.Equal(3 * round, network.Asked.Count);
            network.Invalidate("/a");
        }
    }

    [Fact]
    public void A_redirect_for_one_scheme_leaves_the_copy_of_the_other_in_use()
    {
        using var network = new TestNetwork("shield = eu");
        network.Get("e1", "https://site.test/a");
        network.Origin = (_, response) => response.StatusCode = HttpStatusCode.Found;

        Assert.Equal(["302", "old"], [network.Get("e4"), network.Get("e4", "https://site.test/a")]);
    }

    [Theory, Gate]
    [InlineData("all", "id=1; Domain=site.test|theme=dark|CloudFront-Policy=p")]
    [InlineData("[theme]", "theme=dark|CloudFront-Policy=p")]
    [InlineData("none", "CloudFront-Policy=p")]
    public void The_origin_sets_only_cookies_that_it_gets_and_its_name_is_replaced(string cookies, string expected)
    {
        using var network = new TestNetwork($"cookies = {cookies}");
        network.Origin = (_, response) =>
        {
            response.Headers.Add("Set-Cookie", ["id=1; Domain=first", "theme=dark", "CloudFront-Policy=p"]);
            response.Headers.Add("Location", "http://first/docs/");
        };
        var headers = network.Send("e1", "GET", "https://site.test/a").Headers;

        Assert.Equal(expected.Split('|'), headers.GetValues("Set-Cookie"));
        Assert.Equal("https://site.test/docs/", headers.Location!.OriginalString);
    }

    [Fact, Gate]
    public void The_longest_time_counts_from_the_answer_of_the_origin_and_once_for_all_edges()
    {
        using var network = new TestNetwork("max-time = 30 s, shield = eu") { Origin = (_, answer) => answer.Headers.Add("Age", "500") };
        network.Get("e1");
        network.Content = "new";
        network.Wait(20);
        Assert.Equal("old", network.Get("e4"));
        network.Wait(12);
        Assert.Equal("new", network.Get("e4"));
    }

    [Fact, Gate]
    public void The_age_adds_the_time_in_each_cache_also_at_an_edge_that_is_cut_off()
    {
        using var network = new TestNetwork("shield = eu") { Origin = (_, answer) => answer.Headers.Add("Age", "5") };
        network.Get("e1");
        var made = network.Simulation.Now - TimeSpan.FromSeconds(5);

        network.Wait(10);
        RequireTrueAge("e4");
        network.Wait(10);
        RequireTrueAge("e5");
        network.Cut("e5");
        network.Wait(10);
        RequireTrueAge("e5");
        Assert.Single(network.Asked);

        // The header has whole seconds, so each of up to four edges may drop a fraction.
        void RequireTrueAge(string edge)
        {
            var least = network.Simulation.Now - made - TimeSpan.FromSeconds(4);
            var age = network.Send(edge, "GET", "/a").Headers.Age!.Value;
            Assert.InRange(age, least, network.Simulation.Now - made + TimeSpan.FromSeconds(1));
        }
    }

    private static string ViewerIn(Asked to) =>
        $"{to.Header("X-Forwarded-For")} {to.Header("X-Forwarded-Proto")}://{to.Header("X-Forwarded-Host")} {to.Header("Host")}";
}
