using System.Diagnostics.Metrics;
using Actors.Timing;

namespace Actors.Transactions;

/// <summary>The metrics of transactions.</summary>
internal static class TransactionMeter
{
    private static readonly Meter Meter = new("Actors");

    private static readonly Counter<long> Conflicts =
        Meter.CreateCounter<long>("actors.transaction.conflicts", "{run}", "The runs of transactions that had to begin again");

    private static readonly Histogram<double> Holds =
        Meter.CreateDurationHistogram("actors.transaction.hold.duration", "The time for which a transaction holds an asked entity");

    public static void CountConflict(string entity, Conflict conflict) =>
        Conflicts.Add(1, new("entity", entity), new("cause", conflict is Conflict.Yielded ? "yielded" : "outdated"));

    public static void RecordHold(string entity, TimeSpan duration) =>
        Holds.Record(duration.TotalSeconds, new KeyValuePair<string, object?>("entity", entity));
}
