using Actors.Wire;
using Row = System.Collections.Generic.KeyValuePair<byte[], byte[]>;

namespace Actors.Replication;

/// <summary>The keys from <paramref name="From"/> on, and before <paramref name="To"/>.</summary>
internal readonly record struct KeyRange(byte[] From, byte[] To)
{
    /// <summary>All full keys of the state machine.</summary>
    public static KeyRange OfMachine { get; } = new([StateSpace.MachineSpace], [StateSpace.MachineSpace + 1]);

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

    /// <summary>The same keys as ranges in order, of which no two touch.</summary>
    public static KeyRange[] Union(IEnumerable<KeyRange> ranges)
    {
        var union = new List<KeyRange>();
        foreach (var range in ranges.Where(each => !each.IsEmpty).OrderBy(each => each.From, Storage.BytesComparer.Instance))
        {
            if (union is not [.., var last] || Compare(last.To, range.From) < 0)
                union.Add(range);
            else if (Compare(last.To, range.To) < 0)
                union[^1] = last with { To = range.To };
        }

        return [.. union];
    }

    public static KeyRange[] ReadAll(ref ByteReader r) =>
        ByteReader.Array(ref r, 2 * sizeof(int), (ref each) => new KeyRange(each.Block().ToArray(), each.Block().ToArray()));

    public static void WriteAll(ByteWriter w, KeyRange[] ranges)
    {
        w.Int32(ranges.Length);
        foreach (var (from, to) in ranges)
        {
            w.Block(from);
            w.Block(to);
        }
    }

    /// <summary>The keys that both ranges have. The result may be empty.</summary>
    public KeyRange Within(KeyRange other) =>
        new(Compare(From, other.From) > 0 ? From : other.From, Compare(To, other.To) < 0 ? To : other.To);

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
