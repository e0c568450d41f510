namespace Actors.Storage;

/// <summary>A store that keeps some keys in memory only: those whose first byte is <see cref="Mark"/> or above. All other keys go to the durable store.</summary>
/// <remarks>A range must be of one kind. Its first key decides of which. A write with only volatile keys is not synced.</remarks>
internal sealed class VolatileStore(IStore durable) : IStore
{
    /// <summary>This bit is set in the first byte of volatile keys, and only there.</summary>
    public const byte Mark = 0x80;

    private readonly InMemoryStore _memory = new();

    public byte[]? Get(Table table, ReadOnlySpan<byte> key) => Holder(key).Get(table, key);

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) => Holder(from).Scan(table, from, to);

    public long EstimateBytes(Table table, byte[] from, byte[] to) => durable.EstimateBytes(table, from, to);

    public IStoreSnapshot Snapshot() => new Both(durable.Snapshot(), _memory.Snapshot());

    IStoreSnapshot IStore.SnapshotOfState() => new Both(durable.SnapshotOfState(), _memory.Snapshot());

    IStore IStore.InsertedState(byte[] prefix) => IsVolatile(prefix) ? this : durable.InsertedState(prefix);

    public void Write(WriteSet writes, bool sync)
    {
        if (WriteVolatilePart(writes) is { } kept)
            durable.Write(kept, sync);
    }

    bool IStore.WriteAhead(WriteSet writes, bool sync, Action<Exception?>? inserted)
    {
        // Even a write without durable rows must not be reported before earlier ones.
        var kept = WriteVolatilePart(writes);
        return durable.WriteAhead(kept ?? new WriteSet(), sync && kept is not null, inserted);
    }

    public void Dispose() => durable.Dispose();

    /// <summary>Returns the durable part. Null when all operations are volatile.</summary>
    private WriteSet? WriteVolatilePart(WriteSet writes)
    {
        if (!writes.Operations.Any(o => IsVolatile(o.Key.Span)))
            return writes;
        var (kept, forgotten) = (new WriteSet(), new WriteSet());
        foreach (var operation in writes.Operations)
            (IsVolatile(operation.Key.Span) ? forgotten : kept).Add(operation);
        _memory.Write(forgotten, sync: false);
        return kept.Count > 0 ? kept : null;
    }

    private IStore Holder(ReadOnlySpan<byte> key) => IsVolatile(key) ? _memory : durable;

    private static bool IsVolatile(ReadOnlySpan<byte> key) => key.Length > 0 && key[0] >= Mark;

    private sealed class Both(IStoreSnapshot durable, IStoreSnapshot memory) : IStoreSnapshot
    {
        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) => (IsVolatile(from) ? memory : durable).Scan(table, from, to);

        byte[]? IStoreSnapshot.Get(Table table, byte[] key) => (IsVolatile(key) ? memory : durable).Get(table, key);

        public void Dispose()
        {
            durable.Dispose();
            memory.Dispose();
        }
    }
}
