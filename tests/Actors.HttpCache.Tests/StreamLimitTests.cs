using System.Net;
using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Actors.HttpCache.Tests;

/// <summary>Streams have a limit of their own, beside that of the other requests to an origin.</summary>
public sealed class StreamLimitTests
{
    private const string Events = "text/event-stream";

    [Theory, Gate]
    [InlineData(Events, Events)]
    [InlineData("*/*", "Text/Event-Stream; charset=utf-8")]
    [InlineData("*/*", "application/x-ndjson")]
    public async Task Open_streams_leave_the_connections_to_other_requests(string accepted, string type)
    {
        await using var site = await StartAsync(type, streams: 3);
        using var first = await OpenAsync(site, accepted);
        using var second = await OpenAsync(site, accepted);

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (first.StatusCode, second.StatusCode));
        Assert.Equal("page", (await site.GetAsync("/page")).Text);
    }

    [Fact]
    public async Task An_event_stream_that_has_no_headers_yet_holds_no_page_back()
    {
        await using var site = await StartAsync(Events, streams: 1);
        using var leave = new CancellationTokenSource();
        var silent = OpenAsync(site, Events, "/silent", leave.Token);
        await Site.Poll.UntilAsync(() => site.Requests == 1);

        Assert.Equal("page", (await site.GetAsync("/page")).Text);

        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => silent);
    }

    [Theory]
    [InlineData(Events, "/stream", 1)]
    [InlineData(Events, "/other", 1)]
    [InlineData("*/*", "/stream", 2)]
    public async Task An_event_stream_past_the_limit_gets_503_and_pages_are_still_served(string accepted, string path, int requests)
    {
        await using var site = await StartAsync(Events, streams: 1);
        using var open = await OpenAsync(site, accepted);

        using var refused = await OpenAsync(site, accepted, path);

        Assert.Equal((503, "1", requests), ((int)refused.StatusCode, $"{refused.Headers.RetryAfter}", site.Requests));
        Assert.Equal("The origin has its limit of 1 open streams (max-origin-streams).\n", await refused.Content.ReadAsStringAsync());
        Assert.Equal("page", (await site.GetAsync("/page")).Text);
    }

    [Fact]
    public async Task A_websocket_counts_as_a_stream_until_its_client_leaves()
    {
        var ended = 0;
        await using var site = await StartAsync(Events, streams: 1, (_, _) => Interlocked.Increment(ref ended));
        var url = new UriBuilder(site.Client.BaseAddress!) { Scheme = "ws" }.Uri;
        using var first = new ClientWebSocket();
        using var second = new ClientWebSocket { Options = { CollectHttpResponseDetails = true } };
        await first.ConnectAsync(url, CancellationToken.None);

        await Assert.ThrowsAsync<WebSocketException>(() => second.ConnectAsync(url, CancellationToken.None));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, second.HttpStatusCode);

        first.Abort();
        await Site.Poll.UntilAsync(() => Volatile.Read(ref ended) == 2);
        using var next = await OpenAsync(site, Events);
        Assert.Equal(HttpStatusCode.OK, next.StatusCode);
    }

    [Theory, Gate]
    [InlineData("GET", "")]
    [InlineData("GET", "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nshort")]
    [InlineData("POST", "")]
    [InlineData("POST", "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nshort")]
    [InlineData("POST", "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nBroken: \u0001\r\n\r\n")]
    [InlineData("POST", "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")]
    [InlineData("HEAD", "HTTP/1.1 200 OK\r\nContent-Length: 10\r\nConnection: close\r\n\r\n")]
    public async Task A_request_gives_its_place_back_however_it_ends(string method, string answer)
    {
        var ended = 0;
        await using var site = await Site.StartRawAsync(
            (head, stream) => stream.WriteAsync(Encoding.Latin1.GetBytes(
                head.Contains("/page", StringComparison.Ordinal) ? "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\npage" : answer)).AsTask(),
            options =>
            {
                options.MaxOriginStreams = 1;
                options.Events.OnAnswered = (_, _) => Interlocked.Increment(ref ended);
            });
        using var request = new HttpRequestMessage(new HttpMethod(method), "/") { Headers = { { "Accept", Events } } };
        await Record.ExceptionAsync(() => site.Client.SendAsync(request));
        await Site.Poll.UntilAsync(() => Volatile.Read(ref ended) > 0 && site.IsIdle);

        Assert.Equal("page", (await site.GetAsync("/page", ("Accept", Events))).Text);
    }

    [Fact, Gate]
    public async Task Requests_over_http2_share_a_connection_and_do_not_wait_for_each_other()
    {
        await using var site = await StartAsync(Events, streams: 1, secure: HttpProtocols.Http1AndHttp2);
        await site.GetAsync("/page");
        using var leave = new CancellationTokenSource();
        var silent = OpenAsync(site, "*/*", "/silent", leave.Token);
        await Site.Poll.UntilAsync(() => site.Requests == 2);

        Assert.Equal("page", (await site.GetAsync("/page")).Text);

        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => silent);
    }

    private static async Task<HttpResponseMessage> OpenAsync(
        Site site, string accepted, string path = "/stream", CancellationToken cancellation = default)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { { "Accept", accepted } } };
        return await site.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
    }

    /// <summary>The edge has one connection for requests. Only the answer for /page ends.</summary>
    private static Task<Site> StartAsync(
        string type, int streams, Action<HttpContext, HttpCacheResult>? answered = null, HttpProtocols? secure = null) => Site.StartAsync(
        async context =>
        {
            if (context.Request.Path == "/page")
            {
                await context.Response.WriteAsync("page");
                return;
            }

            context.Response.ContentType = type;
            using var socket = context.WebSockets.IsWebSocketRequest ? await context.WebSockets.AcceptWebSocketAsync() : null;
            if (socket is null && context.Request.Path != "/silent")
                await context.Response.WriteAsync(": begun\n\n");
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        },
        options => (options.MaxOriginConnections, options.MaxOriginStreams, options.Events.OnAnswered) = (1, streams, answered),
        secure);
}
