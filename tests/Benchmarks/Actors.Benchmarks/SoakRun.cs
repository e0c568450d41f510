using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks;

/// <summary><c>soak</c>: writes for several minutes. There should be no elections, and memory and throughput should not change.</summary>
internal static class SoakRun
{
    private const int MinuteSeconds = 60;
    private const int ValueBytes = 100;

    public sealed record Options(string System, int Minutes, int Outstanding, int? WarmupSeconds);

    /// <param name="Number">The number of the minute, from 1.</param>
    /// <param name="Result">The result of its writes.</param>
    /// <param name="Epoch">The epoch at its end.</param>
    /// <param name="ResidentMegabytes">The memory of each server at its end.</param>
    /// <param name="LongestSyncMs">The range in which the longest sync of any server lies. A dash for another system.</param>
    private sealed record Minute(int Number, DriveResult Result, long Epoch, IReadOnlyList<double> ResidentMegabytes, string LongestSyncMs);

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        using var system = SystemCatalog.Create<IElectsLeader>(options.System, Site.Loopback(report.DataFolder));
        report.Measured(system.Version);
        await system.StartAsync(cancellation);
        var firstEpoch = (await system.WholeAsync(cancellation)).Epoch;
        await using var client = await LoadClients.ConnectAsync((await system.TargetsAsync(Operation.Write, cancellation))[0], ValueBytes);
        var driver = new Driver(
            () => client.WriteAsync(Random.Shared.Next(LoadClients.Keys)), [.. system.Servers.Select(s => s.Pid)], cancellation);
        await driver.WarmUpAsync(options.Outstanding, options.WarmupSeconds);
        var minutes = new List<Minute>();
        for (var number = 1; number <= options.Minutes; number++)
        {
            var minute = await MeasureAsync(system, driver, number, options, cancellation);
            minutes.Add(minute);
            Report.Progress($"minute {number}/{options.Minutes}: {minute.Result.PerSecond:n0} writes/s, epoch {minute.Epoch}, {minute.Result.Errors} errors");
        }

        Report.Table(
            $"{options.System}: writes of {ValueBytes} bytes, {options.Outstanding} outstanding",
            ["minute", "epoch", "writes/s", "p99 ms", "longest write ms", "longest sync ms", "errors",
                .. system.Servers.Select(s => $"{s.Name} MB")],
            minutes.Select(m => new[]
            {
                $"{m.Number}", $"{m.Epoch}", $"{m.Result.PerSecond:n0}", $"{m.Result.P99Ms:f2}", $"{m.Result.MaxMs:f0}",
                m.LongestSyncMs, $"{m.Result.Errors}",
            }.Concat(m.ResidentMegabytes.Select(mb => $"{mb:f0}")).ToArray()));
        Console.WriteLine();
        Console.WriteLine($"Elections during the run: {minutes[^1].Epoch - firstEpoch}");
        Console.WriteLine($"Memory, last minute ÷ first: {minutes[^1].ResidentMegabytes.Sum() / minutes[0].ResidentMegabytes.Sum():f2}");
        report.Close(minutes);
    }

    private static async Task<Minute> MeasureAsync(
        IElectsLeader system, Driver driver, int number, Options options, CancellationToken cancellation)
    {
        var before = await SyncsAsync();
        var result = await driver.MeasureAsync(options.Outstanding, MinuteSeconds);
        var longestSync = Longest(before, await SyncsAsync());
        var memory = system.Servers.Select(s => ProcessCpu.ResidentBytes(s.Pid) / (1024.0 * 1024)).ToArray();
        return new Minute(number, result, (await system.WholeAsync(cancellation)).Epoch, memory, longestSync);

        async Task<SortedList<double, long>> SyncsAsync() => system is ActorsCluster ours ? await ours.SyncsAsync(cancellation) : [];
    }

    /// <summary>The bounds of the highest bucket that has grown.</summary>
    private static string Longest(SortedList<double, long> before, SortedList<double, long> after)
    {
        var added = after.Select(bucket => bucket.Value - before.GetValueOrDefault(bucket.Key)).ToList();
        if (added is [] or [.., 0])
            return "-";
        var highest = added.IndexOf(added[^1]);
        return $"{(highest == 0 ? 0 : after.Keys[highest - 1]):0.#} to {after.Keys[highest]:0.#}";
    }
}
