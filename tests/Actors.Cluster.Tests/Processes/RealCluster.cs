using System.Globalization;

namespace Actors.Cluster.Tests;

/// <summary>Processes of the built node program on ports of their own, with an example configuration and data in a temporary folder. By default a primary and two backups.</summary>
/// <remarks>Each node is started with <c>actors node --config</c>. No process and no folder remains after a test, even if it fails.</remarks>
internal sealed class RealCluster : IDisposable
{
    /// <summary>As in config/primary-backup.conf, which the nodes include.</summary>
    public static readonly TimeSpan ElectionTimeout = TimeSpan.FromMilliseconds(300);

    /// <summary>As in config/primary-backup.conf, which the nodes include.</summary>
    public static readonly TimeSpan KickAfter = TimeSpan.FromSeconds(1);

    private const int Replicas = 3;
    private const int LogLines = 60;
    private const int RemotingPort = 4051;
    private const int HttpPort = 8081;
    private static readonly Poller Poll = new(TimeSpan.FromSeconds(90), intervalMs: 50);

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-cluster-").FullName;

    private readonly int _port;

    private RealCluster(Network? network, string settings, string? certs, int links, int spares, NodeBuild build, string? example = null)
    {
        var count = (links > 0 ? links : Replicas) + spares;
        Outside = spares;
        var port = network is null ? Ports.FreeInARow(2 * count) : 0;
        _port = port;
        var addresses = Enumerable.Range(1, count)
            .Select(n => network is null
                ? (Remoting: $"127.0.0.1:{Text(port + n - 1)}", Host: "127.0.0.1", Http: port + count + n - 1)
                : (Remoting: $"{Network.Address(n)}:{Text(RemotingPort)}", Host: Network.Address(n), Http: HttpPort))
            .ToArray();
        var nodes = string.Join('\n', addresses.Select((address, i) => $"actors.nodes.n{i + 1} = \"{address.Remoting}\""));
        Nodes = [.. addresses.Select((address, i) =>
        {
            var name = $"n{i + 1}";
            var config = Path.Combine(_folder, name + ".conf");
            File.WriteAllText(config, $"""
                include "{(example ?? build.ConfigOf(links > 0 ? "chain.conf" : "primary-backup.conf")).Escaped()}"
                {nodes}
                actors.node = {name}
                actors.data-directory = "{Path.Combine(_folder, name).Escaped()}"
                actors.http.host = "{address.Host}"
                actors.http.port = {Text(address.Http)}
                {(network is null ? "" : "actors.insecure = on")}
                {(certs is null ? "" : $"actors.tls.folder = \"{certs.Escaped()}\"")}
                {(spares == 0 ? "" : $"actors.groups.default.members = [{string.Join(", ", Enumerable.Range(1, count - spares).Select(n => $"n{n}"))}]")}
                {settings}
                """);
            return new RealNode(name, config, $"{(certs is null ? "http" : "https")}://{address.Host}:{Text(address.Http)}", _folder, network?.Namespace(i + 1), certs, build);
        })];
    }

    public IReadOnlyList<RealNode> Nodes { get; }

    /// <summary>How many nodes do not belong to the group. At first these are the last ones.</summary>
    public int Outside { get; set; }

    /// <summary>The port of a node's Akka.Remote, by its place in <see cref="Nodes"/>; without a network of their own.</summary>
    public int RemotingPortOf(int node) => _port + node;

    public RealNode this[string name] => Nodes.Single(node => node.Name == name);

    /// <summary>Another node with the name of <paramref name="node"/>, but with its own data and ports. The other nodes still know the old address.</summary>
    public RealNode SecondOf(RealNode node)
    {
        var (config, port) = (Path.Combine(_folder, $"second-{node}.conf"), Ports.FreeInARow(2));
        File.WriteAllText(config, $"""
            include "{node.ConfigFile.Escaped()}"
            actors.nodes.{node} = "127.0.0.1:{Text(port)}"
            actors.data-directory = "{Path.Combine(_folder, $"second-{node}").Escaped()}"
            actors.http.port = {Text(port + 1)}
            """);
        return new RealNode($"second-{node}", config, $"http://127.0.0.1:{Text(port + 1)}", _folder, networkNamespace: null);
    }

    /// <summary>A second process of the same node, on the same ports, with its own data.</summary>
    public RealNode CopyOf(RealNode node)
    {
        var config = Path.Combine(_folder, $"copy-{node}.conf");
        File.WriteAllText(config, $"""
            include "{node.ConfigFile.Escaped()}"
            actors.data-directory = "{Path.Combine(_folder, $"copy-{node}").Escaped()}"
            """);
        return new RealNode($"copy-{node}", config, node.Http.Url, _folder, networkNamespace: null);
    }

    /// <summary>A cluster that the test starts itself.</summary>
    /// <param name="example">What the nodes have in common; null for the example of primary-backup.</param>
    public static RealCluster Stopped(string? example = null, int nodes = Replicas) => new(network: null, settings: "", certs: null, links: 0, spares: nodes - Replicas, NodeBuild.Current, example);

