using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Cluster.Tests.Failover.RandomFaults;

/// <summary>Checks counters whose writes all have a known, distinct position. That fixes their order, so no search is needed.</summary>
/// <remarks>The search of <see cref="Linearizability"/> would try each subset of the dozens of reads that wait during an outage.</remarks>
internal static class CounterHistory
{
    /// <summary>Linearizable exactly when no request falls behind a count that was answered before it began.</summary>
    public static LinearizabilityResult Check(History<KeyValueOperation, int> history)
    {
        var done = history.Entries.Where(entry => entry.Outcome is OperationOutcome.Done).ToList();
        var moments = done.SelectMany(entry => new[] { (Order: entry.BeganOrder, Entry: entry), (Order: entry.EndedOrder, Entry: entry) });
        Dictionary<string, int> answered = [];
        foreach (var (order, entry) in moments.OrderBy(moment => moment.Order))
        {
            var count = answered.GetValueOrDefault(entry.Operation.Key);
            var least = entry.Operation is KeyValueOperation.Get ? count : count + 1;
            if (order == entry.EndedOrder)
                answered[entry.Operation.Key] = Math.Max(count, entry.Result);
            else if (entry.Result < least)
                return new(LinearizabilityVerdict.NotLinearizable, done.Count, $"{entry} began after the answer {count}");
        }

        return new(LinearizabilityVerdict.Linearizable, done.Count, "");
    }
}
