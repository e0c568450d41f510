using Actors.Replication;
using Actors.Storage;

namespace Actors.Sharding;

/// <summary>Reads the state of a range in order, a few megabytes at a time, because each scan of a state has to sort its latest changes.</summary>
/// <remarks>So a pair may be out of date when it is returned. The changes since the first page of a copy are noted.</remarks>
/// <param name="copy">The copy that reads.</param>
internal sealed class ReadAhead(long copy)
{
    private const int Bytes = 4 << 20;

    private static readonly Comparer<KeyValuePair<byte[], byte[]>> ByKey = Comparer<KeyValuePair<byte[], byte[]>>.Create((a, b) => BytesComparer.Instance.Compare(a.Key, b.Key));

    private List<KeyValuePair<byte[], byte[]>> _pairs = [];
    private byte[]? _next;      // the first key that is not in the list; null at the end of the range

    public long Copy => copy;

    /// <summary>The pairs from <paramref name="from"/> on, up to <paramref name="to"/>.</summary>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Read(byte[] from, byte[]? to, IStateReader state)
    {
        while (true)
        {
            var first = _pairs.BinarySearch(new(from, []), ByKey);
            if (first < 0)
            {
                (_pairs, _next) = Scan(from, to, state);
                first = 0;
            }

            for (var i = first; i < _pairs.Count; i++)
                yield return _pairs[i];
            if (_next is null)
                yield break;
            from = _next;
        }
    }

    /// <summary>The key from which a page of this size would scan the state. Null when it needs no scan.</summary>
    public byte[]? NextScan(byte[] from, int pageBytes)
    {
        var index = _pairs.BinarySearch(new(from, []), ByKey);
        if (index < 0)
            return from;
        for (var left = pageBytes; left >= 0 && index < _pairs.Count; index++)
            left -= _pairs[index].Key.Length + _pairs[index].Value.Length;
        return index == _pairs.Count ? _next : null;
    }

    /// <returns>The first pairs of a range, and the key after them.</returns>
    public static (List<KeyValuePair<byte[], byte[]>> Pairs, byte[]? Next) Scan(byte[] from, byte[]? to, IStateReader state)
    {
        var (pairs, left) = (new List<KeyValuePair<byte[], byte[]>>(), Bytes);
        foreach (var pair in state.Scan(from, to))
        {
            if (left <= 0)
                return (pairs, pair.Key);
            pairs.Add(pair);
            left -= pair.Key.Length + pair.Value.Length;
        }

        return (pairs, null);
    }
}
