using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Actors.Persistence.IndexStore;
using Actors.Timing;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Actors.Indexes;

/// <summary>The metrics of indexes. Only the node that builds an index reports its state, and it reads nothing for that.</summary>
internal static class IndexMeter
{
    private static readonly Meter Meter = new("Actors");

    private static readonly Histogram<double> Queries = Meter.CreateDurationHistogram("actors.index.query.duration", "A query of an index");

    private static readonly Counter<long> Taken =
        Meter.CreateCounter<long>("actors.index.taken", "{request}", "The writes that were refused, because their unique key was taken");

    /// <summary>By the builder that has seen it last.</summary>
    private static readonly ConcurrentDictionary<object, (string Group, IndexState Index)> States = [];

    static IndexMeter()
    {
        Gauge("actors.index.ready", unit: null, index => index.WhyIncomplete(allowsStale: false) is null ? 1 : 0, "1 if an index answers");
        Gauge("actors.index.walked", "{entity}", index => index.Walked, "The ids that the last build or refresh of an index has passed");
        Gauge("actors.index.stale", "{entity}", index => index.Stale + index.Failed, "The entities with outdated or missing rows");
    }

    public static void RecordQuery(string index, bool isAnswered, long start)
    {
        if (Queries.Enabled)
            Queries.Record(
                Stopwatch.GetElapsedTime(start).TotalSeconds, new("index", index), new("outcome", isAnswered ? "ok" : "unavailable"));
    }

    public static void CountTaken(string index) => Taken.Add(1, new Tag("index", index));

    public static void Show(object builder, string group, IndexState index) => States[builder] = (group, index);

    public static void Forget(object builder) => States.TryRemove(builder, out _);

    private static void Gauge(string name, string? unit, Func<IndexState, long> read, string description) => Meter.CreateObservableGauge(
        name,
        () => States.Values.Select(
            each => new Measurement<long>(read(each.Index), new("index", each.Index.Definition.Name), new("group", each.Group))),
        unit,
        description);
}
