using Actors.Timing;

namespace Actors.Edge.Peers;

/// <summary>The clocks of a node. When its wall clock is far from those of most edges, the node uses their time for signatures and for the age of copies.</summary>
internal sealed class NetworkTime(IClock clock, TimeProvider timers) : TimeProvider
{
    public static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(10);

    public TimeSpan Correction { get; private set; }

    public DateTimeOffset OwnClock => clock.UtcNow;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => clock.Elapsed.Ticks;

    public override DateTimeOffset GetUtcNow() => clock.UtcNow + Correction;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => timers.CreateTimer(callback, state, dueTime, period);

    /// <param name="ahead">How far the clock of each live edge is ahead of this node's clock.</param>
    public void Follow(TimeSpan[] ahead)
    {
        var median = ahead.Order().ElementAtOrDefault(ahead.Length / 2);
        var agreeing = ahead.Count(other => (other - median).Duration() < Tolerance);
        Correction = median.Duration() > Tolerance && agreeing > Math.Max(1, ahead.Length / 2) ? median : TimeSpan.Zero;
    }
}
