using System.Globalization;
using Actors.Benchmarks.Load;

namespace Actors.Benchmarks.Systems;

/// <summary>A Redis cluster with three masters on loopback. Each server syncs its append-only file before it answers.</summary>
internal sealed class RedisCluster : ILoadable
{
    public const string Name = "redis cluster";

    private const int Masters = 3;
    private static readonly Tool Cli = new("redis-cli", "redis-tools");

    private readonly string _folder;
    private readonly int _replicas;

    /// <param name="site">Has the data folders.</param>
    /// <param name="replicas">The number of replicas of each master. A master does not wait for them.</param>
    /// <param name="nodeTimeoutMs">A server that is silent for so long counts as down. The default is that of Redis.</param>
    public RedisCluster(Site site, int replicas, int nodeTimeoutMs = 15_000)
    {
        (Version, _folder, _replicas) = ($"Redis {Tool.Redis.Version()}", site.NewFolder("redis-cluster"), replicas);
        var count = Masters * (1 + replicas);
        Ports = [.. Site.FreePorts(8 * count).Where(port => port < 55_000).Take(count)];      // the cluster's bus has the port above by 10,000
        Servers = [.. Ports.Select((port, i) => new ServerProcess($"redis-{i + 1}",
        [
            Tool.Redis.Path, "--bind", "127.0.0.1", "--port", Text(port), "--dir", Directory.CreateDirectory(Path.Combine(_folder, $"r{i + 1}")).FullName,
            "--cluster-enabled", "yes", "--cluster-node-timeout", Text(nodeTimeoutMs), "--appendonly", "yes", "--appendfsync", "always", "--save", "", "--repl-diskless-sync-delay", "0",
        ]))];
    }

    public string Version { get; }

    public IReadOnlyList<ServerProcess> Servers { get; }

    /// <summary>The port of each server.</summary>
    public IReadOnlyList<int> Ports { get; }

    /// <summary>All servers, as StackExchange.Redis reads them.</summary>
    public string Endpoints => string.Join(',', Ports.Select(port => $"127.0.0.1:{port}"));

    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach (var server in Servers)
            server.Start();
        await UntilAllAsync("the servers do not answer", server => Ask(server, "ping").Contains("PONG", StringComparison.Ordinal), cancellation);
        Cli.Run(["--cluster", "create", .. Endpoints.Split(','), "--cluster-replicas", Text(_replicas), "--cluster-yes"]);
        await WholeAsync(cancellation);
    }

    /// <summary>Waits until each server sees all slots served, and each replica follows its master.</summary>
    public Task WholeAsync(CancellationToken cancellation) => UntilAllAsync(
        "the cluster is not whole",
        server => Ask(server, "cluster", "info").Contains("cluster_state:ok", StringComparison.Ordinal) && Role(server) is var role && (role[0] == "master" || role[3] == "connected"),
        cancellation);

    /// <summary>The master of a replica; null for a master.</summary>
    public int? MasterOf(int server) => Role(server) is ["slave", _, var port, ..] ? Ports.Select(Text).ToList().IndexOf(port) : null;

    /// <summary>Sends a command to one server. The answer is empty when the server cannot be reached.</summary>
    public string Ask(int server, params string[] command)
    {
        try
        {
            return Cli.Run(["-p", Text(Ports[server]), .. command]);
        }
        catch (BenchmarkException)
        {
            return "";
        }
    }

    /// <summary>Runs a command of <c>redis-cli --cluster</c> on the whole cluster.</summary>
    public string Manage(string command, params string[] options) => Cli.Run(["--cluster", command, $"127.0.0.1:{Ports[0]}", .. options]);

    public Task<IReadOnlyList<LoadTarget>> TargetsAsync(Operation operation, CancellationToken cancellation) => Task.FromResult<IReadOnlyList<LoadTarget>>(
        [new LoadTarget(Name, RedisLoadClient.Kind, [Endpoints], Synced: 1, operation == Operation.Write
            ? "a write is synced by its master alone"
            : "GET at the master; not linearizable once a replica has taken over")]);

    public void Dispose()
    {
        foreach (var server in Servers)
            server.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private string[] Role(int server) => Ask(server, "role").Split('\n', StringSplitOptions.TrimEntries);

    private async Task UntilAllAsync(string otherwise, Func<int, bool> holds, CancellationToken cancellation)
        => await Wait.ForAsync($"redis: {otherwise}", Servers, () => Task.FromResult(Enumerable.Range(0, Servers.Count).All(holds) ? this : null), cancellation);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
