using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Actors.HttpCache;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Tests;

/// <summary>An application with a single edge for site.test, and an origin. Both have real sockets.</summary>
internal sealed class TestEdge : IAsyncDisposable
{
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false });
    private readonly List<WebApplication> _servers = [];

    static TestEdge() => Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

    /// <summary>The target and the headers of each request at the origin.</summary>
    public ConcurrentQueue<string> Asked { get; } = [];

    public IServiceProvider Services => _servers[0].Services;

    /// <summary>The origin answers with the path, and with 404 if the path has the word "missing".</summary>
    public RequestDelegate Origin { get; set; } = context =>
    {
        context.Response.StatusCode = context.Request.Path.Value!.Contains("missing", StringComparison.Ordinal) ? 404 : 200;
        return context.Response.WriteAsync(context.Request.Path.Value);
    };

    /// <param name="settings">Of the block <c>edge</c>. ORIGIN stands for the URL of the origin.</param>
    public static async Task<TestEdge> StartAsync(string settings, X509Certificate2? originCertificate = null)
    {
        var edge = new TestEdge();
        var origin = Builder(listen => _ = originCertificate is null ? listen : listen.UseHttps(originCertificate)).Build();
        origin.Run(context =>
        {
            var headers = context.Request.Headers.Select(header => $"{header.Key}: {header.Value}");
            edge.Asked.Enqueue(string.Join('\n', headers.Prepend(context.Features.Get<IHttpRequestFeature>()!.RawTarget)));
            return edge.Origin(context);
        });
        await origin.StartAsync();
        var builder = Builder(listen => listen.UseHttpCacheHits());
        builder.Services.AddEdge(ConfigOf(settings, origin.Urls.Single()));
        var app = builder.Build();
        app.Use(next => context =>
        {
            context.Response.Headers.XFrameOptions = "DENY";
            return next(context);
        });
        app.UseEdge();
        app.MapGet("/own", () => "the application");
        await app.StartAsync();
        edge._servers.AddRange(app, origin);
        return edge;
    }

    public static Config ConfigOf(string settings, string origin = "http://127.0.0.1:1") => ConfigurationFactory.ParseString(
        $"edge {{\nhosts = [site.test]\norigin = \"ORIGIN\"\n{settings}\n}}".Replace("ORIGIN", origin, StringComparison.Ordinal));

    /// <returns>The status and the body.</returns>
    public async Task<string> GetAsync(string target, params string[] headers)
    {
        using var response = await SendAsync("GET", target, null, headers);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}".TrimEnd();
    }

    /// <returns>The status and the headers.</returns>
    public async Task<string> HeadersAsync(string method, string target, params string[] headers)
    {
        using var response = await SendAsync(method, target, null, headers);
        return $"{(int)response.StatusCode}\n{response.Headers}{response.Content.Headers}".ReplaceLineEndings("\n");
    }

    public async Task<HttpResponseMessage> SendAsync(string method, string target, HttpContent? content, params string[] headers)
    {
        var url = new Uri(
            _servers[0].Urls.Single() + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new HttpMethod(method), url) { Content = content };
        foreach (var header in headers.Select(line => line.Split(": ")))
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        request.Headers.Host ??= "site.test";
        return await _client.SendAsync(request);
    }

    public Task<int> PurgeAsync(string target) =>
        _servers[0].Services.GetRequiredService<HttpCachePurge>().PurgeAsync("http://site.test" + target);

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        foreach (var server in _servers)
        {
            await server.StopAsync();
            await server.DisposeAsync();
        }
    }

    private static WebApplicationBuilder Builder(Action<ListenOptions> listen)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0, listen));
        return builder;
    }
}
