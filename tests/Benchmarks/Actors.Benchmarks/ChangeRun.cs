using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks;

/// <summary><c>change</c>: measures the slowest write around each change of the protocol, while a client writes as fast as it can.</summary>
internal static class ChangeRun
{
    private const int ValueBytes = 100;
    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(700);

    /// <summary>The empty change is not sent. It shows the slowest write without a change.</summary>
    private static readonly string[] Changes = ["", "protocol=chain", "reads=any", "protocol=primary-backup", "commit=majority&reads=lease", "authority=directory", "authority=self"];

    public static async Task RunAsync(int times, int outstanding, int megabytes, Report report, CancellationToken cancellation)
    {
        using var system = new ActorsCluster(Site.Loopback(report.DataFolder), canChange: true);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        report.Measured(system.Version);
        await system.StartAsync(cancellation);
        await system.FillAsync(megabytes, cancellation);
        await using var client = await LoadClients.ConnectAsync((await system.TargetsAsync(Operation.Write, cancellation))[0], ValueBytes);
        await Warmup.RunAsync(null, async step => (await WriteDuringAsync(Task.Delay(1000 * step, cancellation))).PerSecond);
        var windows = Changes.ToDictionary(change => change, _ => new List<Sample>());
        foreach (var change in Enumerable.Repeat(Changes, times).SelectMany(round => round))
            windows[change].Add(await WriteDuringAsync(ChangeAsync(change)));
        Report.Table(
            $"The slowest write around a change (ms), {outstanding} outstanding, to a state of {megabytes} MB",
            ["change", "times", "p50", "max", "writes/s"],
            windows.Select(w => new[]
            {
                w.Key.Length == 0 ? "none" : w.Key, $"{times}", $"{Statistics.Percentile(w.Value.ConvertAll(s => s.SlowestMs), 50):f0}", $"{w.Value.Max(s => s.SlowestMs):f0}", $"{w.Value.Average(s => s.PerSecond):n0}",
            }));
        report.Close(windows);

        async Task ChangeAsync(string change)
        {
            await Task.Delay(Window / 2, cancellation);
            using var answer = change.Length == 0 ? null : await http.PostAsync($"{system.UrlOf(0)}/v1/groups/default/change?{change}", null, cancellation);
            if (answer is { IsSuccessStatusCode: false })
                throw new BenchmarkException($"{change}: {await answer.Content.ReadAsStringAsync(cancellation)}");
            await Task.Delay(Window / 2, cancellation);
        }

        // A write that fails ends the benchmark.
        async Task<Sample> WriteDuringAsync(Task task)
        {
            var clock = Stopwatch.StartNew();
            var writers = await Task.WhenAll(Enumerable.Range(0, outstanding).Select(async _ =>
            {
                var (count, slowest) = (0, 0.0);
                for (; !task.IsCompleted; count++)
                {
                    var sent = clock.Elapsed;
                    await client.WriteAsync(Random.Shared.Next(LoadClients.Keys));
                    slowest = Math.Max(slowest, (clock.Elapsed - sent).TotalMilliseconds);
                }

                return (Count: count, Slowest: slowest);
            }));
            await task;
            return new Sample(writers.Max(writer => writer.Slowest), writers.Sum(writer => writer.Count) / clock.Elapsed.TotalSeconds);
        }
    }

    private sealed record Sample(double SlowestMs, double PerSecond);
}
