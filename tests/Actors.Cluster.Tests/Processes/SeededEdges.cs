using System.Globalization;
using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>The processes of a delivery network. The nodes n1, n2 and so on are no edges. The edge eN serves at 127.0.0.N.</summary>
internal sealed class SeededEdges(Scratch folder) : IDisposable
{
    private const int Most = 8;

    private readonly int _first = Ports.FreeInARow(2 + (5 * Most));
    private readonly Dictionary<string, RealNode> _nodes = [];

    /// <summary>All edges have this port for viewers.</summary>
    public int ViewersPort => _first;

    public int FreePort => _first + 1;

    /// <summary>The nodes that are seeds, initial nodes and members of the control group.</summary>
    public IReadOnlyList<string> Control { get; init; } = ["n1"];

    /// <summary>More HOCON for each later start.</summary>
    public string Settings { get; set; } = "";

    /// <summary>All nodes, for later starts with a fixed list. Empty for seeds.</summary>
    public IReadOnlyList<string> Listed { get; set; } = [];

    public RealNode this[string name] => _nodes[name];

    /// <summary>Starts a node, or starts it again with the present settings.</summary>
    public RealNode Start(string name, NodeBuild? build = null)
    {
        var file = folder.File($"{name}.conf");
        var seeds = string.Join(", ", Control.Select(AddressOf));
        string[] open =
        [
            $"actors {{ address = {AddressOf(name)}, seeds = [{seeds}], initial-nodes = [{string.Join(", ", Control)}], zone = eu }}",
            name[0] == 'e' ? $"actors.edges {ListenersOf(name)}" : "",
        ];
        var listed = Listed.Select(node => $"actors {{ nodes.{node} = {AddressOf(node)}, regions.eu += {node} }}")
            .Concat(Listed.Where(node => node[0] == 'e').Select(edge => $"actors.edges.nodes.{edge} {ListenersOf(edge)}"));
        File.WriteAllLines(file,
        [
            $"actors {{ cluster = test, node = {name}, data-directory = {name}, http.port = {PortOf(name) + 1} }}",
            $"actors.edges {{ control = [{string.Join(", ", Control)}], disk = 64 MiB, peer-timeout = 10 s }}",
            .. Listed.Count > 0 ? listed : open,
            Settings,
        ]);
        if (!_nodes.TryGetValue(name, out var node))
            _nodes[name] = node = new RealNode(name, file, $"http://127.0.0.1:{PortOf(name) + 1}", folder.Path, null);
        node.Start(build ?? NodeBuild.Current);
        return node;
    }

    /// <summary>Waits until a node knows exactly these edges, each in one state.</summary>
    public Task AwaitAsync(string at, string state, params string[] edges) => RealCluster.UntilAsync($"{state} edges at {at}", async () =>
    {
        var answer = await this[at].Http.SendAsync(HttpMethod.Get, "/v1/edges");
        var known = answer.Status == 200 ? JsonNode.Parse(answer.Body)!["edges"]!.AsArray() : [];
        var states = known.Select(edge => $"{edge!["name"]} {edge["state"]}").Order();
        return states.SequenceEqual(edges.Select(edge => $"{edge} {state}")) ? "" : null;
    });

    public void Dispose()
    {
        foreach (var node in _nodes.Values)
            node.Dispose();
    }

    private static int NumberOf(string name) => int.Parse(name[1..], CultureInfo.InvariantCulture);

    private int PortOf(string name) => _first + 2 + (5 * (NumberOf(name) - 1)) + (name[0] == 'e' ? 2 : 0);

    private string AddressOf(string name) => $"\"127.0.0.1:{PortOf(name)}\"";

    private string ListenersOf(string edge) =>
        $$"""{ viewers = "127.0.0.{{NumberOf(edge)}}:{{ViewersPort}}", peers = "127.0.0.1:{{PortOf(edge) + 2}}" }""";
}
