using Actors.Storage;

namespace Actors.Replication;

/// <summary>How far one member is behind a majority. Entries that the other members hold already wait for this one alone.</summary>
/// <remarks>
/// A member that answers is not silent, but may still be too slow for the group. It is compared with a majority and not with the primary's last entry:
/// when all members are slow, none is behind the others. A short burst does not count. Entries and bytes count once they were over their limit for a whole election time-out.
/// </remarks>
internal sealed class Lag
{
    private const int MostMarks = 16;       // the time lag is measured to a sixteenth of its limit

    private readonly GroupSettings _settings;
    private readonly Queue<(long Held, TimeSpan At)> _marks = new();    // the last index that a majority held at each time, while the member lacks it
    private TimeSpan _markedAt;
    private TimeSpan _heldAt;               // the member holds everything that a majority held at this time
    private TimeSpan _withinAt;             // when the member was last within the limits of entries and bytes
    private long _entries;
    private long _bytes;

    public Lag(GroupSettings settings, TimeSpan now)
    {
        _settings = settings;
        Restart(now);
    }

    /// <summary>Forgets earlier observations, because the member is new, does not vote yet, or is taking a large entry.</summary>
    public void Restart(TimeSpan now)
    {
        _marks.Clear();
        (_markedAt, _heldAt, _withinAt, _entries, _bytes) = (now, now, now, 0, 0);
    }

    /// <summary>Makes all observations younger by this time.</summary>
    public void Excuse(TimeSpan time, TimeSpan now)
    {
        _heldAt = Later(_heldAt);
        _withinAt = Later(_withinAt);
        for (var left = _marks.Count; left > 0; left--)
        {
            var (held, at) = _marks.Dequeue();
            _marks.Enqueue((held, Later(at)));
        }

        TimeSpan Later(TimeSpan at) => at + time < now ? at + time : now;
    }

    /// <summary>Notes that the member holds everything up to <paramref name="match"/>, and a majority everything up to <paramref name="held"/>. <paramref name="bytes"/> lie between the two.</summary>
    public void Observe(long match, long held, long bytes, TimeSpan now)
    {
        (_entries, _bytes) = (Math.Max(0, held - match), bytes);
        if (_entries <= _settings.MaxLagEntries && _bytes <= _settings.MaxLagBytes)
            _withinAt = now;
        while (_marks.TryPeek(out var mark) && mark.Held <= match)
            _heldAt = _marks.Dequeue().At;
        if (match >= held)
            _heldAt = now;
        else if (_marks.Count == 0 || (_marks.Count < MostMarks && now - _markedAt >= _settings.MaxLagTime / MostMarks))
        {
            _marks.Enqueue((held, now));
            _markedAt = now;
        }
    }

    /// <summary>Names the limit that the member exceeds, for the log; null when it exceeds none.</summary>
    /// <param name="sync">What a sync takes at the majority.</param>
    public string? Excess(TimeSpan now, TimeSpan sync = default)
    {
        if (now - _heldAt >= SyncTimes.Stretch(_settings.MaxLagTime, sync))
            return $"lacks what a majority held {(now - _heldAt).TotalMilliseconds} ms ago (max-lag-time)";
        if (now - _withinAt < SyncTimes.Stretch(_settings.ElectionTimeout, sync))
            return null;
        return _entries > _settings.MaxLagEntries ? $"is {_entries} entries behind a majority (max-lag-entries)" : $"is {_bytes} bytes behind a majority (max-lag-bytes)";
    }
}
