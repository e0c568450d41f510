namespace Actors.Simulator;

/// <summary>The two clocks of one machine. The monotonic one may drift, and the wall clock may jump.</summary>
internal sealed class NodeClock
{
    private double _rate = 1;
    private TimeSpan _changedAt;
    private TimeSpan _readingAtChange;

    /// <summary>How far the wall clock is ahead.</summary>
    public TimeSpan Error { get; set; }

    /// <param name="now">The true time of the run.</param>
    public TimeSpan ReadingAt(TimeSpan now) => _readingAtChange + ((now - _changedAt) * _rate);

    /// <summary>The true time in which this clock advances by a delay.</summary>
    public TimeSpan TimeFor(TimeSpan delay) => TimeSpan.FromTicks((long)Math.Ceiling(delay.Ticks / _rate));

    public void SetRate(double rate, TimeSpan now)
    {
        _readingAtChange = ReadingAt(now);
        _changedAt = now;
        _rate = rate;
    }
}
