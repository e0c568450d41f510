using System.Net;
using Actors.Edge.Settings;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Tests;

/// <summary>The headers that balancers and browsers add to a request.</summary>
public sealed class BalancerTests
{
    [Theory]
    [InlineData("x-envoy-expected-rq-timeout-ms", "", true)]
    [InlineData("X-AppGW-Trace-Id", "", true)]
    [InlineData("CF-Ray", "", true)]
    [InlineData("CF-Access-Jwt-Assertion", "", false)]
    [InlineData("CF-IPCountry", "", false)]
    [InlineData("CF-Connecting-IP", "trusted-proxies = [\"192.0.2.1\"]", false)]
    [InlineData("X-Azure-ClientIP", "", false)]
    [InlineData("CF-IPCountry", "trusted-proxies = [\"127.0.0.1\"]", true)]
    [InlineData("CF-IPCountry", "harmless-headers = [CF-IPCountry]", true)]
    [InlineData("X-Trace-Hop", "", false)]
    [InlineData("X-Trace-Hop", "harmless-headers = [\"x-trace-*\"]", true)]
    [InlineData("X-Api-Key", "harmless-headers = [\"x-trace-*\"]", false)]
    public async Task A_header_is_harmless_or_the_answer_names_it(string name, string settings, bool isHarmless)
    {
        await using var edge = await TestEdge.StartAsync($"preset = static\n{settings}");

        var first = await edge.HeadersAsync("GET", "/a", $"{name}: 1");
        await edge.GetAsync("/a", $"{name}: 2");

        Assert.Equal(isHarmless ? 1 : 2, edge.Asked.Count);
        Assert.Equal(!isHarmless, first.Contains($"; detail=personal:{name}", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("192.0.2.1", "old")]
    [InlineData("192.0.2.2", "new")]
    public void The_owner_shares_the_answer_to_a_header_about_the_viewer_only_if_a_trusted_proxy_has_sent_it(string sender, string later)
    {
        var behind = new LocalSettings { TrustedProxies = new([System.Net.IPNetwork.Parse("192.0.2.1/32")]) };
        using var network = new TestNetwork("shield = us", node => node with { Local = behind }) { Viewer = IPAddress.Parse(sender) };
        network.Get("e1", "/a", "CF-IPCountry: AQ");
        network.Content = "new";

        Assert.Equal(later, network.Get("e4"));
        Assert.Equal("AQ", network.Asked[0].Header("CF-IPCountry"));
    }

    [Theory]
    [InlineData("", "10.0.3.7")]
    [InlineData("trusted-headers = [X-Forwarded-For]", "192.0.2.9")]
    public void The_viewer_that_PROXY_names_is_a_proxy_only_with_trusted_headers(string settings, string viewer)
    {
        var proxies = Read($"proxy-protocol = on, trusted-proxies = [\"10.0.0.0/16\"]\n{settings}").Local.TrustedProxies;
        var context = new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse("10.0.3.7") } };
        context.Request.Headers["X-Forwarded-For"] = "192.0.2.9";

        proxies.Unwrap(context.Request);

        Assert.Equal(IPAddress.Parse(viewer), context.Connection.RemoteIpAddress);
    }

    [Theory]
    [InlineData("", "other.test")]
    [InlineData("trusted-headers = [x-forwarded-for, X-Forwarded-Proto]", "site.test")]
    public async Task Only_a_trusted_header_names_the_host(string settings, string host)
    {
        await using var edge = await TestEdge.StartAsync(
            $"preset = application, hosts = [site.test, other.test], trusted-proxies = [\"127.0.0.1\"]\n{settings}");
        edge.Origin = context => context.Response.WriteAsync($"{context.Request.Host} {context.Request.Headers["X-Forwarded-For"]}");

        Assert.Equal($"200 {host} 192.0.2.7", await edge.GetAsync("/a", "X-Forwarded-For: 192.0.2.7", "X-Forwarded-Host: other.test"));
    }

    [Theory]
    [InlineData("harmless-headers = [\"*\"]", "edge.harmless-headers has '*', but Cookie")]
    [InlineData("harmless-headers = [\"auth*\"]", "edge.harmless-headers has 'auth*', but Authorization")]
    [InlineData("harmless-headers = [\"X-A: 1\"]", "edge.harmless-headers has 'X-A: 1', which is not")]
    [InlineData("trusted-headers = [X-Forwarded-For]", "edge.trusted-headers needs trusted-proxies")]
    [InlineData("trusted-headers = [Via]", "edge.trusted-headers has 'Via': possible are")]
    public void A_wrong_list_of_headers_is_refused(string settings, string line) =>
        Assert.StartsWith(line, Assert.Throws<ConfigurationException>(() => Read(settings)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task A_field_for_each_cookie_of_a_browser_passes_over_HTTP2()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(server =>
        {
            Read("").Local.Limit(server.Limits);
            server.Listen(IPAddress.Loopback, 0, port => port.Protocols = HttpProtocols.Http2);
        });
        await using var app = builder.Build();
        app.Run(_ => Task.CompletedTask);
        await app.StartAsync();
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        (client.DefaultRequestVersion, client.DefaultVersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        for (var i = 0; i < 400; i++)
            client.DefaultRequestHeaders.Add($"c{i}", "1");     // this client would join cookies

        using var response = await client.GetAsync(new Uri(app.Urls.Single()));

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    private static SingleEdgeSettings Read(string settings) =>
        SingleEdgeSettings.Read(SingleEdgeSettings.BlockOf(TestEdge.ConfigOf(settings), []));
}
