namespace Actors.Replication;

/// <summary>The latest time for which a replica knows that its state has every write that was acknowledged before it.</summary>
/// <remarks>All times are by the replica's own clock, or <see cref="Never"/>. The README of this folder has the rules.</remarks>
/// <param name="run">The run of the replica.</param>
/// <param name="maxDrift">How much the rates of two clocks may differ.</param>
internal sealed class Freshness(long run, double maxDrift)
{
    /// <summary>Before all times of a clock.</summary>
    public static readonly TimeSpan Never = TimeSpan.MinValue;

    // Claims whose entries are not applied yet. The oldest one stays, or a replica that is always a little behind would reach none.
    private Claim? _oldest;
    private Claim? _newest;

    public TimeSpan At { get; private set; } = Never;

    public static TimeSpan Earlier(TimeSpan one, TimeSpan other) => one < other ? one : other;

    public static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;

    /// <summary>The present state has all writes that were acknowledged before <paramref name="time"/>.</summary>
    public void Confirm(TimeSpan time) => At = Later(At, time);

    /// <summary>No write after <paramref name="index"/> was acknowledged before <paramref name="time"/>.</summary>
    public void Expect(long index, TimeSpan time)
    {
        if (time <= At)
            return;
        _newest = new Claim(index, time);
        _oldest ??= _newest;
    }

    /// <summary>The state has all entries up to <paramref name="index"/>.</summary>
    public void Reach(long index)
    {
        if (_newest is { } newest && newest.Index <= index)
        {
            Confirm(newest.Time);
            _newest = null;
        }

        if (_oldest is { } oldest && oldest.Index <= index)
        {
            Confirm(oldest.Time);
            _oldest = _newest;
        }
    }

    /// <summary>Drops the open claims, because the next leader of a lossy group may have other entries at their indexes.</summary>
    public void ForgetClaims() => _oldest = _newest = null;

    /// <param name="now">The time after the state was read.</param>
    public TimeSpan AgeAt(TimeSpan now) => At == Never ? GroupReply.UnknownAge : (now - At) * (1 + maxDrift);

    public FreshnessStamps StampsFor(PeerClock receiver, TimeSpan confirmed, TimeSpan now) =>
        new(new ClockStamp(run, now), receiver.Translate(confirmed, maxDrift));

    /// <summary>The time for which the sender of a message vouches.</summary>
    public TimeSpan ConfirmedBy(in FreshnessStamps stamps, TimeSpan now)
    {
        var isForThisRun = !stamps.Confirmed.IsNone && stamps.Confirmed.Run == run;
        return isForThisRun ? Earlier(stamps.Confirmed.Time, now) : Never;
    }

    private readonly record struct Claim(long Index, TimeSpan Time);
}
