namespace Actors.Timing;

/// <summary>Measures how long this process was not running, from ticks that came late.</summary>
/// <remarks>
/// Messages that arrived during such a pause may still be unread, so it does not count as silence of the other members. Leases and promises still run on real
/// time.
/// </remarks>
/// <param name="interval">How often a tick is due.</param>
internal sealed class OwnPauses(TimeSpan interval)
{
    private const int Kept = 64;
    private const int Frequent = 3;
    private static readonly TimeSpan Lately = TimeSpan.FromSeconds(5);

    private readonly Queue<(TimeSpan End, TimeSpan Length)> _pauses = new();
    private TimeSpan? _tickAt;      // when the last tick came; null while there are no ticks

    /// <summary>A tick has come.</summary>
    public void Tick(TimeSpan now)
    {
        if (Late(now) is var late && late > TimeSpan.Zero)
            _pauses.Enqueue((now, late));
        if (_pauses.Count > Kept)
            _pauses.Dequeue();
        _tickAt = now;
    }

    /// <summary>The first tick is due after an interval from now. If ticks were due before, a pause up to now still counts.</summary>
    public void Begin(TimeSpan now) => Tick(now);

    /// <summary>True when this process keeps waiting for the processor, because its machine is busy or its quota is used up.</summary>
    public bool AreFrequent(TimeSpan now)
    {
        var count = 0;
        foreach (var (end, _) in _pauses)
            count += now - end < Lately ? 1 : 0;
        return count >= Frequent;
    }

    /// <summary>There are no more ticks.</summary>
    public void End() => _tickAt = null;

    /// <summary>How long another member has been silent, without the pauses of this process. At most <paramref name="most"/> of these pauses is subtracted.</summary>
    public TimeSpan SilenceSince(TimeSpan heardAt, TimeSpan now, TimeSpan most)
    {
        var paused = Min(Late(now), now - heardAt);
        foreach (var (end, length) in _pauses)
        {
            if (end > heardAt)
                paused += Min(length, end - heardAt);
        }

        return now - heardAt - Min(paused, most);
    }

    // On a machine with little to do, timers also come a few milliseconds late. That is not a pause.
    public TimeSpan Late(TimeSpan now) => _tickAt is { } last && now - last - interval is var late && late > interval / 2 ? late : TimeSpan.Zero;

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
