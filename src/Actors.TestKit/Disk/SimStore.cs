using Actors.Membership;
using Actors.Storage;

namespace Actors.TestKit;

/// <summary>An open handle on a simulated disk. It ends when its node crashes or the disk is opened again.</summary>
internal sealed class SimStore(SimDisk disk, NodeId node) : IStore
{
    private bool _closed;

    /// <summary>True when a write or a sync has failed. All later writes are refused.</summary>
    public bool HasFailed { get; private set; }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        ObjectDisposedException.ThrowIf(_closed, this);
        var value = disk.Get(table, key);
        if (IsCold(table) && value is not null)
            disk.AwaitRow(key);
        return value;
    }

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to)
    {
        ObjectDisposedException.ThrowIf(_closed, this);
        var rows = disk.Scan(table, from, to);
        return IsCold(table) ? rows.Select(Awaited) : rows;
    }

    public long EstimateBytes(Table table, byte[] from, byte[] to) =>
        disk.ReportsSizes ? Scan(table, from, to).Sum(row => row.Key.Length + row.Value.Length) : 0;

    public IStoreSnapshot Snapshot()
    {
        ObjectDisposedException.ThrowIf(_closed, this);
        return disk.Snapshot();
    }

    public void Write(WriteSet writes, bool sync)
    {
        ObjectDisposedException.ThrowIf(_closed, this);
        if (HasFailed)
            throw new StoreFailedException($"the store of {node} failed before; open it anew");
        try
        {
            disk.Write(writes);
            if (sync)
                disk.Sync();
        }
        catch (StoreFailedException)
        {
            HasFailed = true;
            throw;
        }
    }

    bool IStore.WriteAhead(WriteSet writes, bool sync, Action<Exception?>? inserted)
    {
        if (sync || writes.Count > 0)
            Write(writes, sync);
        return inserted is null || disk.Insert(() => inserted(null));
    }

    public void Dispose() => _closed = true;

    private bool IsCold(Table table) => table is Table.State && disk.ColdReadsTake > TimeSpan.Zero;

    private KeyValuePair<byte[], byte[]> Awaited(KeyValuePair<byte[], byte[]> row)
    {
        disk.AwaitRow(row.Key);
        return row;
    }
}
