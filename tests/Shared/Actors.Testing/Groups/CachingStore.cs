using Actors.Storage;

namespace Actors.Testing;

/// <summary>A store in memory that counts the rows which a disk would have to read.</summary>
internal sealed class CachingStore : IStore
{
    private readonly InMemoryStore _rows = new();
    private readonly HashSet<byte[]> _cached = new(BytesComparer.Instance);

    /// <summary>The rows that were read since the cache was emptied. Each counts once.</summary>
    public int Misses => _cached.Count;

    public void EmptyCache() => _cached.Clear();

    public byte[]? Get(Table table, ReadOnlySpan<byte> key) =>
        _rows.Get(table, key) is { } value ? Cache(new(key.ToArray(), value)).Value : null;

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) =>
        _rows.Scan(table, from, to).Select(Cache);

    public IStoreSnapshot Snapshot() => _rows.Snapshot();

    public void Write(WriteSet writes, bool sync) => _rows.Write(writes, sync);

    public void Dispose() => _rows.Dispose();

    private KeyValuePair<byte[], byte[]> Cache(KeyValuePair<byte[], byte[]> row)
    {
        _cached.Add(row.Key);
        return row;
    }
}
