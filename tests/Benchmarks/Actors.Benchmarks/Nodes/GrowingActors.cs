using System.Diagnostics;
using System.Text.Json;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Nodes;

/// <summary>Nodes with seeds and one group of three copies. A node joins by its start, and leaves by a decommission.</summary>
internal sealed class GrowingActors(Site site) : IGrowingSystem, ILoadClient
{
    private readonly string _folder = site.NewFolder("nodes");
    private readonly int[] _ports = Site.FreePorts(2 * NodesRun.Servers);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = LoadClients.Timeout };
    private readonly Dictionary<int, ServerProcess> _servers = [];
    private readonly byte[] _value = LoadClients.Value(NodesRun.ValueBytes);

    public string Version => NodeProgram.Version;

    public async Task<ILoadClient> StartAsync(CancellationToken cancellation)
    {
        await Task.WhenAll(Enumerable.Range(0, Site.Servers).Select(server => AddAsync(server, cancellation)));
        return this;
    }

    public Task<TimeSpan> AddAsync(int server, CancellationToken cancellation)
    {
        var file = Path.Combine(_folder, $"{server}.conf");
        File.WriteAllText(file, $$"""
            actors {
              cluster = demo, node = n{{server}}, data-directory = "{{Path.Combine(_folder, $"n{server}")}}"
              address = "127.0.0.1:{{_ports[server]}}", http.port = {{_ports[NodesRun.Servers + server]}}
              seeds = ["127.0.0.1:{{_ports[2]}}"], initial-nodes = [n0, n1, n2]
              groups.default { }
            }
            akka.loglevel = WARNING
            """);
        _servers[server] = new ServerProcess($"n{server}", NodeProgram.CommandLine("node", "--config", file));
        return RestartAsync(server, cancellation);
    }

    public async Task<TimeSpan> RestartAsync(int server, CancellationToken cancellation)
    {
        _servers[server].Kill();
        var start = Stopwatch.GetTimestamp();
        _servers[server].Start();
        await Wait.ForAsync<string>($"n{server} does not serve", [_servers[server]], ScanAsync, cancellation);
        return Stopwatch.GetElapsedTime(start);

        async Task<string?> ScanAsync() => await _http.GetStringAsync(UrlOf(server, "groups/default/keys?limit=1"), cancellation);
    }

    public async Task RemoveAsync(int server, CancellationToken cancellation)
    {
        using var begun = await _http.PostAsJsonAsync(UrlOf(2, "decommissions"), new { nodes = new[] { $"n{server}" } }, cancellation);
        begun.EnsureSuccessStatusCode();
        await Wait.ForAsync($"n{server} is not decommissioned", [_servers[2]], DoneAsync, cancellation);
        await Task.Run(_servers[server].Stop, cancellation);

        async Task<string?> DoneAsync()
        {
            var progress = await _http.GetFromJsonAsync<JsonElement>(UrlOf(2, $"decommissions/n{server}"), cancellation);
            return progress.GetProperty("done").GetBoolean() ? "" : null;
        }
    }

    public async Task WriteAsync(int key)
    {
        using var answer = await _http.PutAsync(UrlOf(2, $"groups/default/keys/{LoadClients.Key(key)}"), new ByteArrayContent(_value));
        answer.EnsureSuccessStatusCode();
    }

    public Task ReadAsync(int key) => _http.GetByteArrayAsync(UrlOf(2, $"groups/default/keys/{LoadClients.Key(key)}"));

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;     // the client ends with the nodes

    public void Dispose()
    {
        foreach (var server in _servers.Values)
            server.Dispose();
        _http.Dispose();
    }

    private string UrlOf(int server, string path) => $"http://127.0.0.1:{_ports[NodesRun.Servers + server]}/v1/{path}";
}
