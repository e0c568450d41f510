using System.Text.Json.Nodes;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Caches;

/// <summary>Our delivery network: the control node n1, and edges in two regions. Its distribution has the host 127.0.0.1, some behaviors, and a shield in the first region.</summary>
internal sealed class EdgeNetwork : IDisposable
{
    private readonly ServerProcess[] _nodes;
    private readonly int[][] _ports;

    /// <param name="settings">More HOCON.</param>
    public EdgeNetwork(string folder, int edges, int originPort, string settings)
    {
        _ports = [.. Site.FreePorts(4 * (edges + 1)).Chunk(4)];
        string[] names = ["n1", .. Enumerable.Range(1, edges).Select(n => $"e{n}")];
        string[] common =
        [
            "actors.regions { eu = [], us = [] }, actors.edges.distributions.site.shield = eu",
            .. names.Select((name, i) => $"actors.nodes.{name} = \"127.0.0.1:{_ports[i][0]}\", actors.regions.{(i <= edges / 2 ? "eu" : "us")} += {name}"),
            .. names.Select((name, i) => Listeners(name, _ports[i][2], _ports[i][3])).Skip(1),
            settings,
        ];
        _nodes = [.. names.Select((name, i) => new ServerProcess(name, Node(folder, name, _ports[i][1], originPort, common)))];
    }

    /// <summary>The HTTP API of the control node.</summary>
    public string Api => $"http://127.0.0.1:{_ports[0][1]}";

    public IReadOnlyList<(string Url, Action Kill)> Edges => [.. _nodes.Zip(_ports, (node, ports) => ($"http://127.0.0.1:{ports[2]}", (Action)node.Kill)).Skip(1)];

    public static string Listeners(string name, int viewers, int peers) => $$"""actors.edges.nodes.{{name}} { viewers = "127.0.0.1:{{viewers}}", peers = "127.0.0.1:{{peers}}" }""";

    /// <summary>Writes the configuration of a node, and returns its command line.</summary>
    public static string[] Node(string folder, string name, int httpPort, int originPort, params string[] settings)
    {
        var file = Path.Combine(folder, $"{name}.conf");
        File.WriteAllLines(file, [$$"""
            actors { cluster = bench, node = {{name}}, data-directory = "{{Path.Combine(folder, name)}}", http.port = {{httpPort}} }
            actors.edges { control = [n1], disk = 0 }
            actors.edges.distributions.site {
              hosts = "127.0.0.1", origin = "http://127.0.0.1:{{originPort}}", default-time = 1 d, when-cut-off = ask
              behaviors = [{ path = "/api/*", cache = off }, { path = "/private/*", signed-by = readers }, { path = "*.jpg", min-time = 1 h }]
            }
            """, .. settings]);
        return NodeProgram.CommandLine("node", "--config", file);
    }

    public async Task StartAsync(HttpClient http, CancellationToken cancellation)
    {
        Array.ForEach(_nodes, node => node.Start());
        await Wait.ForAsync("the edges do not serve", _nodes, async () => (await StatusAsync(http, cancellation)).All(edge =>
            (string)edge!["state"]! == "serving" && (long)edge["revision"]! > 0 && edge["roundTrips"]!.AsObject().Count == _nodes.Length - 2) ? this : null, cancellation);
    }

    public async Task<JsonArray> StatusAsync(HttpClient http, CancellationToken cancellation) => (await http.GetFromJsonAsync<JsonNode>($"{Api}/v1/edges", cancellation))!["edges"]!.AsArray();

    /// <summary>Returns when all edges have confirmed.</summary>
    public async Task InvalidateAsync(HttpClient http, IEnumerable<string> targets, CancellationToken cancellation)
    {
        using var body = new StringContent(string.Join('\n', targets));
        using var answer = await http.PostAsync($"{Api}/v1/distributions/127.0.0.1/invalidations?wait=edges", body, cancellation);
        var result = await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>(cancellation);
        if (result!["edges"]!["missing"]!.AsArray().Count > 0)
            throw new BenchmarkException("an edge has not confirmed an invalidation");
    }

    public void Dispose() => Array.ForEach(_nodes, node => node.Dispose());
}
