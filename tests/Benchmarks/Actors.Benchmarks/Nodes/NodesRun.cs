using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Nodes;

/// <summary>A cluster of three servers that can take two more.</summary>
internal interface IGrowingSystem : IDisposable
{
    string Version { get; }

    /// <summary>Starts the servers 0 to 2, and returns a client that knows only the server 2, which stays.</summary>
    Task<ILoadClient> StartAsync(CancellationToken cancellation);

    /// <summary>Adds a server, and returns the time from its start until it answers a read.</summary>
    Task<TimeSpan> AddAsync(int server, CancellationToken cancellation);

    /// <summary>Kills a server, and returns the time from its next start until it answers a read.</summary>
    Task<TimeSpan> RestartAsync(int server, CancellationToken cancellation);

    /// <summary>Removes a server for good, and stops it.</summary>
    Task RemoveAsync(int server, CancellationToken cancellation);
}

/// <summary><c>nodes</c>: a cluster grows from three servers to five, and loses its first two, while a client writes.</summary>
internal static class NodesRun
{
    public const int Servers = 5;
    public const int ValueBytes = 100;

    public static async Task RunAsync(int outstanding, Report report, CancellationToken cancellation)
    {
        var site = Site.Loopback(report.DataFolder, Servers);
        List<string[]> rows = [];
        foreach (var create in (Func<IGrowingSystem>[])[() => new GrowingActors(site), () => new GrowingEtcd(site)])
        {
            using var system = create();
            report.Measured(system.Version);
            rows.Add(await MeasureAsync(system, outstanding, cancellation));
        }

        Report.Table(
            $"3 to 5 to 3 servers, {outstanding} outstanding",
            ["system", "writes", "failed", "longest (ms)", "new server serves (s)", "restarted server serves (s)"],
            rows);
        report.Close(rows);
    }

    private static async Task<string[]> MeasureAsync(IGrowingSystem system, int outstanding, CancellationToken cancellation)
    {
        await using var client = await system.StartAsync(cancellation);
        var added = TimeSpan.Zero;
        await Warmup.RunAsync(null, async step => (await WriteAsync(client, outstanding, Task.Delay(1000 * step, cancellation))).Writes);
        var (writes, failed, longest) = await WriteAsync(client, outstanding, ChangeAsync());
        var restart = system.RestartAsync(4, cancellation);
        await WriteAsync(client, outstanding, restart);
        return [system.Version, $"{writes:n0}", $"{failed}", $"{longest:f0}", $"{added.TotalSeconds:f1}",
            $"{(await restart).TotalSeconds:f1}"];

        async Task ChangeAsync()
        {
            added = (await system.AddAsync(3, cancellation) + await system.AddAsync(4, cancellation)) / 2;
            await system.RemoveAsync(0, cancellation);
            await system.RemoveAsync(1, cancellation);
            await Task.Delay(TimeSpan.FromSeconds(2), cancellation);
        }
    }

    private static async Task<(int Writes, int Failed, double LongestMs)> WriteAsync(ILoadClient client, int outstanding, Task during)
    {
        var writers = await Task.WhenAll(Enumerable.Range(0, outstanding).Select(async _ =>
        {
            var (writes, failed, longest) = (0, 0, 0.0);
            for (; !during.IsCompleted; writes++)
            {
                var (sent, write) = (Stopwatch.GetTimestamp(), client.WriteAsync(writes % LoadClients.Keys));
                await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                failed += write.IsCompletedSuccessfully ? 0 : 1;
                longest = Math.Max(longest, Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
            }

            return (writes, failed, longest);
        }));
        await during;
        return (writers.Sum(writer => writer.writes), writers.Sum(writer => writer.failed), writers.Max(writer => writer.longest));
    }
}
