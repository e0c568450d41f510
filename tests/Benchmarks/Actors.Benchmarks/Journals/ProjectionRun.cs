using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Journals;

/// <summary>Runs the <see cref="ProjectionApplication"/> on the replicated journal and on PostgreSQL, and prints the tables.</summary>
internal static class ProjectionRun
{
    public static async Task LatencyAsync(JournalOrder order, Report report, CancellationToken cancellation)
    {
        var ours = await OnReplicasAsync(order, report, cancellation);
        var rows = new Dictionary<string, Delays> { ["projection, read"] = ours.Read!, ["projection, applied"] = ours.Applied! };

        // Akka's scheduler rounds the pause of 1 ms up to its tick, which cannot be below 10 ms.
        foreach (var (name, pollMs) in ((string, int?)[])[("defaults", null), ("fastest polling", 1)])
        {
            var theirs = await JournalRun.OnPostgresAsync<ProjectionResult>(
                In(order, report, $"postgresql{pollMs}") with { PollMs = pollMs }, report, cancellation);
            rows[$"Akka.Persistence.Sql, {name}"] = theirs.Read!;
        }

        Report.Table(
            $"From a confirmed event to its reader, at {ProjectionApplication.Rate:n0} events/s",
            ["reader", "p50", "p99", "p99 with the write"],
            rows.Select(IReadOnlyList<string> (row) =>
                [row.Key, $"{row.Value.MedianMs:f1} ms", $"{row.Value.P99Ms:f1} ms", $"{row.Value.WholeP99Ms:f1} ms"]));
        report.Close(rows);
    }

    public static async Task CatchUpAsync(JournalOrder order, Report report, CancellationToken cancellation)
    {
        var result = await OnReplicasAsync(order, report, cancellation);
        Report.Table(
            $"Rebuilds of a state machine from {order.Backlog:n0} events of 100 bytes",
            ["rebuild", "events/s"],
            result.Rebuilds.Select(IReadOnlyList<string> (rate, index) => [$"{index + 1}", $"{rate:n0}"]));
        report.Close(result);
    }

    private static Task<ProjectionResult> OnReplicasAsync(JournalOrder order, Report report, CancellationToken cancellation)
    {
        JournalRun.UseRuntimeOfNodes();
        return JournalRun.OnReplicasAsync<ProjectionResult>(In(order, report, "actors"), cancellation);
    }

    private static JournalOrder In(JournalOrder order, Report report, string folder) => order with
    {
        Command = ProjectionApplication.Command,
        Folder = Directory.CreateDirectory(Path.Combine(report.DataFolder, folder)).FullName,
        Ports = Site.FreePorts(3),
    };
}
