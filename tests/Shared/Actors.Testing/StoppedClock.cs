using Actors.Timing;

namespace Actors.Testing;

/// <summary>With it, no lease or pause ever ends.</summary>
internal sealed class StoppedClock : IClock
{
    public TimeSpan Elapsed => TimeSpan.Zero;

    public DateTimeOffset UtcNow => DateTimeOffset.UnixEpoch;
}
