using System.Diagnostics;

namespace Actors.Benchmarks.Caches;

/// <summary><c>network</c>: our delivery network beside six caches that know nothing of each other, and beside six Varnish edges with a seventh as their shield.</summary>
internal sealed class NetworkRun(Report report, OriginServer origin, HttpClient http, CancellationToken cancellation)
{
    private const int Edges = 6;
    private const long Memory = 16 << 20;
    private const int Objects = 10_000;
    private const int Requests = 20_000;

    private int _folders;

    /// <param name="Waits">The longest time between two answers in the second after each kill, in ms.</param>
    private sealed record Row(string System, long OriginRequests, List<double> Waits);

    public static async Task RunAsync(int invalidations, Report report, CancellationToken cancellation)
    {
        using var origin = new OriginServer(Directory.CreateDirectory(Path.Combine(report.DataFolder, "origin")).FullName);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Host = "127.0.0.1";      // the same at each edge, so that a shield sees one site
        await origin.RequestsAsync(cancellation);
        var run = new NetworkRun(report, origin, http, cancellation);
        Row[] rows = [await run.CachesAsync(CacheServer.Ours, hasShield: false), await run.CachesAsync("varnish", hasShield: true), await run.OursAsync()];
        Report.Table(
            $"{Requests:n0} requests of a Zipf mix over {Edges} edges; then the viewer's edge is killed {Edges - 1} times, and no request fails twice",
            ["system", "requests to the origin", "of the first row", "longest wait after a kill, p50 ms", "max ms"],
            rows.Select(row => new[] { row.System, $"{row.OriginRequests:n0}", $"{(double)row.OriginRequests / rows[0].OriginRequests:f2}", $"{Statistics.Median(row.Waits):f0}", $"{row.Waits.Max():f0}" }));
        var times = await run.InvalidateAsync(invalidations);
        Report.Table(
            "From the request for an invalidation until the last of 12 edges has it on disk, with regions 40 ms apart (ms)",
            ["p50", "p99"], [[$"{Statistics.Median(times):f0}", $"{Statistics.Percentile(times, 99):f0}"]]);
        report.Close(new { rows, times });
    }

    private string Folder() => Directory.CreateDirectory(Path.Combine(report.DataFolder, $"{++_folders}")).FullName;

    private async Task<Row> OursAsync()
    {
        using var network = new EdgeNetwork(Folder(), Edges, origin.Port, $"actors.edges.memory = {Memory}");
        await network.StartAsync(http, cancellation);
        return await MeasureAsync("actors, a network with a shield", network.Edges);
    }

    private async Task<Row> CachesAsync(string name, bool hasShield)
    {
        var servers = new List<CacheServer>();
        try
        {
            while (servers.Count < Edges + (hasShield ? 1 : 0))
            {
                servers.Add(CacheServer.Create(name, Folder(), hasShield && servers is [var shield, ..] ? new Uri(shield.Url).Port : origin.Port, Memory));
                await servers[^1].StartAsync(cancellation);
            }

            report.Measured(servers[0].Version);
            return await MeasureAsync($"{name}, {(hasShield ? "with a shield" : "independent caches")}", [.. servers.TakeLast(Edges).Select(server => (server.Url, (Action)server.Kill))]);
        }
        finally
        {
            servers.ForEach(server => server.Dispose());
        }
    }

    private async Task<Row> MeasureAsync(string system, IReadOnlyList<(string Url, Action Kill)> edges)
    {
        Report.Progress(system);
        var random = new Random(1);
        await MixAsync();       // fills the caches
        var before = await origin.RequestsAsync(cancellation);
        await MixAsync();
        var row = new Row(system, await origin.RequestsAsync(cancellation) - before - 1, []);
        foreach (var (edge, next) in edges.Zip(edges.Skip(1)))
            row.Waits.Add(await KillAsync(edge, next.Url, random));
        return row;

        Task MixAsync() => Parallel.ForEachAsync(
            Enumerable.Range(0, Requests).Select(i => edges[i % Edges].Url + ZipfPath(random)), new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellation },
            async (url, token) => await http.GetByteArrayAsync(url, token));
    }

    /// <summary>The viewer repeats a broken request once, at the next edge. A second failure ends the benchmark.</summary>
    private async Task<double> KillAsync((string Url, Action Kill) edge, string next, Random random)
    {
        var (url, longest, clock) = (edge.Url, 0.0, Stopwatch.StartNew());
        var kill = Task.Run(edge.Kill, cancellation);
        while (clock.Elapsed < TimeSpan.FromSeconds(1) || !kill.IsCompleted)
        {
            var (path, began) = (ZipfPath(random), clock.Elapsed);
            try
            {
                await http.GetByteArrayAsync(url + path, cancellation);
            }
            catch (HttpRequestException)
            {
                await http.GetByteArrayAsync((url = next) + path, cancellation);
            }

            longest = Math.Max(longest, (clock.Elapsed - began).TotalMilliseconds);
        }

        return longest;
    }

    /// <summary>All edges read this machine's clock, so their times of confirmation can be compared with it. The first invalidations warm the nodes up.</summary>
    private async Task<List<double>> InvalidateAsync(int count)
    {
        using var network = new EdgeNetwork(Folder(), 12, origin.Port, "actors.region-delay = 40 ms");
        await network.StartAsync(http, cancellation);
        var times = new List<double>();
        while (times.Count < 2 * count)
        {
            var began = DateTimeOffset.UtcNow;
            await network.InvalidateAsync(http, ["/news/*"], cancellation);
            times.Add(((await network.StatusAsync(http, cancellation)).Max(edge => (DateTimeOffset)edge!["confirmedAt"]!) - began).TotalMilliseconds);
        }

        return times[count..];
    }

    private static string ZipfPath(Random random) => $"/16000/{Zipf.Next(random, Objects)}";
}
