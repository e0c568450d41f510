using Row = System.Collections.Generic.KeyValuePair<byte[], byte[]>;

namespace Actors.Replication;

/// <summary>The keys from <paramref name="From"/> on, and before <paramref name="To"/>.</summary>
internal readonly record struct KeyRange(byte[] From, byte[] To)
{
    public bool IsEmpty => Compare(From, To) >= 0;

    public static int Compare(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b) => a.SequenceCompareTo(b);

    /// <summary>The keys of a scan; null as soon as its rows are over a limit.</summary>
    public static List<byte[]>? KeysOfFew(IEnumerable<Row> scan, int maxRows, long maxBytes)
    {
        var keys = new List<byte[]>();
        var bytes = 0L;
        foreach (var (key, value) in scan)
        {
            keys.Add(key);
            bytes += key.Length + value.Length;
            if (keys.Count > maxRows || bytes > maxBytes)
                return null;
        }

        return keys;
    }

    public bool Contains(ReadOnlySpan<byte> key) => Compare(key, From) >= 0 && Compare(key, To) < 0;

    /// <summary>Scans the parts of this range outside the holes. Each part is opened when the enumeration reaches it.</summary>
    public IEnumerable<Row> ScanAround(KeyRange[] holes, Func<KeyRange, IEnumerable<Row>> scan) => Without(holes).SelectMany(scan);

    private IEnumerable<KeyRange> Without(KeyRange[] holes)
    {
        var from = From;
        foreach (var hole in holes.OrderBy(hole => hole.From, Storage.BytesComparer.Instance))
        {
            if (Compare(hole.From, To) >= 0)
                break;
            if (Compare(from, hole.From) < 0)
                yield return new(from, hole.From);
            if (Compare(from, hole.To) < 0)
                from = hole.To;
        }

        if (Compare(from, To) < 0)
            yield return new(from, To);
    }
}
