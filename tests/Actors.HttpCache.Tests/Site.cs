using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.HttpCache.Tests;

/// <summary>A real origin, a real edge in front of it, and a client, on ports that the system gives.</summary>
internal sealed class Site : IAsyncDisposable
{
    internal static readonly Poller Poll = new(TimeSpan.FromSeconds(30), intervalMs: 5);

    private readonly List<WebApplication> _servers = [];
    private readonly Socket _closedPort = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private RawOrigin? _rawOrigin;
    private HttpProtocols? _secure;
    private int _requests;
    private int _waiting;

    private Site()
    {
    }

    public HttpClient Client { get; private set; } = new();
    public ManualClock Clock { get; } = new();

    /// <summary>Requests that reached the origin.</summary>
    public int Requests => Volatile.Read(ref _requests);

    /// <summary>Requests that the edge has begun to answer.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>The edge fetches and stores nothing at the moment.</summary>
    public bool IsIdle => _servers[^1].Services.GetRequiredService<Fetches>().Count == 0;

    /// <summary>Lets time pass when the edge is idle. Clients get a response a moment before the edge has stored it.</summary>
    public async Task AdvanceAsync(int seconds)
    {
        await Poll.UntilAsync(() => IsIdle);
        Clock.Advance(seconds);
    }

    public HttpCacheStatistics Statistics => _servers[^1].Services.GetRequiredService<HttpCacheStatistics>();

    public ResponseStore Store => _servers[^1].Services.GetRequiredService<ResponseStore>();

    /// <summary>Tells the meters of this edge from those of others.</summary>
    public object MeterScope => _servers[^1].Services.GetRequiredService<IMeterFactory>();

    /// <param name="secure">The protocols that both servers speak, with TLS; without it, HTTP/1.1 in plain text.</param>
    public static async Task<Site> StartAsync(RequestDelegate origin, Action<HttpCacheOptions>? configure = null, HttpProtocols? secure = null)
    {
        var site = new Site { _secure = secure };
        var address = await site.ServeAsync(_ => { }, app =>
        {
            app.UseWebSockets();
            app.Run(context =>
            {
                Interlocked.Increment(ref site._requests);
                context.Response.Headers.Date = site.Clock.GetUtcNow().ToString("r");
                return origin(context);
            });
        });
        await site.StartEdgeAsync(address, configure);
        return site;
    }

    /// <summary>Stops the edge and starts another one in front of the same origin.</summary>
    public async Task RestartEdgeAsync(Action<HttpCacheOptions>? configure = null)
    {
        await _servers[1].DisposeAsync();
        _servers.RemoveAt(1);
        await StartEdgeAsync(_servers[0].Urls.Single(), configure);
    }

    /// <summary>An edge in front of an origin that writes its responses byte by byte, so that it can break the rules of HTTP.</summary>
    /// <param name="origin">Gets each request's head and the connection.</param>
    public static async Task<Site> StartRawAsync(Func<string, Stream, Task> origin, Action<HttpCacheOptions>? configure = null)
    {
        var site = new Site();
        site._rawOrigin = new RawOrigin((head, stream) =>
        {
            Interlocked.Increment(ref site._requests);
            return origin(head, stream);
        });
        await site.StartEdgeAsync("http://" + site._rawOrigin.Address, configure);
        return site;
    }

    /// <summary>An edge whose origin refuses connections: its port is taken, but nothing listens there.</summary>
    public static async Task<Site> StartWithoutOriginAsync()
    {
        var site = new Site();
        site._closedPort.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await site.StartEdgeAsync("http://" + site._closedPort.LocalEndPoint, null);
        return site;
    }

