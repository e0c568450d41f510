namespace Actors.Clustering;

/// <summary>Corrects the date of the newest point on one node. No point is younger than the moment when the node learned of it.</summary>
internal sealed class ObservedDate(TimeProvider time)
{
    private volatile Observation? _last;

    /// <summary>The date, unless clocks that were ahead have given it. Call this regularly, so that each new point is seen soon.</summary>
    public DateTimeOffset Correct(DateTimeOffset date)
    {
        var seenAt = time.GetUtcNow() - SinceSeen(date);
        return date - seenAt > ClusterClock.Tolerance ? seenAt : date;
    }

    /// <summary>The highest age that any clock gives: that of the cluster, or one of this node's two.</summary>
    public TimeSpan AgeOf(DateTimeOffset date, DateTimeOffset clusterTime) =>
        new[] { clusterTime - date, time.GetUtcNow() - date, SinceSeen(date) }.Max();

    private TimeSpan SinceSeen(DateTimeOffset date)
    {
        var last = _last;
        if (last?.Date != date)
        {
            last = new Observation(date, time.GetTimestamp());
            _last = last;
        }

        return time.GetElapsedTime(last.Timestamp);
    }

    private sealed record Observation(DateTimeOffset Date, long Timestamp);
}
