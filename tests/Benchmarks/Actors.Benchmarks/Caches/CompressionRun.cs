using Actors.Benchmarks.Load;

namespace Actors.Benchmarks.Caches;

/// <summary>The edge's zstd beside the gzip of nginx, which has no zstd in Debian. Each answer is compressed anew.</summary>
internal sealed class CompressionRun(CostsRun.Options options, Wrk wrk, CacheServer edge, CacheServer nginx)
{
    private long _requests;

    /// <returns>One sentence for each size of answer, and for answers that pass and that are stored.</returns>
    public async Task<List<string>> CompareAsync(CancellationToken cancellation)
    {
        await edge.StartAsync(cancellation);
        await nginx.StartAsync(cancellation);
        List<string> results = [];
        foreach (var size in OriginServer.TextSizes)
        {
            foreach (var kind in (string[])["passing", "stored"])
            {
                var prefix = $"/{kind}-{size}/";
                await Warmup.RunAsync(options.Warmup, seconds => Task.FromResult(Rate(edge, prefix, "zstd", seconds)));
                var rounds = Enumerable.Range(0, options.Rounds)
                    .Select(_ => (Ours: Rate(edge, prefix, "zstd", options.Seconds), Theirs: Rate(nginx, prefix, "gzip", options.Seconds)))
                    .ToList();
                var ratio = Statistics.Ratio(rounds.Select(round => round.Ours), rounds.Select(round => round.Theirs));
                var bytes = await BytesAsync(edge, prefix, "zstd", cancellation) / await BytesAsync(nginx, prefix, "gzip", cancellation);
                var rate = Statistics.Median(rounds.Select(round => round.Ours));
                results.Add($"{kind}, {size:n0} bytes: {rate:n0}/s, {ratio} of the rate with {bytes:f2} of the bytes");
            }
        }

        return results;
    }

    private static async Task<double> BytesAsync(CacheServer server, string prefix, string coding, CancellationToken cancellation)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.AcceptEncoding.ParseAdd(coding);
        using var answer = await http.GetAsync($"{server.Url}{prefix}sample", cancellation);
        return answer.Content.Headers.ContentEncoding.Contains(coding)
            ? (await answer.Content.ReadAsByteArrayAsync(cancellation)).Length
            : throw new BenchmarkException($"{server.Name} does not answer {prefix} with {coding}");
    }

    private double Rate(CacheServer server, string prefix, string coding, double seconds)
    {
        var result = wrk.Run(server.Url, prefix, "next", _requests, seed: 0, seconds, coding);
        _requests += 2 * result.Requests;
        return result.PerSecond;
    }
}
