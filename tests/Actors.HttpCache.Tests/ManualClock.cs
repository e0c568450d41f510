namespace Actors.HttpCache.Tests;

/// <summary>Time moves only when a test says so.</summary>
internal sealed class ManualClock : TimeProvider
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private TimeSpan _elapsed;

    /// <summary>How far the wall clock is ahead.</summary>
    public TimeSpan Error { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _elapsed.Ticks;
    public override DateTimeOffset GetUtcNow() => Start + _elapsed + Error;
    public void Advance(int seconds) => _elapsed += TimeSpan.FromSeconds(seconds);
}
