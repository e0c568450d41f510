using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Failover;

/// <summary><c>shards</c>: measures how long writes to a keyspace wait after a node that leads a third of the shards was killed, and the same for a Redis cluster.</summary>
internal static class ShardFailoverRun
{
    private const int Shards = 24;
    private const int Keys = 500;       // so many that each shard has some
    private const int ValueBytes = 100;
    private const int ElectionTimeoutMs = 300;      // our default, which Redis gets in place of its own 15 s
    private static readonly TimeSpan Balance = TimeSpan.FromSeconds(6);

    public sealed record Options(int Times);

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        var measured = new Dictionary<string, List<double>>
        {
            [$"keyspace with {Shards} shards"] = await MeasureKeyspaceAsync(options, report, cancellation),
            [RedisCluster.Name] = await MeasureRedisAsync(options, report, cancellation),
        };
        Report.Table(
            "From kill -9 of a server until writes to all shards are acknowledged (ms)",
            ["system", "times", "p50", "p95", "max"],
            [.. measured.Select(row => (string[])[row.Key, $"{row.Value.Count}", $"{Statistics.Percentile(row.Value, 50):f0}", $"{Statistics.Percentile(row.Value, 95):f0}", $"{row.Value.Max():f0}"])]);
        report.Close(measured);
    }

    private static async Task<List<double>> MeasureKeyspaceAsync(Options options, Report report, CancellationToken cancellation)
    {
        using var cluster = new ActorsCluster(Site.Loopback(report.DataFolder), shards: Shards);
        report.Measured(cluster.Version);
        await cluster.StartAsync(cancellation);
        await using var client = new ActorsLoadClient(cluster.TargetAt(Enumerable.Range(0, cluster.Servers.Count), Operation.Write).Endpoints, ValueBytes, isKeyspace: true);
        var milliseconds = new List<double>();
        for (var time = 0; time < options.Times; time++)
        {
            await Task.Delay(Balance, cancellation);        // the last victim leads its share again
            await WriteAllAsync(client);
            var victim = cluster.Servers[time % cluster.Servers.Count];
            victim.Kill();
            var clock = Stopwatch.StartNew();
            await WriteAllAsync(client);
            milliseconds.Add(clock.Elapsed.TotalMilliseconds);
            Report.Progress($"{time + 1}/{options.Times} {victim.Name}: {milliseconds[^1]:f0} ms");
            victim.Start();
            await cluster.WholeAsync(cancellation);
        }

        return milliseconds;
    }

    // The writes go straight to the replica of the killed master. So the time does not depend on how soon a client reads the slots again.
    private static async Task<List<double>> MeasureRedisAsync(Options options, Report report, CancellationToken cancellation)
    {
        using var cluster = new RedisCluster(Site.Loopback(report.DataFolder), replicas: 1, ElectionTimeoutMs);
        report.Measured(cluster.Version);
        await cluster.StartAsync(cancellation);
        var milliseconds = new List<double>();
        for (var time = 0; time < options.Times; time++)
        {
            await Task.Delay(Balance, cancellation);
            await cluster.WholeAsync(cancellation);
            var replicas = Enumerable.Range(0, cluster.Servers.Count).Where(server => cluster.MasterOf(server) is not null).ToList();
            var heir = replicas[time % replicas.Count];
            var master = cluster.MasterOf(heir)!.Value;
            var key = Enumerable.Range(0, Keys).Select(LoadClients.Key).First(key => cluster.Ask(master, "set", key, "1").StartsWith("OK", StringComparison.Ordinal));
            cluster.Servers[master].Kill();
            var clock = Stopwatch.StartNew();
            await SetAsync(cluster.Ports[heir], key, cancellation).WaitAsync(TimeSpan.FromMinutes(1), cancellation);
            milliseconds.Add(clock.Elapsed.TotalMilliseconds);
            Report.Progress($"{time + 1}/{options.Times} {cluster.Servers[master].Name}: {milliseconds[^1]:f0} ms");
            cluster.Servers[master].Start();
        }

        return milliseconds;
    }

    /// <summary>Repeats a write until this Redis server accepts it.</summary>
    private static async Task SetAsync(int port, string key, CancellationToken cancellation)
    {
        using var connection = new TcpClient { NoDelay = true };
        await connection.ConnectAsync(IPAddress.Loopback, port, cancellation);
        using var answers = new StreamReader(connection.GetStream());
        for (; ; await Task.Delay(5, cancellation))
        {
            await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"SET {key} 1\r\n"), cancellation);
            if (await answers.ReadLineAsync(cancellation) == "+OK")
                return;
        }
    }

    private static Task WriteAllAsync(ActorsLoadClient client) => Task.WhenAll(Enumerable.Range(0, Keys).Select(key => client.PutAsync(Encoding.UTF8.GetBytes(LoadClients.Key(key)))));
}
