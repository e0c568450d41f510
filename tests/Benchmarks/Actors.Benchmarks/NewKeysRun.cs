using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks;

/// <summary><c>new-keys</c>: each write has a new key, so the state grows for minutes.</summary>
internal static class NewKeysRun
{
    private const int ValueBytes = 100;
    private const int KeysReadBack = 100;
    private const int KeysPerScan = 10;
    private const double LeastFreeMemory = 0.15;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly int TicksOfStall = (int)(TimeSpan.FromMinutes(1) / Tick);

    /// <param name="Keys">With one round, the application gets writes until it has this many keys.</param>
    public sealed record Options(
        IReadOnlyList<string> Systems, int Seconds, int Keys, int Outstanding, int? WarmupSeconds, int Rounds, int Scans);

    private sealed record Point(double Seconds, int Keys);

    /// <param name="Course">The acknowledged keys at each tick.</param>
    /// <param name="EarlyEnd">Why the run has ended before its time, or null.</param>
    private sealed record Sample(LoadTarget Target, string Version, DriveResult Result, List<Point> Course, string? EarlyEnd)
    {
        public DriveResult? Scans { get; init; }

        public double LastTenthPerSecond => Rate(Course.Last(point => point.Seconds <= 0.9 * Course[^1].Seconds), Course[^1]);

        public double PerSecondUntil(int seconds) => Rate(Course[0], Course.Find(point => point.Seconds >= seconds) ?? Course[^1]);

