using System.Diagnostics.Metrics;
using Actors.Hosting.Monitoring;
using Actors.Timing;

namespace Actors.Persistence.Import;

/// <summary>The metrics of the imports in this process.</summary>
internal static class ImportMeter
{
    private static readonly WeakSet<SqlImport> Living = new();
    private static readonly Meter Meter = new("Actors");

    static ImportMeter()
    {
        Gauge("actors.import.lag", "s", "How far the import that this node runs is behind its database", report => report.LagSeconds);
        Gauge("actors.import.failing", null, "1 while an import does not get further", report => report.Trouble.Length > 0 ? 1 : 0);
        Gauge(
            "actors.import.diverged", null, "1 when the database was written after the switch",
            report => report.State == ImportStates.Diverged ? 1 : 0);
    }

    public static void Observe(SqlImport import, CancellationToken stop)
    {
        Living.Add(import);
        stop.Register(() => Living.Remove(import));
    }

    private static void Gauge(string name, string? unit, string description, Func<ImportReport, double?> read) =>
        Meter.CreateObservableGauge(
        name,
        () => from import in Living.Items
              let report = import.Report()
              let value = read(report)
              where value is not null
              select new Measurement<double>(value.Value, new("node", import.Node), new("group", report.Journal)),
        unit,
        description);
}
