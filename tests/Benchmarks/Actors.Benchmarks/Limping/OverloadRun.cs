using System.Collections.Concurrent;
using System.Diagnostics;
using Actors.Benchmarks.Systems;
using Actors.Replication;

namespace Actors.Benchmarks.Limping;

/// <summary>More and more clients send bulk writes to the leader.</summary>
internal static class OverloadRun
{
    private static readonly TimeSpan Ramp = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <param name="PeakMiB">The most resident memory that a server has had so far.</param>
    public sealed record Row(
        string System, int Clients, double PerSecond, int Refused, int Failed, long PeakMiB, long Epochs, double CpuMs);

    public static async Task<List<Row>> MeasureAsync(
        string name, LimpingPart part, LimpingRun.Options options, Report report, CancellationToken cancellation)
    {
        using var system = SystemCatalog.Create<IElectsLeader>(name, Site.Loopback(report.DataFolder));
        if (part is LimpingPart.Native && system is not ActorsCluster)
            return [];
        report.Measured(system.Version);
        await system.StartAsync(cancellation);
        var before = await system.WholeAsync(cancellation);
        await using var writer = BulkWriter.For(system, before.Leader, part);
        await LoadAsync(writer, options.Clients[0], Ramp, cancellation);
        var rows = new List<Row>();
        foreach (var clients in options.Clients)
        {
            var cpuBefore = CpuMs(system);
            var (perSecond, all) = await LoadAsync(writer, clients, TimeSpan.FromSeconds(options.Seconds), cancellation);
            var cpuMs = (CpuMs(system) - cpuBefore) / Math.Max(1, all.Count(put => put is Outcome.Ok));
            var after = await system.WholeAsync(cancellation);
            rows.Add(new Row(
                $"{name}, {writer.Name}", clients, perSecond, all.Count(put => put is Outcome.Overloaded),
                all.Count(put => put is not (Outcome.Ok or Outcome.Overloaded)), system.Servers.Max(PeakMiB), after.Epoch - before.Epoch,
                cpuMs));
            Report.Progress($"{rows[^1]}");
            before = after;
        }

        return rows;
    }

    public static void Print(List<Row> rows, LimpingRun.Options options) => Report.Table(
        $"Each client writes {BulkWriter.Puts} values of {BulkWriter.ValueBytes:n0} bytes at a time, for {options.Seconds} s",
        ["system", "clients", "puts/s", "÷ its best", "refused puts", "failed puts", "peak MiB of a server", "new epochs", "CPU ms/put"],
        rows.GroupBy(row => row.System).SelectMany(system => system.Select(r => new[]
        {
            r.System, $"{r.Clients}", $"{r.PerSecond:n0}", $"{r.PerSecond / system.Max(row => row.PerSecond):f2}",
            $"{r.Refused:n0}", $"{r.Failed:n0}", $"{r.PeakMiB:n0}", $"{r.Epochs}", $"{r.CpuMs:f2}",
        })));

    // The last answers count too, with their time. Otherwise a system with a long queue would not get credit for its work.
    private static async Task<(double PerSecond, Outcome[] All)> LoadAsync(
        BulkWriter writer, int clients, TimeSpan length, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        var answers = new ConcurrentQueue<(TimeSpan At, Outcome Outcome)>();
        await Task.WhenAll(Enumerable.Range(0, clients).Select(async client =>
        {
            await Task.Delay(RetryPause * client / clients, cancellation);
            while (clock.Elapsed < Ramp + length && !cancellation.IsCancellationRequested)
            {
                var outcomes = await writer.WriteAsync(client);
                Array.ForEach(outcomes, outcome => answers.Enqueue((clock.Elapsed, outcome)));
                if (outcomes.Any(outcome => outcome is not Outcome.Ok))
                    await Task.Delay(RetryPause, cancellation);
            }
        }));
        var written = answers.Where(put => put.Outcome is Outcome.Ok && put.At >= Ramp).Select(put => put.At - Ramp).ToList();
        return (written.Count / written.Append(length).Max().TotalSeconds, [.. answers.Select(put => put.Outcome)]);
    }

    private static double CpuMs(IElectsLeader system) => 1000 * system.Servers.Sum(server => ProcessCpu.Seconds(server.Pid));

    private static long PeakMiB(ServerProcess server)
    {
        using var process = Process.GetProcessById(server.Pid);
        return process.PeakWorkingSet64 >> 20;
    }
}
