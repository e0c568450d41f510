using System.Diagnostics.Metrics;
using Actors.Timing;

namespace Actors.Persistence.Projections;

/// <summary>The metrics of the slices that run in this process.</summary>
internal static class ProjectionMeter
{
    private static readonly WeakSet<ProjectionWorker> Living = new();
    private static readonly Meter Meter = new("Actors");

    static ProjectionMeter()
    {
        Gauge(
            "actors.projection.lag", "s", "The age of the oldest event that waits for a slice on this node",
            LagOf);
        Gauge("actors.projection.slices", "{slice}", "The slices on this node", runs => runs.Count);
        Gauge("actors.projection.failing", "{slice}", "Those that retry or have stopped", runs => runs.Count(run => run.IsFailing));
    }

    public static Counter<long> Events { get; } = Meter.CreateCounter<long>("actors.projection.events", "{event}", "Committed events");

    public static Counter<long> Failures { get; } = Meter.CreateCounter<long>("actors.projection.failures", "{attempt}", "Failed attempts");

    public static Counter<long> Skipped { get; } = Meter.CreateCounter<long>("actors.projection.skipped", "{event}", "Skipped events");

    public static void Observe(ProjectionWorker worker, CancellationToken stop)
    {
        Living.Add(worker);
        stop.Register(() => Living.Remove(worker));
    }

    public static void Count(Counter<long> counter, ProjectionParts parts, int count) => counter.Add(count, TagsOf(parts));

    private static KeyValuePair<string, object?>[] TagsOf(ProjectionParts parts) =>
        [new("node", parts.Node), new("projection", parts.Name)];

    /// <summary>Null in place of a zero that is not certain. A known lag stays, so that its alarm does.</summary>
    private static double? LagOf(IReadOnlyList<SliceRun> runs)
    {
        var lags = runs.Select(run => run.Lag?.TotalSeconds).ToList();
        var longest = lags.Max() ?? 0;
        return longest == 0 && lags.Contains(null) ? null : longest;
    }

    private static void Gauge(string name, string unit, string description, Func<IReadOnlyList<SliceRun>, double?> read) =>
        Meter.CreateObservableGauge(
            name,
            () => from worker in Living.Items
                  let value = read(worker.Runs)
                  where value is not null
                  select new Measurement<double>(value.Value, TagsOf(worker.Parts)),
            unit, description);
}
