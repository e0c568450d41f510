using Actors.Timing;

namespace Actors.Tests;

/// <summary>A clock that stands still until the test sets it.</summary>
internal sealed class HandClock : IClock
{
    /// <summary>The wall clock at the start.</summary>
    public static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    public TimeSpan Elapsed { get; set; }

    /// <summary>The error of the wall clock.</summary>
    public TimeSpan Offset { get; set; }

    public DateTimeOffset UtcNow => Noon + Elapsed + Offset;
}
