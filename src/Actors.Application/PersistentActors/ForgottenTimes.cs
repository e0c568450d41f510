using Actors.Wire;

namespace Actors.Persistence;

/// <summary>A few ranges that cover the times of all ids that a <see cref="RequestMemory"/> has forgotten.</summary>
/// <remarks>
/// One range would be safe too. But after a clock was a day ahead, it would cover the whole next day.
/// Ranges only grow and merge, so the clock decides only which other times they cover too.
/// </remarks>
internal sealed class ForgottenTimes
{
    public const int MaxRanges = 32;

    private const int RangeBytes = 2 * sizeof(long);

    private readonly List<Range> _ranges = [];      // sorted, and apart from each other

    /// <summary>0 when nothing is forgotten.</summary>
    public long Newest => _ranges.Count > 0 ? _ranges[^1].Last : 0;

    /// <summary>Reads the end of a snapshot. Version 0.2.0 writes no ranges, so it may have forgotten any time up to the newest.</summary>
    public static ForgottenTimes Read(ref ByteReader reader, long newest)
    {
        var times = new ForgottenTimes();
        if (reader.Remaining == 0)
        {
            if (newest > 0)
                times._ranges.Add(new Range(0, newest));
            return times;
        }

        var previous = -1L;
        for (var left = reader.Count(RangeBytes); left > 0; left--)
        {
            var range = new Range(reader.Int64(), reader.Int64());
            if (range.First <= previous || range.Last < range.First)
                throw new MalformedException("its forgotten times are out of order");
            times._ranges.Add(range);
            previous = range.Last;
        }

        return times.Newest == newest ? times : throw new MalformedException("its forgotten times do not end with the newest one");
    }

    public void Write(ByteWriter writer)
    {
        writer.Int32(_ranges.Count);
        foreach (var range in _ranges)
        {
            writer.Int64(range.First);
            writer.Int64(range.Last);
        }
    }

    public bool Contains(long time) => IndexAfter(time) is > 0 and var next && time <= _ranges[next - 1].Last;

    public void Add(long time, long now)
    {
        if (Contains(time))
            return;
        _ranges.Insert(IndexAfter(time), new Range(time, time));
        while (_ranges.Count > MaxRanges)
        {
            var next = CheapestGap(now);
            _ranges[next - 1] = _ranges[next - 1] with { Last = _ranges[next].Last };
            _ranges.RemoveAt(next);
        }
    }

    /// <summary>The number of ranges that begin at this time or before it.</summary>
    private int IndexAfter(long time)
    {
        var index = _ranges.Count;
        while (index > 0 && _ranges[index - 1].First > time)
            index--;
        return index;
    }

    /// <summary>The index of the range behind the gap to close. The gap is on the side of the present that has more ranges.</summary>
    /// <remarks>
    /// A closed gap in the future refuses requests when its time comes, so the shortest one goes. A gap in the past matters only if the
    /// clock is ahead. The jump has then left a gap that is long for its age, while a rarely used entity has longer but older ones.
    /// </remarks>
    private int CheapestGap(long now)
    {
        var begun = IndexAfter(now);
        var isInPast = begun > _ranges.Count / 2;
        var (from, to) = isInPast ? (1, begun) : (begun + 1, _ranges.Count);
        var (cheapest, lowestCost) = (from, double.MaxValue);
        for (var next = from; next < to; next++)
        {
            double length = _ranges[next].First - _ranges[next - 1].Last;
            var cost = isInPast ? length / (now - _ranges[next].First + 1) : length;
            if (cost < lowestCost)
                (cheapest, lowestCost) = (next, cost);
        }

        return cheapest;
    }

    /// <summary>In milliseconds, with both ends.</summary>
    private readonly record struct Range(long First, long Last);
}
