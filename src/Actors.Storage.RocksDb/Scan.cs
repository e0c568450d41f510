using System.Collections;
using System.Runtime.InteropServices;
using RocksDbSharp;

namespace Actors.Storage;

/// <summary>One pass over a range of a table. It shows the table at the time of its creation, or of its snapshot.</summary>
internal sealed class Scan : SafeHandle, IEnumerable<KeyValuePair<byte[], byte[]>>, IEnumerator<KeyValuePair<byte[], byte[]>>
{
    private readonly Database _database;
    private readonly StoreSnapshot? _snapshot;
    private readonly Func<RocksDbException, StoreFailedException> _failed;
    private readonly IntPtr _options;
    private readonly Table _table;
    private readonly byte[] _to;        // pinned, because the native iterator reads it while it exists
    private byte[] _position;           // where the last step began
    private long _skipped;              // the tombstones of that step
    private bool _given;
    private bool _started;

    public Scan(Database database, Table table, byte[] from, byte[]? to, StoreSnapshot? snapshot, Func<RocksDbException, StoreFailedException> failed)
        : base(IntPtr.Zero, ownsHandle: true)
    {
        var counted = false;
        database.DangerousAddRef(ref counted);
        _database = database;
        _failed = failed;
        _table = table;
        _position = from;
        _options = Native.Instance.rocksdb_readoptions_create();
        if (snapshot is not null)
        {
            var held = false;
            snapshot.DangerousAddRef(ref held);
            _snapshot = snapshot;
            Native.Instance.rocksdb_readoptions_set_snapshot(_options, snapshot.DangerousGetHandle());
            Native.Instance.rocksdb_readoptions_set_fill_cache(_options, 0);      // a backup would evict what the clients read
        }

        _to = GC.AllocateUninitializedArray<byte>(to?.Length ?? 0, pinned: true);
        to?.CopyTo(_to, 0);
        if (to is not null)
            Native.Instance.rocksdb_readoptions_set_iterate_upper_bound(_options, Marshal.UnsafeAddrOfPinnedArrayElement(_to, 0), (nuint)_to.Length);
        SetHandle(Native.Instance.rocksdb_create_iterator_cf(database.DangerousGetHandle(), _options, database[table].Handle));
        var skippedBefore = Tombstones.SkippedByThread;
        Native.Instance.rocksdb_iter_seek(handle, from, (nuint)from.Length);
        _skipped = Tombstones.SkippedByThread - skippedBefore;
    }

    public override bool IsInvalid => handle == IntPtr.Zero;

    public KeyValuePair<byte[], byte[]> Current { get; private set; }

    object IEnumerator.Current => Current;

    /// <summary>Returns this object. A scan can be enumerated only once.</summary>
    public IEnumerator<KeyValuePair<byte[], byte[]>> GetEnumerator()
    {
        if (_given)
            throw new InvalidOperationException("a scan can be enumerated only once: call Scan again");
        _given = true;
        return this;
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <exception cref="StoreFailedException">The data is damaged.</exception>
    public bool MoveNext()
    {
        if (IsClosed)
            return false;
        if (_started)
        {
            var skippedBefore = Tombstones.SkippedByThread;
            Native.Instance.rocksdb_iter_next(handle);
            _skipped = Tombstones.SkippedByThread - skippedBefore;
            _position = Current.Key;
        }

        _started = true;
        if (Native.Instance.rocksdb_iter_valid(handle) != 0)
        {
            Current = new KeyValuePair<byte[], byte[]>(Native.Instance.rocksdb_iter_key(handle), Native.Instance.rocksdb_iter_value(handle));
            CountTombstones(upTo: Current.Key);
            return true;
        }

        CountTombstones(upTo: _to.Length > 0 ? _to : null);
        try
        {
            Native.Instance.rocksdb_iter_get_error(handle);     // an iterator also ends when it finds damage, so check for an error
        }
        catch (RocksDbException e)
        {
            throw _failed(e);
        }
        finally
        {
            Dispose();
        }

        return false;
    }

    public void Reset() => throw new NotSupportedException("a scan can be enumerated once");

    protected override bool ReleaseHandle()
    {
        Native.Instance.rocksdb_iter_destroy(handle);
        Native.Instance.rocksdb_readoptions_destroy(_options);
        _snapshot?.DangerousRelease();
        _database.DangerousRelease();
        return true;
    }

    private void CountTombstones(byte[]? upTo)
    {
        if (_skipped > 0)
            _database.Tombstones.OnSkipped(_skipped, _table, _position, upTo);
    }
}
