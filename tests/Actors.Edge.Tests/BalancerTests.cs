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
