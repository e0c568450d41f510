using Actors.Storage;

namespace Actors.Hosting;

/// <summary>The store of a node. A person can slow down its synced writes to see the effect.</summary>
internal sealed class SlowableStore(IStore store) : IStore
{
    private long _extraTicks;

    /// <summary>How much longer each synced write takes.</summary>
    public TimeSpan Extra
    {
        get => new(Interlocked.Read(ref _extraTicks));
        set => Interlocked.Exchange(ref _extraTicks, value.Ticks);
    }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key) => store.Get(table, key);

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) => store.Scan(table, from, to);

    public long EstimateBytes(Table table, byte[] from, byte[] to) => store.EstimateBytes(table, from, to);

    public IStoreSnapshot Snapshot() => store.Snapshot();

    IStoreSnapshot IStore.SnapshotOfState() => store.SnapshotOfState();

    public void Write(WriteSet writes, bool sync)
    {
        store.Write(writes, sync);
        if (sync && Extra is { Ticks: > 0 } extra)
            Thread.Sleep(extra);
    }

    public void Dispose() => store.Dispose();
}
