using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Actors.HttpCache.Tests;

/// <summary>The protocols between a client, the edge and the origin.</summary>
public sealed class ProtocolTests
{
    [Theory]
    [InlineData(HttpProtocols.Http1, "HTTP/1.1")]
    [InlineData(HttpProtocols.Http2, "HTTP/2")]
    public async Task Clients_and_origins_speak_http1_or_http2_over_tls(HttpProtocols protocols, string name)
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                context.Response.Headers.CacheControl = "max-age=60";
                return context.Response.WriteAsync(context.Request.Protocol);
            },
            secure: protocols);
        for (var i = 0; i < 2; i++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/") { Version = HttpVersion.Version20 };
            using var response = await site.Client.SendAsync(request);
            Assert.Equal(protocols == HttpProtocols.Http2 ? HttpVersion.Version20 : HttpVersion.Version11, response.Version);
            Assert.Equal(name, await response.Content.ReadAsStringAsync());
        }

        Assert.Equal(1, site.Requests);
    }

    [Fact]
    public async Task A_websocket_passes_through()
    {
        await using var site = await Site.StartAsync(async context =>
        {
            using var socket = await context.WebSockets.AcceptWebSocketAsync();
            var message = new byte[100];
            while (await socket.ReceiveAsync(message, CancellationToken.None) is { MessageType: not WebSocketMessageType.Close } received)
                await socket.SendAsync(message.AsMemory(0, received.Count), received.MessageType, received.EndOfMessage, CancellationToken.None);
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
        });
        using var client = new ClientWebSocket();
        await client.ConnectAsync(new UriBuilder(site.Client.BaseAddress!) { Scheme = "ws" }.Uri, CancellationToken.None);
        for (byte i = 0; i < 3; i++)
        {
            await client.SendAsync(new[] { i }, WebSocketMessageType.Binary, endOfMessage: true, CancellationToken.None);
            var answer = new byte[10];
            Assert.Equal(1, (await client.ReceiveAsync(answer, CancellationToken.None)).Count);
            Assert.Equal(i, answer[0]);
        }

        await client.CloseAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
    }

    [Fact, Gate]
    public async Task A_grpc_call_passes_through_with_its_trailers_while_it_runs()
    {
        await using var site = await Site.StartAsync(
            async context =>
            {
                context.Response.ContentType = "application/grpc";
                await context.Response.Body.FlushAsync();
                await context.Request.Body.CopyToAsync(context.Response.Body);
                context.Response.AppendTrailer("grpc-status", "0");
            },
            secure: HttpProtocols.Http2);
        using var messages = new Messages();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/service/method") { Version = HttpVersion.Version20, Content = messages, Headers = { TE = { new("trailers") } } };
        using var response = await site.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        var answers = await response.Content.ReadAsStreamAsync();
        for (byte i = 0; i < 3; i++)
        {
            await messages.SendAsync(i);
            var answer = new byte[1];
            await answers.ReadExactlyAsync(answer);
            Assert.Equal(i, answer[0]);
        }

        messages.End();
        Assert.Equal(0, await answers.ReadAsync(new byte[1]));
        Assert.Equal("0", response.TrailingHeaders.GetValues("grpc-status").Single());
    }

    [Theory, Gate]
    [InlineData("application/grpc-web", HttpStatusCode.OK)]
    [InlineData("application/grpc-web+proto", HttpStatusCode.OK)]
    [InlineData("application/grpc-web-text", HttpStatusCode.OK)]
    [InlineData("application/grpc", HttpStatusCode.BadGateway)]
    [InlineData("Application/gRPC+proto", HttpStatusCode.BadGateway)]
    public async Task Only_grpc_itself_needs_an_origin_with_http2(string type, HttpStatusCode status)
    {
        await using var site = await Site.StartAsync(Site.Text("answer", "no-store"));
        using var response = await site.Client.PostAsync("/service/method", new StringContent("call", null, type));
        Assert.Equal(status, response.StatusCode);
    }

    [Fact, Gate]
    public async Task An_origin_that_fails_before_the_body_of_a_grpc_call_has_come_gives_502()
    {
        await using var site = await Site.StartAsync(Site.Text("answer", "no-store"));
        using var client = new TcpClient();
        await client.ConnectAsync(site.Client.BaseAddress!.Host, site.Client.BaseAddress.Port);

        var head = "POST /service/method HTTP/1.1\r\nHost: site\r\nContent-Type: application/grpc\r\nContent-Length: 4\r\n\r\n";
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(head));

        using var answer = new StreamReader(client.GetStream());
        Assert.Equal("HTTP/1.1 502 Bad Gateway", await answer.ReadLineAsync());
    }

    [Fact, Gate]
    public async Task An_upload_passes_through_unchanged()
    {
        await using var site = await Site.StartAsync(async context => await context.Response.WriteAsync(Convert.ToHexString(await SHA256.HashDataAsync(context.Request.Body))));
        var body = new byte[20 << 20];
        new Random(1).NextBytes(body);
        using var response = await site.Client.PostAsync("/", new ByteArrayContent(body));
        Assert.Equal(Convert.ToHexString(SHA256.HashData(body)), await response.Content.ReadAsStringAsync());
    }

    /// <summary>A request body that is written while the response is read.</summary>
    private sealed class Messages : HttpContent
    {
        private readonly TaskCompletionSource<Stream> _stream = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _end = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Messages() => Headers.ContentType = new MediaTypeHeaderValue("application/grpc");

        public async Task SendAsync(byte message)
        {
            var stream = await _stream.Task;
            await stream.WriteAsync(new[] { message });
            await stream.FlushAsync();
        }

        public void End() => _end.SetResult();

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.FlushAsync();
            _stream.SetResult(stream);
            await _end.Task;
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
