namespace Actors.Clustering;

/// <summary>The time of most nodes, continued by this node's clocks. The nodes are asked only while somebody needs it.</summary>
internal sealed class ClusterTimeEstimate(ILocalGroups self, TimeProvider time)
{
    private static readonly TimeSpan RenewAfter = TimeSpan.FromSeconds(10);

    private volatile Reading? _last;

    /// <summary>Null until most nodes have answered once. No minority of late clocks makes it late.</summary>
    public DateTimeOffset? Now => _last is { } last ? last.Time + Since(last) : null;

    /// <summary>Asks the nodes, unless they have just answered. When too few answer, the last reading stays.</summary>
    public async Task RenewAsync(CancellationToken stop)
    {
        if (_last is { } last && Since(last) < RenewAfter)
            return;
        var (askedAt, ownTime) = (time.GetTimestamp(), time.GetUtcNow());
        if (await ClusterClock.TryReadNotLateAsync(self, stop).ConfigureAwait(false) is { } now)
            _last = new Reading(now, askedAt, ownTime);
    }

    // The monotonic clock stands still while a machine is suspended.
    private TimeSpan Since(Reading reading) => new[] { time.GetElapsedTime(reading.AskedAt), time.GetUtcNow() - reading.OwnTime }.Max();

    private sealed record Reading(DateTimeOffset Time, long AskedAt, DateTimeOffset OwnTime);
}
