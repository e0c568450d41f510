using Actors.Timing;

namespace Actors.TestKit;

/// <summary>The clocks of one simulated node: they drift, are set wrong, and can stand still.</summary>
public sealed class SimClock : IClock, IKnowsLoad
{
    /// <summary>The wall clock at the start of every simulation.</summary>
    public static readonly DateTimeOffset Start = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly World _world;
    private double _rate = 1;
    private bool _stopped;
    private long _trueBase;         // true time when the present rate was set
    private long _elapsedBase;      // elapsed time at that moment
    private long _wallBase;         // wall time at that moment

    internal SimClock(World world) => _world = world;

    /// <inheritdoc/>
    public TimeSpan Elapsed => new(_elapsedBase + (_stopped ? 0 : SinceBase));

    /// <summary>True when this clock has ever stood still.</summary>
    internal bool HasStopped { get; private set; }

    /// <summary>Whether the node believes that it lacks processor time.</summary>
    internal bool IsStarved { get; set; }

    bool IKnowsLoad.IsStarved => IsStarved;

    /// <inheritdoc/>
    public DateTimeOffset UtcNow => Start + new TimeSpan(_wallBase + SinceBase) + WallOffset;

    /// <summary>Seconds that this clock counts in one true second: 1 is right, 1.01 gains one percent; 0.5 to 2. Timers of the node run by it too.</summary>
    /// <exception cref="ArgumentOutOfRangeException">Outside of 0.5 to 2.</exception>
    public double Rate
    {
        get => _rate;
        set
        {
            if (value is not (>= 0.5 and <= 2))
                throw new ArgumentOutOfRangeException(nameof(value), $"the rate of a clock is {value}; it must be 0.5 to 2");
            Rebase();
            _rate = value;
        }
    }

    /// <summary>The error of the wall clock. It may change at any time, so the clock may jump.</summary>
    public TimeSpan WallOffset { get; set; }

    private long SinceBase => (long)((_world.LocalNow - _trueBase) * _rate);

    /// <summary>How many ticks of true time <paramref name="local"/> takes on this clock.</summary>
    internal long ToTrue(TimeSpan local) => _rate == 1 ? local.Ticks : (long)(local.Ticks / _rate);

    /// <summary>The machine has restarted. The time since its start begins at <paramref name="elapsed"/>.</summary>
    internal void Reboot(TimeSpan elapsed)
    {
        Resume();
        _elapsedBase = elapsed.Ticks;
    }

    internal void Stop()
    {
        Rebase();
        _stopped = HasStopped = true;
    }

    internal void Resume()
    {
        Rebase();
        _stopped = false;
    }

    private void Rebase()
    {
        _elapsedBase = Elapsed.Ticks;
        _wallBase += SinceBase;
        _trueBase = _world.LocalNow;
    }
}
