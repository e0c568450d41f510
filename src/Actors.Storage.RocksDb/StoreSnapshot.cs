using System.Runtime.InteropServices;
using RocksDbSharp;

namespace Actors.Storage;

/// <summary>A native snapshot. It is released after it is disposed and its last scan has ended. The database stays open until then.</summary>
internal sealed class StoreSnapshot : SafeHandle, IStoreSnapshot
{
    private readonly Database _database;
    private readonly Func<RocksDbException, StoreFailedException> _failed;
    private readonly ReadOptions _options = new();

    public StoreSnapshot(Database database, Func<RocksDbException, StoreFailedException> failed) : base(IntPtr.Zero, ownsHandle: true)
    {
        var counted = false;
        database.DangerousAddRef(ref counted);
        _database = database;
        _failed = failed;
        SetHandle(Native.Instance.rocksdb_create_snapshot(database.DangerousGetHandle()));
        Native.Instance.rocksdb_readoptions_set_snapshot(_options.Handle, handle);
    }

    public override bool IsInvalid => handle == IntPtr.Zero;

    /// <inheritdoc/>
    /// <exception cref="StoreFailedException">The data is damaged, or the disk is failing. Thrown while enumerating.</exception>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to)
    {
        ArgumentNullException.ThrowIfNull(from);
        return new Scan(_database, table, from, to, this, _failed);
    }

    byte[]? IStoreSnapshot.Get(Table table, byte[] key)
    {
        var isHeld = false;
        DangerousAddRef(ref isHeld);
        try
        {
            return _database.Get(table, key, _options);
        }
        catch (RocksDbException e)
        {
            throw _failed(e);
        }
        finally
        {
            DangerousRelease();
        }
    }

    protected override bool ReleaseHandle()
    {
        Native.Instance.rocksdb_release_snapshot(_database.DangerousGetHandle(), handle);
        _database.DangerousRelease();
        return true;
    }
}
