using System.Net;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using CsCheck;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Tests;

public sealed class ViewerRuleTests
{
    [Fact]
    public async Task A_named_cookie_neither_gets_a_copy_nor_leaves_one()
    {
        await using var edge = await TestEdge.StartAsync("""preset = application, bypass-cookies = [id, "session.*"]""");
        edge.Origin = context =>
        {
            context.Response.Headers.CacheControl = "public, s-maxage=31536000";
            return context.Response.WriteAsync($"for {context.Request.Headers.Cookie}");
        };
        string[] cookies = ["id=1", "theme=dark", "a=1; session.0=2", "theme=id", "id=3"];
        var answers = new List<string>();
        foreach (var cookie in cookies)
            answers.Add(await edge.GetAsync("/a", $"Cookie: {cookie}"));

        Assert.Equal(["200 for id=1", "200 for theme=dark", "200 for a=1; session.0=2", "200 for theme=dark", "200 for id=3"], answers);
        Assert.Contains("Cache-Status: actors; fwd=bypass", await edge.HeadersAsync("GET", "/a", "Cookie: id=1"));
    }

    [Fact]
    public async Task A_change_with_a_named_cookie_still_drops_the_copy()
    {
        await using var edge = await TestEdge.StartAsync("default-time = 1 h, bypass-cookies = id");
        await edge.GetAsync("/a");
        await edge.HeadersAsync("POST", "/a", "Cookie: id=1");
        await edge.GetAsync("/a");
        Assert.Equal(3, edge.Asked.Count);
    }

    [Fact]
    public void A_new_bypass_drops_the_copies_that_a_login_may_have_left_and_asks_no_other_edge()
    {
        using var network = new TestNetwork("shield = us");
        network.Warm();
        network.Content = "new";
        network.Set("bypass-cookies = id");
        Assert.Equal("new", network.Get("e1"));
        network.Content = "mine";
        Assert.Equal(["mine", "new"], [network.Get("e1", "/a", "Cookie: id=1"), network.Get("e2")]);
        Assert.Equal("e1", network.Asked[^1].Edge);
    }

    [Theory, Gate]
    [InlineData("192.0.2.1", "/a", "old")]
    [InlineData("192.0.2.66", "/a", "403")]
    [InlineData("::ffff:192.0.2.66", "/a", "403")]
    [InlineData("10.1.2.3", "/admin/a", "old")]
    [InlineData("2001:db8:1::7", "/admin/a", "old")]
    [InlineData("10.6.6.6", "/admin/a", "403")]
    [InlineData("2001:db9::7", "/admin/a", "403")]
    [InlineData("192.0.2.1", "/admin/a", "403")]
    [InlineData("192.0.2.1", "/ADMIN/a", "403")]
    [InlineData("192.0.2.1", "//admin/a", "403")]
    [InlineData("192.0.2.1", "/admin;x/a", "403")]
    [InlineData("192.0.2.1", "/;%2Fx/admin/a", "403")]
    [InlineData("192.0.2.1", "/ADMIN/a.JPG", "403")]
    [InlineData("192.0.2.1", "/.%2Fadmin%5Ca", "403")]
    [InlineData("192.0.2.1", "/a/..%2Fadmin/a", "400")]
    [InlineData("192.0.2.1", "/projects/a%2Fb", "old")]
    [InlineData("10.1.2.3", "/closed", "403")]
    public void An_address_must_be_allowed_and_not_denied_in_each_spelling_of_the_path(string address, string target, string answer)
    {
        using var network = new TestNetwork("""
            deny-addresses = ["192.0.2.64/26", "10.6.6.6"]
            behaviors = [
              { path = "*.jpg", origin = "http://pictures" }
              { path = "/admin/*", allow-addresses = ["10.0.0.0/8", "2001:db8::/32"] }
              { path = "/closed", allow-addresses = none }
            ]
            """);
        network.Viewer = IPAddress.Parse(address);
        Assert.Equal(answer, network.Get("e1", target));
    }

