using System.Buffers.Binary;

namespace Actors.Storage;

/// <summary>Where in the write-ahead log the value of each key is. A key ends in a number of 8 bytes, as those of log entries do.</summary>
/// <remarks>Keys that differ only in their number share the rest. So an entry takes 16 bytes of memory, and the next number is added in constant time.</remarks>
internal sealed class LogIndex
{
    public const int NumberBytes = 8;

    /// <summary>The memory of a key: its entry, and the copy of it in a snapshot.</summary>
    public const int BytesPerKey = 32;

    private readonly List<Series> _series = [];     // in the order of their heads
    private Series? _recent;

    /// <summary>The number of keys. A copy does not keep it.</summary>
    public long Count { get; private set; }

    public void Put(ReadOnlySpan<byte> key, LogPlace place)
    {
        var head = Split(key, out var number);
        if (_recent is null || !head.SequenceEqual(_recent.Head))
        {
            var at = IndexOf(head);
            if (at == _series.Count || !head.SequenceEqual(_series[at].Head))
                _series.Insert(at, new Series(head.ToArray(), new()));
            _recent = _series[at];
        }

        Count -= _recent.Count;
        _recent.Put(number, place);
        Count += _recent.Count;
    }

    public LogPlace? Find(ReadOnlySpan<byte> key)
    {
        var head = Split(key, out var number);
        var at = IndexOf(head);
        return at < _series.Count && head.SequenceEqual(_series[at].Head) ? _series[at].Find(number) : null;
    }

    public void Remove(ReadOnlySpan<byte> key) => Remove(key, [.. key, 0]);

    /// <summary>Removes the keys from <paramref name="from"/> (inclusive) to <paramref name="to"/> (exclusive).</summary>
    public void Remove(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        if (from.SequenceCompareTo(to) >= 0)
            return;
        for (var i = _series.Count - 1; i >= 0; i--)
        {
            var series = _series[i];
            Count -= series.Count;
            series.Remove(series.At(from), series.At(to));
            Count += series.Count;
            if (series.Count > 0)
                continue;
            _series.RemoveAt(i);
            _recent = null;
        }
    }

    /// <summary>A copy of a part. A null <paramref name="to"/> means to the end.</summary>
    public LogIndex Copy(ReadOnlySpan<byte> from, byte[]? to)
    {
        var copy = new LogIndex();
        foreach (var series in _series)
        {
            var (begin, end) = (series.At(from), to is null ? series.Count : series.At(to));
            if (begin < end)
                copy._series.Add(series.Copy(begin, end));
        }

        return copy;
    }

    /// <summary>All keys in ascending order. The index must not change meanwhile.</summary>
    public IEnumerable<(byte[] Key, LogPlace Place)> All()
    {
        // The numbers of one series may lie between those of another, when the head of one begins with that of the other.
        var next = new PriorityQueue<(Series Series, int At), byte[]>(_series.Count, BytesComparer.Instance);
        foreach (var series in _series)
            next.Enqueue((series, 0), series.KeyAt(0));
        while (next.TryDequeue(out var first, out var key))
        {
            yield return (key, first.Series.PlaceAt(first.At));
            if (first.At + 1 < first.Series.Count)
                next.Enqueue((first.Series, first.At + 1), first.Series.KeyAt(first.At + 1));
        }
    }

    /// <summary>The lowest place of all keys, or null when there are none.</summary>
    public LogPlace? Oldest()
    {
        LogPlace? oldest = null;
        foreach (var series in _series)
        {
            for (var i = 0; i < (series.IsAppendedOnly ? 1 : series.Count); i++)
            {
                if (oldest is null || series.PlaceAt(i).Value < oldest.Value.Value)
                    oldest = series.PlaceAt(i);
            }
        }

        return oldest;
    }

    private static ReadOnlySpan<byte> Split(ReadOnlySpan<byte> key, out ulong number)
    {
        number = BinaryPrimitives.ReadUInt64BigEndian(key[^NumberBytes..]);
        return key[..^NumberBytes];
    }

    private int IndexOf(ReadOnlySpan<byte> head)
    {
        var (low, high) = (0, _series.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_series[middle].Head.AsSpan().SequenceCompareTo(head) < 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    /// <summary>The keys with one head, in the order of their numbers.</summary>
    private sealed class Series(byte[] head, PagedList<(ulong Number, LogPlace Place)> entries)
    {
        public byte[] Head => head;

        public int Count => entries.Count;

        /// <summary>True while the places ascend with the numbers, as in a replicated log. The first key is then the oldest.</summary>
        public bool IsAppendedOnly { get; private set; } = true;

        public LogPlace PlaceAt(int index) => entries[index].Place;

        public byte[] KeyAt(int index)
        {
            var key = new byte[head.Length + NumberBytes];
            head.CopyTo(key, 0);
            BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(head.Length), entries[index].Number);
            return key;
        }

        public LogPlace? Find(ulong number)
        {
            var at = IndexOf(number);
            return at < Count && entries[at].Number == number ? entries[at].Place : null;
        }

        public void Put(ulong number, LogPlace place)
        {
            var at = IndexOf(number);
            IsAppendedOnly &= at == Count && (at == 0 || PlaceAt(at - 1).Value <= place.Value);
            if (at < Count && entries[at].Number == number)
            {
                entries[at].Place = place;
                return;
            }

            entries.Insert(at, (number, place));
        }

        public void Remove(int from, int to) => entries.Remove(from, to);

        public Series Copy(int from, int to) => new(head, entries.Copy(from, to)) { IsAppendedOnly = IsAppendedOnly };

        /// <summary>The index of the first key that is not below <paramref name="bound"/>.</summary>
        public int At(ReadOnlySpan<byte> bound)
        {
            if (head.AsSpan().SequenceCompareTo(bound) >= 0)
                return 0;
            if (!bound.StartsWith(head))
                return Count;
            var rest = bound[head.Length..];
            Span<byte> number = stackalloc byte[NumberBytes];
            number.Clear();
            rest[..Math.Min(rest.Length, NumberBytes)].CopyTo(number);
            var at = IndexOf(BinaryPrimitives.ReadUInt64BigEndian(number));
            return rest.Length > NumberBytes && at < Count && KeyAt(at).AsSpan().SequenceCompareTo(bound) < 0 ? at + 1 : at;
        }

        private int IndexOf(ulong number)
        {
            if (Count == 0 || entries[^1].Number < number)
                return Count;
            var (low, high) = (0, Count - 1);
            while (low < high)
            {
                var middle = (low + high) / 2;
                if (entries[middle].Number < number)
                    low = middle + 1;
                else
                    high = middle;
            }

            return low;
        }
    }
}
