using System.Text.Json;

namespace Actors.Cluster.Tests;

/// <summary>Processes of <c>config/seeds.conf</c>. The first three addresses are the seeds, and each start takes another address.</summary>
internal sealed class SeededCluster(string settings) : IDisposable
{
    private const int MostStarts = 10;

    private readonly Scratch _folder = new();
    private readonly int _port = Ports.FreeInARow(2 * MostStarts);
    private readonly List<RealNode> _nodes = [];

    /// <summary>All that a client node needs: the name, and the first address.</summary>
    public string ClientSettings => $"cluster = demo, seeds = [\"localhost:{_port}\"]";

    /// <summary>Runs a test, and prints the logs when it fails.</summary>
    public static async Task WithAsync(ITestOutputHelper output, string settings, Func<SeededCluster, Task> test)
    {
        using var cluster = new SeededCluster(settings);
        try
        {
            await test(cluster);
        }
        catch
        {
            cluster._nodes.ForEach(node => output.WriteLine($"---- {node}\n{string.Join('\n', node.Log.Split('\n').TakeLast(80))}"));
            throw;
        }
    }

    /// <summary>The groups of each node, as the root has them.</summary>
    public static async Task<Dictionary<string, string[]>> GroupsAsync(RealNode asked) =>
        JsonSerializer.Deserialize<JsonElement>((await asked.Http.SendAsync(HttpMethod.Get, "/v1/nodes")).Body).GetProperty("nodes")
            .EnumerateArray()
                .ToDictionary(node => $"{node.GetProperty("name")}", node => node.GetProperty("groups").Deserialize<string[]>()!);

    public string AddressOf(RealNode node) => $"127.0.0.1:{_port + (2 * _nodes.IndexOf(node))}";

    public string PathOf(string folder) => _folder.File(folder);

    /// <summary>Copies the data folder of a node that does not run.</summary>
    public void Copy(string folder, string to)
    {
        foreach (var file in Directory.GetFiles(PathOf(folder), "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(PathOf(to), Path.GetRelativePath(PathOf(folder), file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    /// <param name="folder">By default the node's name.</param>
    public RealNode Start(string name, string? folder = null, string own = "", NodeBuild? build = null)
    {
        var (port, file) = (_port + (2 * _nodes.Count), _folder.File($"{_nodes.Count}.conf"));
        File.WriteAllText(file, $"""
            include "{NodeProgram.ConfigOf("seeds.conf").Escaped()}"
            NODE = {name}, PORT = {port}, HTTP_PORT = {port + 1}
            actors.data-directory = "{_folder.File(folder ?? name).Escaped()}"
            actors.seeds = ["localhost:{_port}", "127.0.0.1:{_port + 2}", "127.0.0.1:{_port + 4}"]
            {settings}
            {own}
            """);
        _nodes.Add(new RealNode(folder ?? name, file, $"http://127.0.0.1:{port + 1}", _folder.Path, networkNamespace: null, build: build));
        _nodes[^1].Start();
        return _nodes[^1];
    }

    public async Task<RealNode[]> StartAsync(params string[] names)
    {
        var nodes = Array.ConvertAll(names, name => Start(name));
        await Task.WhenAll(nodes.Select(node => node.Http.ReadyAsync()));
        return nodes;
    }

    public void Dispose()
    {
        _nodes.ForEach(node => node.Dispose());
        _folder.Dispose();
    }
}
