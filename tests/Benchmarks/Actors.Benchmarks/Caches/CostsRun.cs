using System.Diagnostics;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Caches;

/// <summary>The rows of <see cref="CostsRun"/>.</summary>
internal enum Cost
{
    Hits,
    Misses,
    Network,
    Invalidation,
    Memory,
    Zstd,
}

/// <summary><c>edge-costs</c>: what a hit, a miss, an invalidation and a small object cost at a warm edge.</summary>
internal sealed class CostsRun(CostsRun.Options options, Report report, OriginServer origin, CancellationToken cancellation)
{
    private const long Memory = 256 << 20;
    private const long RoomForAll = 16 * Memory;
    private const int HotObjects = 1000;
    private const int Paths = 100;
    private const int Invalidations = 20;
    private const string Small = "/100/";

    private readonly Wrk _wrk = new(report.DataFolder);
    private int _folders;

    /// <param name="NginxFiles">The folder below which nginx keeps its copies.</param>
    public sealed record Options(IReadOnlyList<Cost> Rows, int Rounds, int Seconds, int? Warmup, int Objects, string NginxFiles);

    private sealed record Row(string What, string Result, string Detail);

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        using var origin = new OriginServer(Directory.CreateDirectory(Path.Combine(report.DataFolder, "origin")).FullName);
        await origin.RequestsAsync(cancellation);
        var run = new CostsRun(options, report, origin, cancellation);
        var rows = new List<Row>();
        foreach (var cost in options.Rows)
        {
            rows.Add(await (cost switch
            {
                Cost.Hits => run.CompareAsync("hits of 1 kB with access logs, ÷ nginx", CacheServer.Ours, "nginx", isHit: true),
                Cost.Misses => run.CompareAsync("misses of 1 kB, ÷ nginx", CacheServer.Ours, "nginx", isHit: false),
                Cost.Network => run.CompareAsync("misses in the network, ÷ edge serve", "distribution", CacheServer.Ours, isHit: false),
                Cost.Invalidation => run.InvalidateAsync(),
                Cost.Zstd => run.CompressAsync(),
                _ => run.WeighAsync(),
            }));
            Report.Progress($"{rows[^1].What}: {rows[^1].Result} ({rows[^1].Detail})");
        }

