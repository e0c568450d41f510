using Actors.Hosting.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Tests;

public sealed class EmbeddedNetworkTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Gate]
    public async Task An_application_runs_a_node_of_a_network_in_front_of_its_own_endpoints()
    {
        var (file, own, viewers, calls) = (Path.Combine(_folder, "node.conf"), Ports.Free(), Ports.Free(), 0);
        await File.WriteAllTextAsync(file, $$"""
            actors { cluster = shop, node = e1, data-directory = "{{_folder.Escaped()}}/e1", nodes.e1 = "127.0.0.1:{{Ports.Free()}}" }
            actors.edges {
              control = [e1]
              nodes.e1 { viewers = "127.0.0.1:{{viewers}}", peers = "127.0.0.1:{{Ports.Free()}}" }
              distributions.shop { preset = static, hosts = [site.test], origin = "http://127.0.0.1:{{own}}" }
            }
            """);
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = "Development" });
        builder.Logging.ClearProviders();
        builder.Services.AddEdge(ConfigFile.Load(file));
        await using var app = builder.Build();
        app.Urls.Add($"http://127.0.0.1:{own}");
        app.MapGet("/index.html", () => $"call {Interlocked.Increment(ref calls)}");
        await app.StartAsync();

        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { DefaultRequestHeaders = { Host = "site.test" } };
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var url = new Uri($"http://127.0.0.1:{viewers}/");
        // The edge answers 503 or 421 until it has its settings and the distribution.
        await new Poller(limit, intervalMs: 100).UntilAsync(
            async () => (int)(await client.GetAsync(url, limit.Token)).StatusCode is not (503 or 421));
        Assert.Equal("call 1", await client.GetStringAsync(url));

        using var trace = new RecordedTrace();
        using var forNoSite = new HttpRequestMessage(HttpMethod.Get, $"{url}ann?token=ann")
        {
            Headers = { { "Host", "other.test" }, { "traceparent", trace.Parent }, { "User-Agent", "ann" } },
        };
        await client.SendAsync(forNoSite);
        Assert.DoesNotMatch(@"ann|127\.0\.0\.1", Assert.Single(await trace.SpansAsync("Microsoft.AspNetCore", 1)));

        await app.StopAsync();
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(url));
    }
}