    /// <summary>One application that caches its own endpoints.</summary>
    /// <param name="before">A middleware in front of the cache.</param>
    public static async Task<Site> StartCachedApplicationAsync(
        Action<WebApplication> endpoints,
        Action<HttpCacheOptions>? configure = null,
        Func<HttpContext, RequestDelegate, Task>? before = null,
        Action<IServiceCollection>? services = null)
    {
        var site = new Site();
        site.Client = Create(await site.ServeAsync(
            builder =>
            {
                services?.Invoke(builder.Services);
                builder.Services.AddHttpCache(options =>
                {
                    options.TimeProvider = site.Clock;
                    configure?.Invoke(options);
                });
            },
            app =>
            {
                if (before is not null)
                    app.Use(before);
                app.UseHttpCache();
                endpoints(app);
            }));
        return site;
    }

    /// <summary>An origin that always answers with the same text.</summary>
    public static RequestDelegate Text(string text, string cacheControl) => context =>
    {
        context.Response.Headers.CacheControl = cacheControl;
        return context.Response.WriteAsync(text);
    };

    public async Task<(HttpStatusCode Status, string Text, string Cache)> GetAsync(string path, params (string Name, string Value)[] headers)
    {
        using var response = await ResponseAsync(path, headers);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(), CacheStatusOf(response));
    }

    /// <summary>Sends a GET request, and returns the whole response.</summary>
    public async Task<HttpResponseMessage> ResponseAsync(string path, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return await Client.SendAsync(request);
    }

    /// <summary>Without the key, which depends on the port.</summary>
    public static string CacheStatusOf(HttpResponseMessage response) =>
        response.Headers.TryGetValues("Cache-Status", out var status) ? string.Join(", ", status).Split("; key=")[0] : "";

    /// <summary>Sends bytes as they are. The text <c>HOST</c> becomes the edge's address.</summary>
    /// <returns>Everything that the edge sends until it closes the connection.</returns>
    public async Task<string> SendRawAsync(string request)
    {
        using var connection = await ConnectAsync();
        var stream = connection.GetStream();
        await stream.WriteAsync(Encoding.Latin1.GetBytes(request.Replace("HOST", Client.BaseAddress!.Authority, StringComparison.Ordinal)));
        using var reader = new StreamReader(stream, Encoding.Latin1);
        return await reader.ReadToEndAsync();
    }

    /// <summary>A bare connection to the edge.</summary>
    public async Task<TcpClient> ConnectAsync()
    {
        var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, Client.BaseAddress!.Port);
        return connection;
    }

    /// <summary>Purges the edge, which is the server that started last.</summary>
    public Task<int> PurgeAsync(string target, bool soft = false) => _servers[^1].Services.GetRequiredService<HttpCachePurge>().PurgeAsync(target, soft);

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        _closedPort.Dispose();
        foreach (var server in Enumerable.Reverse(_servers))
            await server.DisposeAsync();
        _rawOrigin?.Dispose();
    }

    private async Task StartEdgeAsync(string origin, Action<HttpCacheOptions>? configure) =>
        Client = Create(await ServeAsync(
            builder => builder.Services.AddHttpCache(options =>
            {
                options.TimeProvider = Clock;
                options.ConfigureOrigin = handler => handler.SslOptions = TestCertificate.Trust;
                configure?.Invoke(options);
            }),
            app =>
            {
                app.Use(next => context =>
                {
                    var answer = next(context);
                    Interlocked.Increment(ref _waiting);
                    return answer;
                });
                app.UseRouting();
                app.MapCachedOrigin("/", origin);
            }));

    private static HttpClient Create(string address) =>
        new(new SocketsHttpHandler { SslOptions = TestCertificate.Trust }) { BaseAddress = new Uri(address), Timeout = TimeSpan.FromSeconds(30) };

    private async Task<string> ServeAsync(Action<WebApplicationBuilder> configure, Action<WebApplication> pipeline)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration().ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0, port =>
        {
            if (_secure is not { } protocols)
                return;
            port.Protocols = protocols;
            port.UseHttps(TestCertificate.Value);
        }));
        configure(builder);
        var app = builder.Build();
        pipeline(app);
        _servers.Add(app);
        await app.StartAsync();
        return app.Urls.Single();
    }
}
