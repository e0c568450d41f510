using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;
using Grpc.Core;

namespace Actors.Benchmarks.Limping;

/// <summary>Writes at a fixed rate, before and after disks become slow.</summary>
internal static class SlowDiskRun
{
    private const int PerSecond = 20;
    private const int ValueBytes = 100;
    private const int HealthySeconds = 3;

    /// <param name="Failed">All failed writes since the disks became slow. The longest write is also of that whole time.</param>
    public sealed record Row(
        string Fault, string System, double HealthyMs, double MedianMs, double P90Ms, double LongestMs, int Failed, long Epochs);

    public static async Task<Row> MeasureAsync(
        string name, LimpingPart part, LimpingRun.Options options, Report report, CancellationToken cancellation)
    {
        var disks = new SlowDisks(report.DataFolder);
        using var system = SystemCatalog.Create<IElectsLeader>(name, disks.Site);
        report.Measured(system.Version);
        await system.StartAsync(cancellation);
        await using var client = await LoadClients.ConnectAsync((await system.TargetsAsync(Operation.Write, cancellation))[0], ValueBytes);
        await client.WriteAsync(0);
        var healthy = await WriteAsync(client, HealthySeconds, cancellation);
        var before = await system.WholeAsync(cancellation);
        var (fault, servers, delayMs) = part switch
        {
            LimpingPart.Follower => ("a follower", [(before.Leader + 1) % Site.Servers], 200),
            LimpingPart.Leader => ("the leader", [before.Leader], 200),
            _ => ("all", SlowDisks.All, 600),
        };
        disks.Delay(servers, delayMs);
        var slow = await WriteAsync(client, options.SettleSeconds + options.Seconds, cancellation);
        disks.Delay(servers, 0);
        var settled = slow.Skip(options.SettleSeconds * PerSecond).Select(write => write.Ms).ToList();
        return new Row(
            $"{fault}, {delayMs} ms", name, Statistics.Median(healthy.Select(write => write.Ms)), Statistics.Median(settled),
            Statistics.Percentile(settled, 90), slow.Max(write => write.Ms), slow.Count(write => write.HasFailed),
            (await system.WholeAsync(cancellation)).Epoch - before.Epoch);
    }

    public static void Print(List<Row> rows, LimpingRun.Options options) => Report.Table(
        $"{PerSecond} writes/s with slow syncs for {options.SettleSeconds + options.Seconds} s; "
            + $"p50 and p90 are of the last {options.Seconds} s",
        ["slow disks", "system", "p50 before, ms", "p50 ms", "p90 ms", "longest ms", "failed", "new epochs"],
        rows.Select(r => new[]
        {
            r.Fault, r.System, $"{r.HealthyMs:n1}", $"{r.MedianMs:n1}", $"{r.P90Ms:n1}", $"{r.LongestMs:n0}", $"{r.Failed}", $"{r.Epochs}",
        }));

    private static async Task<(double Ms, bool HasFailed)[]> WriteAsync(ILoadClient client, int seconds, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / PerSecond));
        var writes = new List<Task<(double, bool)>>();
        while (writes.Count < seconds * PerSecond && await timer.WaitForNextTickAsync(cancellation))
            writes.Add(TimeAsync(client, writes.Count % LoadClients.Keys));
        return await Task.WhenAll(writes);
    }

    private static async Task<(double, bool)> TimeAsync(ILoadClient client, int key)
    {
        var clock = Stopwatch.StartNew();
        try
        {
            await client.WriteAsync(key);
            return (clock.Elapsed.TotalMilliseconds, false);
        }
        catch (Exception e) when (e is RpcException or InvalidDataException)
        {
            return (clock.Elapsed.TotalMilliseconds, true);
        }
    }
}
