using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Ageing;

/// <summary>Ages each subject on three new nodes with a small heap and a small volume, and fails when a goal is missed.</summary>
internal static class AgeingRun
{
    private const int HeapMiB = 160;
    private const int VolumeMiB = 256;

    private static readonly Tool Unshare = new("unshare", "util-linux");

    public static async Task RunAsync(IReadOnlyList<AgeingOrder> orders, int together, Report report, CancellationToken cancellation)
    {
        foreach (var order in orders)
            order.NewSubject();     // refuses a wrong name before the first run

        // Code that the runtime optimizes later would hide a growing cost.
        Environment.SetEnvironmentVariable("DOTNET_TieredCompilation", "0");
        Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", $"{HeapMiB << 20:x}");
        var results = new AgeingResult?[orders.Count];
        var misses = new string[orders.Count][];
        var options = new ParallelOptions { MaxDegreeOfParallelism = together, CancellationToken = cancellation };
        await Parallel.ForAsync(0, orders.Count, options, async (index, stop) =>
        {
            var subject = orders[index].Subject;
            try
            {
                var result = results[index] = await AgeAsync(orders[index], Path.Combine(report.DataFolder, $"{index}"), stop);
                misses[index] = [.. result.MissedGoals().Select(miss => $"{subject}: {miss}")];
            }
            catch (BenchmarkException e)
            {
                misses[index] = [$"{subject}: {e.Message}"];
            }

            Report.Progress(misses[index].FirstOrDefault() ?? $"{subject}: levels off");
        });

        Print(results.OfType<AgeingResult>());
        report.Measured(NodeProgram.Version);
        report.Close(results);
        if (misses.SelectMany(lines => lines).ToList() is { Count: > 0 } missed)
            throw new BenchmarkException($"missed goals: {string.Join("; ", missed)}");
    }

    // Each process mounts its volume in its own namespace, so the volume goes with the process.
    private static Task<AgeingResult> AgeAsync(AgeingOrder order, string folder, CancellationToken cancellation)
    {
        var volume = Directory.CreateDirectory(Path.Combine(folder, "volume")).FullName;
        var backups = Directory.CreateDirectory(Path.Combine(folder, "backups")).FullName;
        var mount = $"mount -t tmpfs -o size={VolumeMiB}m tmpfs \"$0\" && exec \"$@\"";
        var machine = Machine.Loopback with { Launcher = [Unshare.Path, "--map-root-user", "--mount", "sh", "-c", mount, volume] };
        return ApplicationRun.MeasureAsync<AgeingOrder, AgeingResult>(
            machine, AgeingApplication.Command, order with { Folder = volume, Backups = backups }, cancellation);
    }

    private static void Print(IEnumerable<AgeingResult> results) => Report.Table(
        "Work of three nodes for an operation, and sizes of one node in the middle and at the end",
        [
            "subject", "turnovers × items", "CPU µs", "÷ young", "tombstones", "allocations ÷ early",
            "state KiB", "heap MiB", "resident MiB", "tables MiB", "log MiB",
        ],
        results.Select(result => (IReadOnlyList<string>)
        [
            result.Subject, $"{result.Turnovers.Count} × {result.Live:n0}",
            $"{result.CpuMicros:n0}", $"{result.CpuRatio:f2}", $"{result.Tombstones:f1}", $"{result.AllocationRatio:f2}",
            result.State.In(1 << 10), result.Heap.In(AgeingResult.MiB), result.Resident.In(AgeingResult.MiB),
            result.Tables.In(AgeingResult.MiB), $"{result.Log / AgeingResult.MiB}",
        ]));
}
