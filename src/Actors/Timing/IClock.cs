using Actors.Platform;

namespace Actors.Timing;

/// <summary>The clocks of one node. In a simulation each node has its own clocks, which drift and pause.</summary>
public interface IClock
{
    /// <summary>The time since an arbitrary start. It never goes back. Time-outs, round trips and leases use only this clock.</summary>
    TimeSpan Elapsed { get; }

    /// <summary>The wall clock, for the timestamps that a primary writes into log entries. It may jump. The log keeps the timestamps monotonic.</summary>
    DateTimeOffset UtcNow { get; }
}

/// <summary>A clock that knows whether its process has lately lacked processor time.</summary>
internal interface IKnowsLoad
{
    bool IsStarved { get; }
}

/// <summary>The machine's own clocks. <see cref="Elapsed"/> includes suspensions where the system reports them.</summary>
internal sealed class SystemClock : IClock, IKnowsLoad
{
    /// <summary>The one instance.</summary>
    public static readonly SystemClock Instance = new();

    private volatile bool _isStarved;

    private static readonly TimeSpan Start = BootClock.Now;

    private SystemClock()
    {
    }

    /// <inheritdoc/>
    public TimeSpan Elapsed => BootClock.Now - Start;

    /// <inheritdoc/>
    public DateTimeOffset UtcNow => DateTimeOffset.UtcNow;

    bool IKnowsLoad.IsStarved => _isStarved;

    internal void NoteLoad(bool isStarved) => _isStarved = isStarved;
}
