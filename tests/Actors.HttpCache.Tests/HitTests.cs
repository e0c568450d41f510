using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Actors.HttpCache.Fetching;
using CsCheck;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.HttpCache.Tests;

/// <summary>A port that answers hits before the server sees them, beside one that does not.</summary>
public sealed class HitTests : IAsyncLifetime
{
    private static readonly string[] Paths = ["/text", "/varies", "/long", "/empty", "/gone", "/text?b=%20c", "/text/../text", "/no-store", "/nothing"];

    private static readonly string[] Headers =
    [
        "Accept-Language: de", "accept-language: fr", "Connection: keep-alive", "Cookie: a=1", "Range: bytes=1-2", "If-None-Match: \"v1\"", "If-Modified-Since: Fri, 02 Jan 2026 03:04:05 GMT",
        "Cache-Control: max-age=0", "Cache-Control: only-if-cached", "cache-control: no-store", "Pragma: no-cache", "CDN-Loop: other", "X-Any: value with spaces",
    ];

    private readonly ManualClock _clock = new();
    private WebApplication? _server;
    private WebApplication? _origin;
    private int _requests;

    public async Task InitializeAsync()
    {
        _origin = await ServeAsync(_ => { }, server => server.Listen(IPAddress.Loopback, 0), app => app.Run(AnswerAsync));
        var originPort = new Uri(_origin.Urls.Single()).Port;
        _server = await ServeAsync(
            services => services.AddRoutingCore().AddHttpCache(options => options.TimeProvider = _clock),
            server =>
            {
                server.AddServerHeader = false;
                server.Limits.KeepAliveTimeout = TimeSpan.FromSeconds(2);
                server.Listen(IPAddress.Loopback, 0, listen => listen.UseHttpCacheHits());
                server.Listen(IPAddress.Loopback, 0);
            },
            app =>
            {
                app.UseRouting();
                app.MapCachedOrigin("/", $"http://127.0.0.1:{originPort}");
            });
    }

    public async Task DisposeAsync()
    {
        await _server!.DisposeAsync();
        await _origin!.DisposeAsync();
    }

    [Fact, Gate]
    public async Task Both_ports_give_the_same_answer_to_any_request()
    {
        var gen = Gen.Select(Gen.Frequency((9, Gen.Const("GET")), (1, Gen.Const("HEAD"))), One(Paths), One(Headers).Array[0, 3]).Array[1, 20];
        await gen.SampleAsync(
            async requests =>
            {
                using var quick = await ConnectAsync(0);
                using var usual = await ConnectAsync(1);
                foreach (var (method, path, headers) in requests)
                {
                    var request = $"{method} {path} HTTP/1.1\r\nHost: shop.test\r\n{string.Concat(headers.Select(header => header + "\r\n"))}\r\n";
                    var answers = new List<(string Head, string Body)>();
                    foreach (var client in new[] { usual, usual, quick })
                    {
                        answers.Add(await client.AskAsync(request));
                        await Site.Poll.UntilAsync(() =>
                            _server!.Services.GetRequiredService<Fetches>().Count == 0); // the next one must not share this fetch
                    }

                    // The first one may have stored it. The length of a response that still arrives may be unknown.
                    if (answers[1].Head.Contains("; hit", StringComparison.Ordinal))
                        Assert.Equal(answers[1].Head, answers[2].Head);
                    Assert.Equal((answers[1].Head.Split('\n')[0], answers[1].Body), (answers[2].Head.Split('\n')[0], answers[2].Body));
                }
            },
            iter: 100);
    }

    [Fact]
    public async Task Requests_that_arrive_together_are_answered_in_order()
    {
        using var client = await ConnectAsync(0);
        await client.AskAsync(Get("/text"));
        var answers = await client.AskAsync(Get("/text") + Get("/long") + Get("/no-store") + Get("/text") + Get("/long"), count: 5);
        Assert.Equal([5, 200_000, 5, 5, 200_000], answers.Select(answer => answer.Body.Length));
        Assert.Equal([false, true, false, false, false], answers.Select(answer => answer.Head.Contains("miss", StringComparison.Ordinal) && !answer.Head.Contains("no-store", StringComparison.Ordinal)));
    }

    [Fact, Gate]
    public async Task A_connection_with_hits_alone_is_not_taken_for_idle()
    {
        using var client = await ConnectAsync(0);
        var began = Environment.TickCount64;
        while (Environment.TickCount64 - began < 5_000)
        {
            Assert.Equal("hello", (await client.AskAsync(Get("/text"))).Body);
            await Task.Delay(50);
        }

        Assert.Equal(1, _requests);
    }

