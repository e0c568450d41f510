using System.Diagnostics;
using System.Globalization;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Moves;

/// <summary><c>near</c>: reads and changes of keys that are stored in a region 40 ms away, with <c>config/regions.conf</c>.</summary>
internal static class NearRun
{
    private const string Home = "http://127.0.0.1:8081";
    private const string Away = "http://127.0.0.1:8084";

    public static async Task RunAsync(int times, bool isShared, Report report, CancellationToken cancellation)
    {
        var config = Path.Combine(Site.Loopback(report.DataFolder).NewFolder("near"), "regions.conf");
        File.Copy(NodeProgram.ConfigOf("base.conf"), Path.Combine(Path.GetDirectoryName(config)!, "base.conf"));
        File.Copy(NodeProgram.ConfigOf("regions.conf"), config);
        await File.AppendAllTextAsync(config, $"actors.keyspaces.articles.near-copies = {(isShared ? "region" : "node")}\n", cancellation);
        using var up = new ServerProcess("up", NodeProgram.CommandLine("up", "--config", config));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        report.Measured(NodeProgram.Version);
        up.Start();
        await Wait.ForAsync("the regions do not start", [up], () => Task.FromResult(up.Tail.Contains("ready:", StringComparison.Ordinal) ? up : null), cancellation);
        for (var i = 0; i < times; i++)
            await PutAsync($"{i}", "0");
        await Wait.ForAsync("no copy answers", [up], async () => (await ReadAsync("0")).Milliseconds < 10 ? up : null, cancellation);

        var (first, next, visible) = (new List<double>(), new List<double>(), new List<double>());
        for (var i = 1; i < times; i++)
        {
            first.Add((await ReadAsync($"{i}")).Milliseconds);
            next.Add((await ReadAsync($"{i}")).Milliseconds);
        }

        for (var i = 1; i < times; i++)
        {
            await PutAsync($"{i}", "1");
            var written = Stopwatch.GetTimestamp();
            while ((await ReadAsync($"{i}")).Value != "1")
                await Task.Yield();
            visible.Add(Stopwatch.GetElapsedTime(written).TotalMilliseconds);
        }

        Report.Table(
            "Near reads of keys that are 40 ms away, over HTTP (ms)",
            ["", "p50", "p99"],
            [Row("first read of a key", first), Row("next read", next), Row("until a change is seen, after its answer", visible)]);
        up.Stop();
        report.Close(new { first, next, visible });

        async Task PutAsync(string key, string value)
            => (await http.PutAsync($"{Home}/v1/keyspaces/articles/keys/eu/paper/{key}", new StringContent(value), cancellation)).EnsureSuccessStatusCode();

        async Task<(string Value, double Milliseconds)> ReadAsync(string key)
        {
            var start = Stopwatch.GetTimestamp();
            var value = await http.GetStringAsync($"{Away}/v1/keyspaces/articles/keys/eu/paper/{key}?read=near", cancellation);
            return (value, Stopwatch.GetElapsedTime(start).TotalMilliseconds);
        }
    }

    private static string[] Row(string what, List<double> milliseconds)
        => [what, .. new[] { 50, 99 }.Select(percentile => Statistics.Percentile(milliseconds, percentile).ToString("F1", CultureInfo.InvariantCulture))];
}