        private static double Rate(Point from, Point to) => (to.Keys - from.Keys) / (to.Seconds - from.Seconds);
    }

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        SystemCatalog.Check<ILoadable>(options.Systems, Site.Loopback(report.DataFolder));
        var samples = new List<Sample>();
        try
        {
            foreach (var name in Enumerable.Repeat(options.Systems, options.Rounds).SelectMany(round => round))
            {
                using var system = SystemCatalog.Create<ILoadable>(name, Site.Loopback(report.DataFolder));
                report.Measured(system.Version);
                await system.StartAsync(cancellation);
                samples.Add(await MeasureAsync(system, options, cancellation));
                Report.Progress($"{name}: {samples[^1].Result.Operations:n0} keys, {samples[^1].Result.PerSecond:n0}/s");
            }
        }
        finally
        {
            // A system that fails does not cost the minutes of those before it.
            if (samples.Count > 0)
            {
                Print(samples, options);
                report.Close(samples);
            }
        }
    }

    private static async Task<Sample> MeasureAsync(ILoadable system, Options options, CancellationToken cancellation)
    {
        var target = (await system.TargetsAsync(Operation.Write, cancellation))[0];
        await using var client = (IRecordClient)await LoadClients.ConnectAsync(target, ValueBytes);
        var records = new YcsbRecords(LoadClients.Keys, ValueBytes);

        // The warm-up overwrites a few keys, so each system begins nearly empty, however long it has taken.
        await new Driver(() => records.WriteAsync(client, Random.Shared.Next(LoadClients.Keys)), [], cancellation)
            .WarmUpAsync(options.Outstanding, options.WarmupSeconds);
        var (last, written) = (LoadClients.Keys, 0);
        var course = new List<Point> { new(0, 0) };
        var keys = target.Name == EmbeddedSystem.ApplicationName && options.Rounds == 1 ? options.Keys : 0;
        var following = FollowAsync(course, () => Volatile.Read(ref written), new Point(options.Seconds, keys), cancellation);
        var scanning = client is ActorsLoadClient ours && options.Scans > 0
            ? new Driver(() => ours.ScanAsync(YcsbRecords.KeyOf(Random.Shared.Next()), KeysPerScan), [], cancellation)
                .MeasureAsync(options.Scans, _ => following.IsCompleted)
            : null;
        var result = await new Driver(WriteAsync, [.. system.Servers.Select(server => server.Pid)], cancellation)
            .MeasureAsync(options.Outstanding, _ => following.IsCompleted);
        try
        {
            for (var i = 0; i < KeysReadBack && result.Errors == 0; i++)
                await records.ReadAsync(client, last - Random.Shared.Next(written));
        }
        catch (Exception e)
        {
            throw new BenchmarkException($"{target.Name}: a read of a written key failed with: {e.Message}");
        }

        var scans = scanning is null ? null : await scanning;
        scans?.RequireNoErrors(target.Name);
        return new Sample(target, system.Version, result, course, await following) { Scans = scans };

        async Task WriteAsync()
        {
            await records.WriteAsync(client, Interlocked.Increment(ref last));
            Interlocked.Increment(ref written);
        }
    }

    /// <summary>Notes the course until it has both the seconds and the keys of the goal. Returns the reason if it ends earlier.</summary>
    private static async Task<string?> FollowAsync(List<Point> course, Func<int> written, Point goal, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        while (course[^1].Seconds < goal.Seconds || course[^1].Keys < goal.Keys)
        {
            await Task.Delay(Tick, cancellation);
            course.Add(new Point(clock.Elapsed.TotalSeconds, written()));
            if (ProcessCpu.FreeShareOfMemory() < LeastFreeMemory)
                return "the machine's memory was nearly full";
            if (course.Count > TicksOfStall && course[^TicksOfStall].Keys == course[^1].Keys)
                return "no write succeeded for a minute";
        }

        return null;
    }

    private static void PrintRatios(ILookup<string, Sample> rounds, int seconds)
    {
        var ours = rounds.FirstOrDefault(system => system.Key == EmbeddedSystem.ApplicationName) ?? rounds.First();
        Report.Table(
            Statistics.RatiosTitle,
            ["pair", $"writes/s in the first {seconds} s", "p50", "p99", "server CPU", "scans/s"],
            rounds.Where(peer => peer != ours).Select(peer => new[]
            {
                $"{ours.Key} ÷ {peer.Key}", Ratio(peer, s => s.PerSecondUntil(seconds)), Ratio(peer, s => s.Result.P50Ms),
                Ratio(peer, s => s.Result.P99Ms), Ratio(peer, s => s.Result.ServerMicrosPerOperation),
                ours.Concat(peer).Any(s => s.Scans is null) ? "" : Ratio(peer, s => s.Scans!.PerSecond),
            }));

        string Ratio(IEnumerable<Sample> peer, Func<Sample, double> value) => Statistics.Ratio(ours.Select(value), peer.Select(value));
    }

    private static void Print(List<Sample> samples, Options options)
    {
        Report.Table(
            $"Writes of {ValueBytes} bytes to new random keys, {options.Outstanding} outstanding",
            [
                "system", "version", "copies synced", "seconds", "keys", "writes/s", "in the last tenth", "p50 ms", "p99 ms",
                "longest ms", "server CPU µs", "client CPU µs", "other programs %", "scans/s", "their p99 ms",
            ],
            samples.Select(s => new[]
            {
                s.Target.Name, s.Version, $"{s.Target.Synced}", $"{s.Result.Seconds:f0}", $"{s.Result.Operations:n0}",
                $"{s.Result.PerSecond:n0}", $"{s.LastTenthPerSecond:n0}",
                $"{s.Result.P50Ms:f2}", $"{s.Result.P99Ms:f2}", $"{s.Result.MaxMs:f0}", $"{s.Result.ServerMicrosPerOperation:f1}",
                $"{s.Result.ClientMicrosPerOperation:f1}", $"{s.Result.OtherPercentOfMachine:f0}", $"{s.Scans?.PerSecond:n0}",
                $"{s.Scans?.P99Ms:f2}",
            }));
        PrintRatios(samples.ToLookup(sample => sample.Target.Name), options.Seconds);
        Console.WriteLine();
        foreach (var target in samples.Select(sample => sample.Target).DistinctBy(target => target.Name))
            Console.WriteLine($"{target.Name}: {target.Meaning}");
        foreach (var (target, _, result, _, earlyEnd) in samples)
        {
            if (earlyEnd is not null)
                Console.WriteLine($"{target.Name} ended early: {earlyEnd}");
            if (result.Errors > 0)
                Console.WriteLine($"{target.Name}: {result.Errors:n0} writes failed, the first with: {result.FirstError}");
        }
    }
}