    [Theory]
    [InlineData("GET /text HTTP/1.1\r\nHost: shop.test\nRange: bytes=0-1\r\n\r\n")]
    [InlineData("GET /text HTTP/1.1\r\nHost: shop.test\r\nHost: other.test\r\n\r\n")]
    [InlineData("GET /text HTTP/1.1\r\nHost : shop.test\r\n\r\n")]
    [InlineData("GET /text HTTP/1.1\r\nHost: shop.test\r\nA: 1\r\n b: 2\r\n\r\n")]
    [InlineData("GET /text HTTP/1.1\r\n\r\n")]
    [InlineData("GET /text HTTP/1.1\r\nHost: shop.test\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n")]
    public async Task Both_ports_refuse_or_read_an_unusual_request_alike(string request)
    {
        var heads = new List<string>();
        foreach (var port in new[] { 1, 0 })
        {
            using var client = await ConnectAsync(port);
            await client.AskAsync(Get("/text"));
            var head = (await client.AskAsync(request)).Head;

            // Kestrel dates its own refusals by the real clock, and a second may end between the two.
            heads.Add(head.Contains("400 Bad Request", StringComparison.Ordinal) ? Regex.Replace(head, "Date: .*", "Date: now") : head);
        }

        Assert.Equal(heads[0], heads[1]);
    }

    private static Gen<string> One(string[] texts) => Gen.Int[0, texts.Length - 1].Select(i => texts[i]);

    private static string Get(string path) => $"GET {path} HTTP/1.1\r\nHost: shop.test\r\n\r\n";

    private static async Task<WebApplication> ServeAsync(Action<IServiceCollection> services, Action<Microsoft.AspNetCore.Server.Kestrel.Core.KestrelServerOptions> listen, Action<WebApplication> pipeline)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(listen);
        services(builder.Services);
        var app = builder.Build();
        pipeline(app);
        await app.StartAsync();
        return app;
    }

    private Task AnswerAsync(HttpContext context)
    {
        Interlocked.Increment(ref _requests);
        var response = context.Response;
        response.Headers.Date = _clock.GetUtcNow().ToString("r");
        response.Headers.CacheControl = context.Request.Path == "/no-store" ? "no-store" : "max-age=60";
        response.Headers.ETag = "\"v1\"";
        response.Headers.ContentType = "text/plain";
        response.Headers["X-Lines"] = new(["one", "two"]);
        switch (context.Request.Path.Value)
        {
            case "/varies":
                response.Headers.Vary = "Accept-Language";
                return response.WriteAsync("in " + context.Request.Headers.AcceptLanguage);
            case "/long":
                return response.WriteAsync(new string('x', 200_000));
            case "/empty":
                response.ContentLength = 0;
                return Task.CompletedTask;
            case "/gone":
                response.StatusCode = 410;
                return response.WriteAsync("gone");
            case "/nothing":
                response.StatusCode = 204;
                return Task.CompletedTask;
            default:
                return response.WriteAsync("hello");
        }
    }

    private async Task<RawClient> ConnectAsync(int port)
    {
        var client = new RawClient();
        await client.ConnectAsync(new Uri(_server!.Urls.ElementAt(port)).Port);
        return client;
    }

    /// <summary>Sends text as it is, and reads the answers.</summary>
    private sealed class RawClient : IDisposable
    {
        private readonly TcpClient _connection = new();
        private StreamReader? _reader;

        public async Task ConnectAsync(int port)
        {
            await _connection.ConnectAsync(IPAddress.Loopback, port);
            _reader = new StreamReader(_connection.GetStream(), Encoding.Latin1);
        }

        public async Task<(string Head, string Body)> AskAsync(string request) => (await AskAsync(request, count: 1))[0];

        public async Task<List<(string Head, string Body)>> AskAsync(string requests, int count)
        {
            await _connection.GetStream().WriteAsync(Encoding.Latin1.GetBytes(requests));
            var answers = new List<(string, string)>();
            while (answers.Count < count)
                answers.Add(await ReadAsync(isHead: requests.StartsWith("HEAD", StringComparison.Ordinal)));
            return answers;
        }

        public void Dispose()
        {
            _reader?.Dispose();
            _connection.Dispose();
        }

        /// <summary>The headers in alphabetical order: it may differ.</summary>
        private async Task<(string Head, string Body)> ReadAsync(bool isHead)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            var lines = new List<string>();
            while (await _reader!.ReadLineAsync(limit.Token) is { Length: > 0 } line)
                lines.Add(line);
            Assert.NotEmpty(lines);
            var length = lines.Find(line => line.StartsWith("Content-Length: ", StringComparison.Ordinal))?.Split(' ')[1];
            var body = new char[isHead || lines[0].Contains(" 304 ", StringComparison.Ordinal) ? 0 : int.Parse(length ?? "0", CultureInfo.InvariantCulture)];
            for (var read = 0; read < body.Length;)
                read += await _reader.ReadAsync(body.AsMemory(read), limit.Token);
            var isChunked = lines.Contains("Transfer-Encoding: chunked");
            var text = isChunked && !isHead ? await ReadChunksAsync(limit.Token) : new string(body);
            return (string.Join('\n', lines.Skip(1).Order(StringComparer.Ordinal).Prepend(lines[0])), text);
        }

        private async Task<string> ReadChunksAsync(CancellationToken cancellation)
        {
            var text = new StringBuilder();
            while (true)
            {
                var chunk = new char[int.Parse((await _reader!.ReadLineAsync(cancellation))!, NumberStyles.HexNumber, CultureInfo.InvariantCulture)];
                for (var read = 0; read < chunk.Length;)
                    read += await _reader.ReadAsync(chunk.AsMemory(read), cancellation);
                await _reader.ReadLineAsync(cancellation);
                if (chunk.Length == 0)
                    return text.ToString();
                text.Append(chunk);
            }
        }
    }
}
