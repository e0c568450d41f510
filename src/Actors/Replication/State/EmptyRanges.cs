using static Actors.Replication.KeyRange;

namespace Actors.Replication;

/// <summary>Remembers where scans have found no rows, so that later scans need not walk over the store's tombstones there.</summary>
/// <remarks>
/// A queue is scanned from its start, and all its deleted rows lie before the first live one. This is only a cache: a scan gives the same
/// rows without it, so it may differ between replicas.
/// </remarks>
internal sealed class EmptyRanges
{
    private const int Capacity = 512;
    private const int MaxKeyBytes = 2 << 10;

    /// <summary>A new iterator costs about as much as a walk over so many tombstones.</summary>
    private const int WorthASeek = 16;

    /// <summary>A scan looks at so many gaps. Most scans end early, and the others read many rows anyway.</summary>
    private const int GapsPerScan = 32;

    private readonly List<Gap> _gaps = [];      // in order; no two overlap or touch
    private long _scans;

    /// <summary>Grows whenever a row may have appeared. What an earlier scan finds then counts no longer.</summary>
    public long Version { get; private set; }

    /// <summary>The first key from <paramref name="from"/> on that may have a row.</summary>
    public byte[] Skip(byte[] from)
    {
        _scans++;
        if (Find(from, out _) is not { } gap)
            return from;
        gap.UsedAt = _scans;
        return gap.Keys.To;
    }

    /// <summary>The gaps that a scan should jump over.</summary>
    public KeyRange[] Within(KeyRange range)
    {
        KeyRange[] holes = [];
        var first = FirstEndingFrom(range.From);
        for (var i = first; i < Math.Min(_gaps.Count, first + GapsPerScan) && Compare(_gaps[i].Keys.From, range.To) < 0; i++)
        {
            if (_gaps[i].Tombstones >= WorthASeek)
                holes = [.. holes, _gaps[i].Keys];
        }

        return holes;
    }

    /// <summary>Notes a range without rows, and joins it with its neighbours.</summary>
    public void Add(KeyRange range, long tombstones = 0)
    {
        if (range.IsEmpty || Math.Max(range.From.Length, range.To.Length) > MaxKeyBytes)
            return;
        var (from, to) = range;
        var place = FirstEndingFrom(from);
        while (place < _gaps.Count && Compare(_gaps[place].Keys.From, to) <= 0)
        {
            var other = _gaps[place];
            from = Compare(other.Keys.From, from) < 0 ? other.Keys.From : from;
            to = Compare(other.Keys.To, to) > 0 ? other.Keys.To : to;
            tombstones += other.Tombstones;
            _gaps.RemoveAt(place);
        }

        _gaps.Insert(place, new Gap(new(from, to), tombstones) { UsedAt = _scans });
        if (_gaps.Count > Capacity)
            EvictHalf();
    }

    public void OnInserted(byte[] key)
    {
        Version++;
        if (Find(key, out var place) is not { } gap)
            return;
        _gaps.RemoveAt(place);
        var half = gap.Tombstones / 2;
        Add(new(gap.Keys.From, key), gap.Tombstones - half);
        if (half > 0)
            Add(new([.. key, 0], gap.Keys.To), half);
    }

    public void OnDeleted(byte[] key)
    {
        var place = FirstEndingFrom(key);
        var followsGap = place < _gaps.Count && Compare(_gaps[place].Keys.To, key) == 0;
        if (followsGap)
            Add(new(key, [.. key, 0]), tombstones: 1);
    }

    public void Clear()
    {
        Version++;
        _gaps.Clear();
    }

    private Gap? Find(byte[] key, out int place)
    {
        place = FirstEndingFrom(key);
        return place < _gaps.Count && _gaps[place].Keys.Contains(key) ? _gaps[place] : null;
    }

    private int FirstEndingFrom(byte[] key)
    {
        var low = 0;
        var high = _gaps.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Compare(_gaps[middle].Keys.To, key) < 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    // A gap with many tombstones is dear to find again, so it stays longer without a use.
    private void EvictHalf()
    {
        var evicted = _gaps.OrderBy(gap => gap.UsedAt + gap.Tombstones).Take(Capacity / 2).ToHashSet();
        _gaps.RemoveAll(evicted.Contains);
    }

    /// <param name="tombstones">An estimate, from the deletions of this run.</param>
    private sealed class Gap(KeyRange keys, long tombstones)
    {
        public KeyRange Keys => keys;

        public long Tombstones => tombstones;

        public long UsedAt { get; set; }
    }
}
