using System.Globalization;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Caches;

/// <summary>The measurements of HTTP caches.</summary>
internal enum EdgePart
{
    /// <summary>Hits of one object, of 1 kB and of 100 kB, and misses.</summary>
    Speed,

    /// <summary>The share of hits where ten times as much is asked for as the memory holds.</summary>
    Mix,

    /// <summary>The cost of many small objects.</summary>
    Objects,
}

/// <summary><c>edge</c>: our HTTP cache beside others, each on one core, with the load and the origin on another.</summary>
internal static class EdgeRun
{
    private const long Memory = 256 << 20;
    private const int MixBytes = 16_000;
    private const int Some = 1000;
    private const int Few = 100_000;
    private const int Many = 1_000_000;

    public sealed record Options(IReadOnlyList<string> Systems, IReadOnlyList<EdgePart> Parts, int Rounds, int Seconds, int? Warmup);

    /// <param name="Detail">The 99th percentile in ms, the hits in per cent, or the bytes for each object.</param>
    private sealed record Row(string Measurement, string System, double PerSecond, double Detail);

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        var wrk = new Wrk(report.DataFolder);
        using var origin = new OriginServer(Directory.CreateDirectory(Path.Combine(report.DataFolder, "origin")).FullName);
        await origin.RequestsAsync(cancellation);
        var rows = new List<Row>();
        foreach (var part in options.Parts.Order())
        {
            rows.AddRange(part switch
            {
                EdgePart.Speed => await SpeedAsync(options, report, wrk, origin, cancellation),
                EdgePart.Mix => await MixAsync(options, report, wrk, origin, cancellation),
                _ => await ObjectsAsync(options, report, wrk, origin, cancellation),
            });
        }

