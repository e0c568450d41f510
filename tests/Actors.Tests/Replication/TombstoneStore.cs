using Actors.Storage;

namespace Actors.Tests.ReplicationTests;

/// <summary>A store that never compacts. It counts the rows and the tombstones that its reads pass.</summary>
internal sealed class TombstoneStore : IStore
{
    private readonly InMemoryStore _rows = new();
    private readonly SortedSet<byte[]> _everWritten = new(BytesComparer.Instance);

    public long Steps { get; private set; }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        Steps++;
        return _rows.Get(table, key);
    }

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to)
    {
        foreach (var key in _everWritten.GetViewBetween(from, to).Where(key => !key.AsSpan().SequenceEqual(to)))
        {
            if (Get(table, key) is { } value)
                yield return new(key, value);
        }
    }

    public void Write(WriteSet writes, bool sync)
    {
        _rows.Write(writes, sync);
        _everWritten.UnionWith(writes.Operations.Select(operation => operation.Key.ToArray()));
    }

    public IStoreSnapshot Snapshot() => _rows.Snapshot();

    public void Dispose() => _rows.Dispose();
}
