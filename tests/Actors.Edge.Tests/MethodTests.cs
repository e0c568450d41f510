using System.Net;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Tests;

public sealed class MethodTests
{
    private const string Override = "X-HTTP-Method-Override";

    [Theory, Gate]
    [InlineData("all", "POST", "DELETE", "200 DELETE")]
    [InlineData("all", "POST", "MERGE", "200 MERGE")]
    [InlineData("[GET, POST, PUT]", "POST", "put", "200 put")]
    [InlineData("[GET, POST, PUT]", "POST", "DELETE", "405 ")]
    [InlineData("[GET, PUT]", "POST", "PUT", "405 ")]
    [InlineData("all", "POST", "PUT, TRACE", "405 ")]
    [InlineData("all", "POST", "TRACE", "405 ")]
    [InlineData("all", "GET", "DELETE", "200 ")]
    [InlineData("all", "PUT", "DELETE", "200 ")]
    public void Only_a_POST_may_stand_for_another_method_and_only_for_an_allowed_one(
        string methods, string method, string named, string result)
    {
        using var network = new TestNetwork($"methods = {methods}");
        var status = (int)network.Send("e1", method, "/a", $"{Override}: {named}").StatusCode;
        Assert.Equal(result, $"{status} {network.Asked.SingleOrDefault()?.Header(Override)}");
    }

    [Fact]
    public async Task The_override_of_a_method_also_passes_behind_a_balancer()
    {
        await using var edge = await TestEdge.StartAsync("trusted-proxies = \"127.0.0.1\"");
        await edge.HeadersAsync("POST", "/a", "X-HTTP-Method: DELETE", "X_Method_Override: PUT");
        Assert.Equal(["X-HTTP-Method: DELETE"], edge.Asked.Single().Split('\n').Where(line => line.Contains("Method")));
    }

    [Theory]
    [InlineData("methods = all", "PROPFIND", 200)]
    [InlineData("methods = all", "TRACE", 405)]
    [InlineData("", "PROPFIND", 405)]
    public void All_methods_include_those_of_WebDAV(string settings, string method, int status)
    {
        using var network = new TestNetwork(settings);
        Assert.Equal(status, (int)network.Send("e1", method, "/a").StatusCode);
    }

    [Theory]
    [InlineData("")]
    [InlineData("preset = application")]
    public async Task A_single_edge_refuses_TRACE_which_would_show_the_headers_for_the_origin(string settings)
    {
        await using var edge = await TestEdge.StartAsync(settings);
        using var traced = await edge.SendAsync("TRACE", "/a", content: null);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, traced.StatusCode);
        Assert.Empty(edge.Asked);
    }

    [Theory, Gate]
    [InlineData(HttpRequestError.ConnectionError, "Accept: */*", "200 first second")]
    [InlineData(HttpRequestError.NameResolutionError, "Accept: */*", "200 first second")]
    [InlineData(HttpRequestError.SecureConnectionError, "Accept: */*", "200 first second")]
    [InlineData(HttpRequestError.ConnectionError, "Expect: 100-continue", "502 first")]
    [InlineData(HttpRequestError.ResponseEnded, "Accept: */*", "502 first")]
    [InlineData(HttpRequestError.Unknown, "Accept: */*", "502 first")]
    public void A_POST_goes_to_the_second_origin_only_if_none_of_it_was_sent(HttpRequestError error, string header, string result)
    {
        using var network = new TestNetwork("second-origin = \"http://second\", methods = all");
        network.Origin = (asked, response) =>
            response.StatusCode = asked.Origin == "first" ? throw new HttpRequestException(error) : HttpStatusCode.OK;
        var status = (int)network.Send("e1", "POST", "/a", header).StatusCode;
        Assert.Equal(result, $"{status} {string.Join(' ', network.Asked.Select(asked => asked.Origin))}");
    }

    [Fact]
    public void The_errors_of_a_living_origin_send_no_POST_to_the_second_one()
    {
        using var network = new TestNetwork("second-origin = \"http://second\", methods = all");
        network.Origin = (_, response) => response.StatusCode = HttpStatusCode.ServiceUnavailable;
        for (var i = 0; i < 10; i++)
            network.Send("e1", "POST", "/a");
        Assert.Equal(Enumerable.Repeat("first", 10), network.Asked.Select(asked => asked.Origin));
    }

    [Fact]
    public async Task The_second_origin_gets_the_whole_body_after_the_first_has_refused_the_connection()
    {
        using var closed = new ClosedPort();
        await using var edge = await TestEdge.StartAsync($"origin = \"{closed.Url}\", second-origin = \"ORIGIN\"");
        edge.Origin = context => context.Request.Body.CopyToAsync(context.Response.Body);
        using var response = await edge.SendAsync("POST", "/a", new StringContent("an order"));
        Assert.Equal("an order", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_WebSocket_over_HTTP_2_needs_only_GET()
    {
        await using var origin = Builder(HttpProtocols.Http1).Build();
        origin.UseWebSockets().Run(async context =>
        {
            using var accepted = await context.WebSockets.AcceptWebSocketAsync();
            await accepted.CloseAsync(WebSocketCloseStatus.NormalClosure, "from the origin", default);
        });
        await origin.StartAsync();
        var builder = Builder(HttpProtocols.Http2);
        builder.Services.AddEdge(TestEdge.ConfigOf("hosts = [\"*\"], methods = [GET]", origin.Urls.Single()));
        await using var edge = builder.Build();
        edge.UseEdge();
        await edge.StartAsync();

        using var client = new HttpMessageInvoker(new SocketsHttpHandler { UseProxy = false });
        using var socket = new ClientWebSocket();
        (socket.Options.HttpVersion, socket.Options.HttpVersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        await socket.ConnectAsync(new UriBuilder(edge.Urls.Single()) { Scheme = "ws" }.Uri, client, default);

        Assert.Equal("from the origin", (await socket.ReceiveAsync(new ArraySegment<byte>(new byte[1]), default)).CloseStatusDescription);
    }

    private static WebApplicationBuilder Builder(HttpProtocols protocols)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = protocols));
        return builder;
    }
}
