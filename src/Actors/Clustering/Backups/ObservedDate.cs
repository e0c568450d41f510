namespace Actors.Clustering;

/// <summary>Corrects the date of the newest point on one node. No point is younger than the moment when the node learned of it.</summary>
internal sealed class ObservedDate(TimeProvider time)
{
    private volatile Observation? _last;

    /// <summary>The date, unless clocks that were ahead have given it. Call this regularly, so that each new point is seen soon.</summary>
    public DateTimeOffset Correct(DateTimeOffset date)
    {
        var last = _last;
        if (last?.Date != date)
        {
            last = new Observation(date, time.GetTimestamp());
            _last = last;
        }

        var seenAt = time.GetUtcNow() - time.GetElapsedTime(last.Timestamp);
        return date - seenAt > ClusterClock.Tolerance ? seenAt : date;
    }

    private sealed record Observation(DateTimeOffset Date, long Timestamp);
}
