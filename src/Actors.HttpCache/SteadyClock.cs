namespace Actors.HttpCache;

/// <summary>The clock by which responses age. It follows a wall clock that leaps ahead, as after a suspend. It keeps its pace when the wall clock is set back.</summary>
internal sealed class SteadyClock(TimeProvider time)
{
    private long _latestStart;      // the wall clock's ticks at the timestamp 0: the highest value so far

    public TimeProvider Time => time;

    public DateTimeOffset Now
    {
        get
        {
            var wall = time.GetUtcNow();
            return wall + AheadOf(wall);
        }
    }

    /// <summary>How far this clock is ahead of the wall clock.</summary>
    public TimeSpan Ahead => AheadOf(time.GetUtcNow());

    private TimeSpan AheadOf(DateTimeOffset wall)
    {
        var start = wall.UtcTicks - time.GetElapsedTime(0).Ticks;
        long latest;
        while ((latest = Volatile.Read(ref _latestStart)) < start)
            Interlocked.CompareExchange(ref _latestStart, start, latest);
        return new TimeSpan(latest - start);
    }
}
