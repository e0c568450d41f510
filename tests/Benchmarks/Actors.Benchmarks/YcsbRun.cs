using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks;

/// <summary><c>ycsb</c>: the workloads A and B of the Yahoo! Cloud Serving Benchmark, which mix reads and updates of many keys.</summary>
internal static class YcsbRun
{
    private static readonly (string Name, double Reads)[] Workloads = [("A", 0.5), ("B", 0.95)];

    public sealed record Options(IReadOnlyList<string> Systems, int Keys, int ValueBytes, int Outstanding, int Seconds, int? WarmupSeconds);

    private sealed record Sample(string System, int Synced, string Meaning, double FilledPerSecond, IReadOnlyList<DriveResult> Results);

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        SystemCatalog.Check<ILoadable>(options.Systems, Site.Loopback(report.DataFolder));
        var samples = new List<Sample>();
        foreach (var name in options.Systems)
        {
            using var system = SystemCatalog.Create<ILoadable>(name, Site.Loopback(report.DataFolder));
            report.Measured(system.Version);
            await system.StartAsync(cancellation);
            samples.Add(await MeasureAsync(system, options, cancellation));
        }

        Report.Table(
            $"YCSB on {options.Keys:n0} keys with {options.ValueBytes} bytes: {options.Seconds} s, {options.Outstanding} outstanding",
            ["workload", "system", "copies synced", "requests/s", $"{samples[0].System} ÷ it", "p50 ms", "p99 ms",
                "server CPU µs", "other programs %"],
            Workloads.SelectMany((workload, i) => samples.Select(s => Row(workload.Name, s, s.Results[i], samples[0].Results[i]))));
        Console.WriteLine();
        foreach (var sample in samples)
            Console.WriteLine($"{sample.System}: filled with {sample.FilledPerSecond:n0} new keys/s; {sample.Meaning}");
        report.Close(samples);
    }

    private static string[] Row(string workload, Sample sample, DriveResult result, DriveResult ours) =>
    [
        workload, sample.System, $"{sample.Synced}",
        $"{result.PerSecond:n0}", $"{ours.PerSecond / result.PerSecond:f2}", $"{result.P50Ms:f2}", $"{result.P99Ms:f2}",
        $"{result.ServerMicrosPerOperation:f1}", $"{result.OtherPercentOfMachine:f0}",
    ];

    private static async Task<Sample> MeasureAsync(ILoadable system, Options options, CancellationToken cancellation)
    {
        var target = (await system.TargetsAsync(Operation.Write, cancellation))[0];
        var meaning = $"{target.Meaning}; {(await system.TargetsAsync(Operation.Read, cancellation))[0].Meaning}";
        await using var client = (IRecordClient)await LoadClients.ConnectAsync(target, options.ValueBytes);
        var records = new YcsbRecords(options.Keys, options.ValueBytes);
        var filled = await FillAsync(target.Name, record => records.WriteAsync(client, record), options, cancellation);
        var results = new List<DriveResult>();
        foreach (var (name, reads) in Workloads)
        {
            var driver = new Driver(() => RequestAsync(reads), [.. system.Servers.Select(server => server.Pid)], cancellation);
            await driver.WarmUpAsync(options.Outstanding, options.WarmupSeconds);
            var result = await driver.MeasureAsync(options.Outstanding, options.Seconds);
            result.RequireNoErrors(target.Name);
            Report.Progress($"{target.Name}, workload {name}: {result.PerSecond:n0}/s");
            results.Add(result);
        }

        return new Sample(target.Name, target.Synced, meaning, filled, results);

        Task RequestAsync(double reads) =>
            Random.Shared.NextDouble() < reads ? records.ReadAsync(client, records.Next()) : records.WriteAsync(client, records.Next());
    }

    /// <summary>Writes each record once. Returns the writes per second.</summary>
    private static async Task<double> FillAsync(string name, Func<int, Task> write, Options options, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = options.Outstanding, CancellationToken = cancellation };
        try
        {
            await Parallel.ForAsync(0, options.Keys, parallel, (record, _) => new ValueTask(write(record)));
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw new BenchmarkException($"{name}: a write of a new key failed with: {e.Message}");
        }

        Report.Progress($"{name}: filled in {clock.Elapsed.TotalSeconds:f0} s");
        return options.Keys / clock.Elapsed.TotalSeconds;
    }
}
