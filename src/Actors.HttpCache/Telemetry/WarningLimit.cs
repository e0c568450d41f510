namespace Actors.HttpCache.Telemetry;

/// <summary>Allows one warning in each interval, however often its cause occurs.</summary>
internal sealed class WarningLimit(TimeSpan interval, TimeProvider time)
{
    private long _next;

    public bool TryTake()
    {
        var (now, next) = (time.GetElapsedTime(0).Ticks, Volatile.Read(ref _next));
        return now >= next && Interlocked.CompareExchange(ref _next, now + interval.Ticks, next) == next;
    }
}
