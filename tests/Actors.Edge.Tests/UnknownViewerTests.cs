using Actors.Edge.Settings;

namespace Actors.Edge.Tests;

public sealed class UnknownViewerTests
{
    [Fact]
    public async Task A_viewer_without_a_readable_address_is_denied_where_a_list_applies()
    {
        await using var edge = await TestEdge.StartAsync("""
            preset = application, trusted-proxies = ["127.0.0.0/8"], rate-limit = 1000 per hour
            behaviors = [
              { path = "/allow", allow-addresses = ["127.0.0.0/8", "10.0.0.0/8", "2001:db8::/32"] }
              { path = "/deny", deny-addresses = ["192.0.2.0/24"] }
            ]
            """);
        string[] unreadable =
            ["unknown", "unix:", "2001:db8::7:51234", "", "10.0.0.1,", "10.0.0.1, _hidden", "unknown, 127.0.0.2", "10.1", "012.0.0.1"];
        foreach (var hops in unreadable)
        {
            Assert.Equal((hops, "403 403 200"), (hops, await StatusesAsync($"X-Forwarded-For: {hops}")));
            Assert.Contains("X-Forwarded-For: 0.0.0.0", edge.Asked.Last(), StringComparison.Ordinal);
        }

        foreach (var hops in new[] { "10.0.0.1:4711", "[2001:db8::7]:4711", "::ffff:10.0.0.1", "unknown, 10.0.0.1", "127.0.0.2" })
            Assert.Equal((hops, "200 200 200"), (hops, await StatusesAsync($"X-Forwarded-For: {hops}")));
        Assert.Equal("200 200 200", await StatusesAsync());

        async Task<string> StatusesAsync(params string[] headers)
        {
            var statuses = new List<string>();
            foreach (var path in new[] { "/allow", "/deny", "/open" })
                statuses.Add((await edge.GetAsync(path, headers))[..3]);
            return string.Join(' ', statuses);
        }
    }

    [Theory]
    [InlineData("deny-addresses = \"192.0.2.0/24\"", "403")]
    [InlineData("allow-addresses = \"192.0.2.0/24\"", "403")]
    [InlineData("rate-limit = 1000 per hour", "old")]
    public void A_viewer_at_a_Unix_socket_is_denied_where_a_list_applies(string settings, string answer)
    {
        using var network = new TestNetwork(settings) { Viewer = null };

        Assert.Equal(answer, network.Get("e1"));
    }

    [Theory]
    [InlineData("10.0.0.0/8", "none", "10.1.0.0/16")]
    [InlineData("10.1.2.3", "none", "10.1.2.3/32")]
    [InlineData("10.0.0.0/8", "10.1.2.3", "10.1.0.0/16")]
    [InlineData("::/0", "none", "fd00::/8")]
    [InlineData("10.0.0.0/8", "10.1.0.0/16", null)]
    [InlineData("10.2.0.0/16", "none", null)]
    [InlineData("all", "10.6.6.6", null)]
    public void A_list_that_lets_a_balancer_in_gets_one_warning(string allowed, string denied, string? shared)
    {
        var config = TestEdge.ConfigOf($$"""
            trusted-proxies = ["10.1.0.0/16", "fd00::/8"], behaviors = [{ path = "/inherits" }]
            allow-addresses = "{{allowed}}", deny-addresses = "{{denied}}"
            """);
        var lines = SingleEdgeSettings.Read(SingleEdgeSettings.BlockOf(config, [])).Warnings.Select(line => line.Split(',')[0]);
        Assert.Equal(shared is null ? [] : [$"edge: allow-addresses of * and trusted-proxies both have {shared}"], lines);
    }

    [Fact]
    public void In_a_network_the_edge_behind_the_balancer_denies_and_warns()
    {
        var behind = new LocalSettings { TrustedProxies = new([System.Net.IPNetwork.Parse("192.0.2.1/32")]) };
        using var network = new TestNetwork(
            "allow-addresses = \"192.0.2.0/24\"", node => node.Node == "e2" ? node with { Local = behind } : node);
        Assert.Equal(["old", "403"], [network.Get("e2"), network.Get("e2", "/a", "X-Forwarded-For: unknown")]);
        network.Wait(2);
        Assert.Empty(network.StatusOf("e1").Warnings);
        Assert.Contains("both have 192.0.2.1/32", Assert.Single(network.StatusOf("e2").Warnings), StringComparison.Ordinal);
    }
}