    /// <summary>A running cluster. Every node is a member of the view.</summary>
    /// <param name="output">Gets the nodes' logs if the cluster does not start.</param>
    /// <param name="network">The network of the nodes. Null for the machine's own network.</param>
    /// <param name="settings">Settings in addition to the example's.</param>
    /// <param name="certs">The folder with its certificates; null for none.</param>
    /// <param name="links">The length of the chain, at most 5 with the spares. 0 for the example of primary-backup.</param>
    /// <param name="spares">How many nodes do not found the group.</param>
    /// <param name="build">The nodes' program and the example that they include; null for the program under test.</param>
    public static async Task<RealCluster> StartAsync(ITestOutputHelper? output = null, Network? network = null, string settings = "", string? certs = null, int links = 0, int spares = 0, NodeBuild? build = null)
    {
        var cluster = new RealCluster(network, settings, certs, links, spares, build ?? NodeBuild.Current);
        try
        {
            cluster.StartAll();
            await cluster.WholeAsync();
            return cluster;
        }
        catch
        {
            cluster.PrintLogs(output);
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Runs <paramref name="test"/> on a cluster of its own; prints the nodes' logs when it fails.</summary>
    public static async Task WithAsync(ITestOutputHelper output, Func<RealCluster, Task> test, Network? network = null, string settings = "", string? certs = null, int links = 0, int spares = 0, NodeBuild? build = null)
    {
        using var cluster = await StartAsync(output, network, settings, certs, links, spares, build);
        await cluster.PrintingLogsAsync(output, () => test(cluster));
    }

    /// <summary>Runs <paramref name="test"/>; prints the nodes' logs when it fails.</summary>
    public async Task PrintingLogsAsync(ITestOutputHelper output, Func<Task> test)
    {
        try
        {
            await test();
        }
        catch
        {
            PrintLogs(output);
            throw;
        }
    }

    public void StartAll()
    {
        foreach (var node in Nodes)
            node.Start();
    }

    /// <summary>Waits until every node is reached and is in the view, if it belongs to the group, and returns the primary.</summary>
    public async Task<RealNode> WholeAsync() => await UntilAsync("all are members, one of them primary or head", async () =>
    {
        foreach (var node in Nodes)
        {
            if (await node.Http.StatusAsync() is not { } status || !IsWhole(status))
                return null;
        }

        return await PrimaryOrNoneAsync(Nodes);
    });

    /// <summary>Waits until every node has become a member of the Akka cluster, by their logs. Needs <c>akka.loglevel = DEBUG</c>.</summary>
    /// <param name="after">Where in each log to begin; null for the beginning.</param>
    public Task JoinedAsync(IReadOnlyDictionary<RealNode, int>? after = null) => UntilAsync("all are in the Akka cluster", () =>
    {
        var logs = string.Concat(Nodes.Select(node => node.Log[(after?[node] ?? 0)..]));
        return Enumerable.Range(_port, Nodes.Count).All(port => logs.Contains($":{Text(port)}] to [Up]", StringComparison.Ordinal));
    });

    /// <summary>Changes the group as soon as it accepts the change. After a start, the directory must elect its primary and the levels must rise.</summary>
    public Task ChangeAsync(string query) => UntilAsync($"a change to {query}", async () =>
        await Nodes[0].Http.SendAsync(HttpMethod.Post, $"/v1/groups/default/change?{query}") is { Status: 200 } answer ? answer : null);

    /// <summary>Waits until one of <paramref name="among"/> is the primary in the status of the first of them.</summary>
    public static Task<RealNode> PrimaryAsync(IReadOnlyList<RealNode> among) => UntilAsync("a primary", () => PrimaryOrNoneAsync(among));

    /// <summary>Asks until there is an answer.</summary>
    public static async Task<T> UntilAsync<T>(string what, Func<Task<T?>> ask)
        where T : class =>
        (await Poll.UntilAsync(ask, answer => answer is not null, what))!;

    /// <summary>Waits until a condition holds.</summary>
    public static Task UntilAsync(string what, Func<bool> isTrue) => Poll.UntilAsync(isTrue, what);

    public void Dispose()
    {
        foreach (var node in Nodes)
            node.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<RealNode?> PrimaryOrNoneAsync(IReadOnlyList<RealNode> among)
    {
        var status = await among[0].Http.StatusAsync();
        var name = status?.Default.Primary;
        return among.FirstOrDefault(node => node.Name == name);
    }

    private bool IsWhole(ClusterStatus status) =>
        status.Nodes.All(node => node.Reachable) && status.Default.IsWhole(status.Nodes.Count - Outside);

    private void PrintLogs(ITestOutputHelper? output)
    {
        foreach (var node in Nodes)
        {
            var lines = node.Log.Split('\n');
            var text = $"---- {node} ({(node.IsRunning ? "running" : "not running")}), the last of {lines.Length} lines ----\n{string.Join('\n', lines.TakeLast(LogLines))}";
            if (output is not null)
                output.WriteLine(text);
            else
                Console.Error.WriteLine(text);
        }
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