    [Fact]
    public async Task A_denied_viewer_gets_no_copy_and_only_a_trusted_proxy_names_the_viewer()
    {
        const string Settings = """preset = static, fallback = "/a", behaviors = [{ path = "/a", allow-addresses = "192.0.2.1" }]""";
        await using var direct = await TestEdge.StartAsync(Settings);
        await using var behind = await TestEdge.StartAsync(Settings + """, trusted-proxies = "127.0.0.1" """);

        Assert.Matches("^403", await direct.GetAsync("/a", "X-Forwarded-For: 192.0.2.1"));
        Assert.Matches("^403", await direct.GetAsync("/missing"));
        Assert.Equal("200 /a", await behind.GetAsync("/a", "X-Forwarded-For: 192.0.2.1"));
        Assert.Matches("^403", await behind.GetAsync("/a", "X-Forwarded-For: 192.0.2.1, 192.0.2.2"));
    }

    [Fact]
    public async Task Hits_and_misses_each_count_once_against_the_rate()
    {
        await using var edge = await TestEdge.StartAsync("preset = static, rate-limit = 6 per hour");
        foreach (var target in new[] { "/a", "/a", "/a", "/", "/", "/a" })
            Assert.Matches("^200", await edge.GetAsync(target));
        Assert.Matches("(?s)^429.*Retry-After: 600\n", await edge.HeadersAsync("GET", "/a"));
    }

    [Fact]
    public void Behaviors_share_an_inherited_rate_and_the_count_outlasts_a_change_of_the_settings()
    {
        using var network = new TestNetwork("""
            rate-limit = 3 per hour
            behaviors = [{ path = "/b", cache = off }, { path = "/login", rate-limit = 1 per hour }, { path = "/free", rate-limit = none }]
            """);
        Assert.Equal(["old", "429", "429", "old", "old"], Get("/login", "/login", "//Login", "/a", "/b"));
        network.Set("min-time = 1 s");
        Assert.Equal(["429", "429", "old"], Get("/a", "/b", "/free"));

        string[] Get(params string[] targets) => [.. targets.Select(target => network.Get("e1", target))];
    }

    [Theory]
    [InlineData("192.0.2.1", "192.0.2.2", true)]
    [InlineData("::ffff:192.0.2.1", "::ffff:192.0.2.2", true)]
    [InlineData("192.0.2.1", "::ffff:192.0.2.1", false)]
    [InlineData("2001:db8::1", "2001:db8:0:1::1", true)]
    [InlineData("2001:db8::1", "2001:db8::ffff:2", false)]
    public void A_viewer_is_one_IPv4_address_or_one_IPv6_network(string first, string second, bool areTwo)
    {
        var (limiters, limit) = (new RateLimiters(), new RateLimit(1, TimeSpan.FromHours(1), ""));
        Assert.True(limiters.TryAcquire("d", limit, IPAddress.Parse(first)));
        Assert.Equal(areTwo, limiters.TryAcquire("d", limit, IPAddress.Parse(second)));
    }

    [Fact, Gate]
    public void A_crowd_neither_fills_the_memory_nor_frees_a_viewer_that_keeps_asking()
    {
        var (limiters, limit) = (new RateLimiters(), new RateLimit(1, TimeSpan.FromHours(1), ""));
        for (var i = 0; i < 10 * RateLimiters.Generation; i++)
        {
            Assert.True(limiters.TryAcquire("d", limit, new IPAddress(i)));
            if (i % 10_000 == 0)
                Assert.Equal(i == 0, limiters.TryAcquire("d", limit, IPAddress.IPv6Loopback));
        }

        Assert.InRange(limiters.Count, RateLimiters.Generation, 2 * RateLimiters.Generation);
    }

    [Fact]
    public void A_list_contains_the_addresses_of_its_networks()
    {
        var address = Gen.Select(Gen.Bool, Gen.Byte[0, 1].Array[16], (isV4, bytes) => new IPAddress(isV4 ? bytes[..4] : bytes));
        var network = Gen.Select(
            address, Gen.Int[0, 32], (start, length) => new IPNetwork(start, length * start.GetAddressBytes().Length / 4));
        Gen.Select(network.Array[0, 4], address).Sample(
            (networks, viewer) => new AddressList(networks).Contains(viewer) == networks.Any(each => each.Contains(viewer)), iter: 10_000);
    }
}
