namespace Actors.Tests.HostingTests;

/// <summary>The real time, with timestamps that a test can put forward.</summary>
internal sealed class AheadClock : TimeProvider
{
    private TimeSpan _ahead;

    public void Advance(TimeSpan time) => _ahead += time;

    public override long GetTimestamp() => base.GetTimestamp() + (long)(_ahead.TotalSeconds * TimestampFrequency);
}