        report.Measured($"wrk {Tool.Wrk.Version("-v")}");
        report.Close(rows);
    }

    private static async Task<List<Row>> SpeedAsync(Options options, Report report, Wrk wrk, OriginServer origin, CancellationToken cancellation)
    {
        var rows = new List<Row>();
        var servers = new List<CacheServer>();
        try
        {
            foreach (var name in options.Systems)
                servers.Add(await StartAsync(name, report, origin, Memory, cancellation));
            for (var round = 0; round < options.Rounds; round++)
            {
                foreach (var (name, prefix, kind) in new[]
                {
                    ("hits, 1 kB", "/1000/", "same"), ("hits, 1 kB, any of 1,000", "/1000/", "random"), ("hits, 100 kB", "/100000/", "same"), ("misses, 1 kB", "/1000/", "next"),
                })
                {
                    foreach (var server in servers)
                    {
                        var first = kind == "random" ? Some : (2L * round) << 32;
                        var warmup = round == 0 ? options.Warmup : options.Warmup ?? Warmup.StepSeconds;
                        await wrk.WarmUpAsync(server.Url, prefix, kind, first, round, warmup);
                        var result = wrk.Run(server.Url, prefix, kind, kind == "random" ? Some : first + (1L << 32), round, options.Seconds);
                        rows.Add(new Row(name, server.Name, result.PerSecond, result.P99Ms));
                        Report.Progress($"round {round + 1}, {name}, {server.Name}: {result.PerSecond:n0}/s, p99 {result.P99Ms:f2} ms");
                    }
                }
            }
        }
        finally
        {
            servers.ForEach(server => server.Dispose());
        }

        var medians = rows.GroupBy(row => (row.Measurement, row.System))
            .Select(group => new Row(group.Key.Measurement, group.Key.System, Statistics.Median(group.Select(row => row.PerSecond)), Statistics.Median(group.Select(row => row.Detail))))
            .ToArray();
        Report.Table(
            "Requests of 64 connections, medians", ["what", "cache", "requests/s", "p99 ms", "ours to it"],
            medians.Select(row => new[]
            {
                row.Measurement, row.System, $"{row.PerSecond:n0}", $"{row.Detail:f2}",
                $"{medians.First(other => other.Measurement == row.Measurement && other.System == options.Systems[0]).PerSecond / row.PerSecond:f2}",
            }));
        return rows;
    }

    private static async Task<List<Row>> MixAsync(Options options, Report report, Wrk wrk, OriginServer origin, CancellationToken cancellation)
    {
        const int Count = (int)(10 * Memory / MixBytes);
        var rows = new List<Row>();
        foreach (var name in options.Systems)
        {
            using var server = await StartAsync(name, report, origin, Memory, cancellation);
            // As many requests for each cache, so that it is full before the hits are counted.
            for (long requests = 0; requests < 3 * Count;)
                requests += await wrk.WarmUpAsync(server.Url, $"/{MixBytes}/", "zipf", Count, seed: 1 + (int)requests, options.Warmup);
            var before = await origin.RequestsAsync(cancellation);
            var result = wrk.Run(server.Url, $"/{MixBytes}/", "zipf", Count, seed: 0, 2 * options.Seconds);
            var misses = await origin.RequestsAsync(cancellation) - before - 1;
            rows.Add(new Row("mix", server.Name, result.PerSecond, 100 * (1 - ((double)misses / result.Requests))));
            Report.Progress($"mix, {server.Name}: {result.PerSecond:n0}/s, {rows[^1].Detail:f1} % hits");
        }

        rows.Add(new Row("mix", "LRU, calculated", double.NaN, 100 * LruHitRatio(Count, (int)(Memory / MixBytes))));
        Report.Table(
            $"Zipf mix (0.9) of {Count:n0} objects of {MixBytes:n0} bytes, ten times the memory", ["what", "cache", "requests/s", "hits %"],
            rows.Select(row => new[] { row.Measurement, row.System, double.IsNaN(row.PerSecond) ? "" : $"{row.PerSecond:n0}", $"{row.Detail:f1}" }));
        return rows;
    }

    private static async Task<List<Row>> ObjectsAsync(Options options, Report report, Wrk wrk, OriginServer origin, CancellationToken cancellation)
    {
        var rows = new List<Row>();
        foreach (var name in options.Systems)
        {
            using var server = await StartAsync(name, report, origin, 16 * Memory, cancellation);
            long objects = 0;
            foreach (var count in new[] { Few, Many })
            {
                var before = (Objects: objects, Bytes: server.ResidentBytes);
                while (objects < count)
                    objects += wrk.Run(server.Url, "/100/", "next", objects, 0, 2).Requests;
                var bytes = (server.ResidentBytes - before.Bytes) / (double)(objects - before.Objects);
                await wrk.WarmUpAsync(server.Url, "/100/", "random", count, seed: options.Rounds + 1, options.Warmup);
                var rate = Statistics.Median(Enumerable.Range(1, options.Rounds).Select(seed => wrk.Run(server.Url, "/100/", "random", count, seed, options.Seconds).PerSecond));
                rows.Add(new Row(string.Create(CultureInfo.InvariantCulture, $"{count:n0} objects"), name, rate, bytes));
                Report.Progress($"{rows[^1].Measurement}, {name}: {rate:n0} hits/s, {bytes:n0} bytes for each object");
            }
        }

        Report.Table(
            "Hits of 100 bytes, any of many objects", ["what", "cache", "hits/s", "memory for each object, bytes"],
            rows.Select(row => new[] { row.Measurement, row.System, $"{row.PerSecond:n0}", $"{row.Detail:n0}" }));
        return rows;
    }

    private static async Task<CacheServer> StartAsync(string name, Report report, OriginServer origin, long memory, CancellationToken cancellation)
    {
        var server = CacheServer.Create(name, Directory.CreateDirectory(Path.Combine(report.DataFolder, $"{name}-{Guid.NewGuid():n}")).FullName, origin.Port, memory);
        try
        {
            report.Measured(server.Version);
            await server.StartAsync(cancellation);
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    /// <summary>The hit ratio of an LRU cache for the same mix.</summary>
    private static double LruHitRatio(int count, int room)
    {
        var random = new Random(1);
        var (places, order) = (new Dictionary<int, LinkedListNode<int>>(), new LinkedList<int>());
        var hits = 0;
        for (var i = 0; i < 6 * count; i++)
        {
            var name = Zipf.Next(random, count);
            if (places.TryGetValue(name, out var place))
            {
                order.Remove(place);
                hits += i >= 3 * count ? 1 : 0;
            }
            else if (places.Count == room)
            {
                places.Remove(order.Last!.Value);
                order.RemoveLast();
            }

            places[name] = order.AddFirst(name);
        }

        return hits / (3.0 * count);
    }
}
