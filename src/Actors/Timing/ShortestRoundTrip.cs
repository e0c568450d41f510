namespace Actors.Timing;

/// <summary>The shortest recent round trip. Load lengthens the usual round trip, but this one shows the distance.</summary>
/// <remarks>A sample counts for one to two periods, because the other side may move away.</remarks>
internal sealed class ShortestRoundTrip
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    private long _period = long.MinValue;
    private TimeSpan _inPeriod;

    /// <summary>Zero before the first sample.</summary>
    public TimeSpan Value { get; private set; }

    public void Sample(TimeSpan roundTrip, TimeSpan now)
    {
        var period = now.Ticks / Period.Ticks;
        if (period != _period)
            (Value, _inPeriod, _period) = (period == _period + 1 ? _inPeriod : roundTrip, roundTrip, period);
        if (roundTrip < _inPeriod)
            _inPeriod = roundTrip;
        if (roundTrip < Value)
            Value = roundTrip;
    }
}