        Report.Table("A warm edge, medians", ["what", "result", "detail"], rows.Select(row => new[] { row.What, row.Result, row.Detail }));
        report.Measured($"wrk {Tool.Wrk.Version("-v")}");
        report.Close(rows);
    }

    private string Folder() => Directory.CreateDirectory(Path.Combine(report.DataFolder, $"{++_folders}")).FullName;

    private async Task<Row> CompareAsync(string what, string name, string otherName, bool isHit)
    {
        var copies = Directory.CreateDirectory(Path.Combine(options.NginxFiles, $"actors-bench-{Guid.NewGuid():n}"));
        try
        {
            using var first = CacheServer.Create(name, Folder(), origin.Port, Memory, hasLog: isHit);
            using var second = CacheServer.Create(otherName, Folder(), origin.Port, Memory, hasLog: isHit, copies.FullName);
            var results = await AlternateAsync([first, second], isHit);
            return new Row(what, $"{Rate(results[first]) / Rate(results[second]):f2}", string.Join("; ", results.Select(Describe)));
        }
        finally
        {
            copies.Delete(recursive: true);
        }

        static double Rate(List<WrkResult> runs) => Statistics.Median(runs.Select(run => run.PerSecond));

        static string Describe(KeyValuePair<CacheServer, List<WrkResult>> each) =>
            $"{each.Key.Name} {Rate(each.Value):n0}/s, p99 {Statistics.Median(each.Value.Select(run => run.P99Ms)):f2} ms";
    }

    private async Task<Row> CompressAsync()
    {
        using var edge = CacheServer.Create(CacheServer.Ours, Folder(), origin.Port, Memory, compresses: true);
        using var nginx = CacheServer.Create("nginx", Folder(), origin.Port, Memory, compresses: true);
        var results = await new CompressionRun(options, _wrk, edge, nginx).CompareAsync(cancellation);
        return new Row("zstd ÷ the gzip of nginx", "", string.Join("; ", results));
    }

    /// <summary>The servers take turns, so that a change in the machine's speed meets all. Round 0 warms them up.</summary>
    private async Task<Dictionary<CacheServer, List<WrkResult>>> AlternateAsync(CacheServer[] servers, bool isHit)
    {
        var results = servers.ToDictionary(server => server, _ => new List<WrkResult>());
        foreach (var server in servers)
        {
            report.Measured(server.Version);
            await server.StartAsync(cancellation);
        }

        for (var round = 0; round <= options.Rounds; round++)
        {
            foreach (var server in servers)
            {
                var (kind, number) = isHit ? ("random", HotObjects) : ("next", (long)round << 32);
                var result = round == 0
                    ? new WrkResult(await _wrk.WarmUpAsync(server.Url, "/1000/", kind, number, round, options.Warmup), 0, 0)
                    : _wrk.Run(server.Url, "/1000/", kind, number, round, options.Seconds);
                await server.RestAsync(cancellation);
                if (round > 0)
                    Report.Progress($"round {round}, {server.Name}: {result.PerSecond:n0}/s, p99 {result.P99Ms:f2} ms");
                results[server].Add(result);
            }
        }

        foreach (var (server, runs) in results)
        {
            // A log that drops its lines would be cheap.
            if (isHit)
                Report.Progress($"{server.Name} has logged {server.CountLogLines():n0} of {runs.Sum(run => run.Requests):n0} requests");
            runs.RemoveAt(0);
        }

        return results;
    }

    /// <summary>A control node and two edges with disks. The first edge has all objects. The first invalidations are not counted.</summary>
    private async Task<Row> InvalidateAsync()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var network = new EdgeNetwork(Folder(), 2, origin.Port, $"actors.edges {{ memory = {RoomForAll}, disk = {RoomForAll} }}");
        await network.StartAsync(http, cancellation);
        var (edge, times) = (network.Edges[0].Url, new List<double>());
        var objects = Fill(edge, 0, options.Objects);
        while (times.Count < 2 * Invalidations)
        {
            var paths = Enumerable.Range(0, Paths).Select(i => $"{Small}{(i * (objects / Paths)) + times.Count}").ToList();
            if (await MissesAsync(paths) > Paths / 10)
                throw new BenchmarkException("the edge has not kept its objects");
            var clock = Stopwatch.StartNew();
            await network.InvalidateAsync(http, paths, cancellation);
            times.Add(clock.Elapsed.TotalMilliseconds);
            if (await MissesAsync(paths) != Paths)
                throw new BenchmarkException("the edge has served an invalidated path");
        }

        var warm = times[Invalidations..];
        return new Row(
            $"confirmed invalidation of {Paths} paths among {objects:n0} objects", $"{Statistics.Median(warm):f0} ms",
            $"at most {warm.Max():f0} ms; the very first took {times[0]:f0} ms");

        async Task<long> MissesAsync(List<string> paths)
        {
            var before = await origin.RequestsAsync(cancellation);
            foreach (var path in paths)
                await http.GetByteArrayAsync(edge + path, cancellation);
            return await origin.RequestsAsync(cancellation) - before - 1;
        }
    }

    /// <summary>The first tenth of the objects is not counted, because code and buffers grow then too.</summary>
    private async Task<Row> WeighAsync()
    {
        using var server = CacheServer.Create(CacheServer.Ours, Folder(), origin.Port, RoomForAll);
        report.Measured(server.Version);
        await server.StartAsync(cancellation);
        var (few, before) = (Fill(server.Url, 0, options.Objects / 10), server.ResidentBytes);
        var (many, after) = (Fill(server.Url, few, options.Objects), server.ResidentBytes);
        return new Row(
            "memory for an object of 100 bytes", $"{(after - before) / (many - few):n0} bytes",
            $"resident: {before >> 20} MiB with {few:n0} objects, {after >> 20} MiB with {many:n0}");
    }

    /// <returns>The number of objects afterwards.</returns>
    private long Fill(string url, long objects, long atLeast)
    {
        do
        {
            cancellation.ThrowIfCancellationRequested();
            objects += _wrk.Run(url, Small, "next", objects, 0, 2).Requests;
        }
        while (objects < atLeast);
        return objects;
    }
}
