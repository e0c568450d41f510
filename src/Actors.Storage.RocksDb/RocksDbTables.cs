using RocksDbSharp;

namespace Actors.Storage;

/// <summary>One RocksDB database for each data folder, with one column family for each table.</summary>
/// <remarks>
/// Memory: 16 MiB for the read cache, and 32 MiB for data that is not in table files yet, or 66 MiB while the disk is slow. All databases of a process share two background threads.
/// </remarks>
internal sealed class RocksDbTables : ITables
{
    private const ulong MiB = 1024 * 1024;

    private static readonly string[] Names = ["meta", "log", "state"];   // in the order of Table
    private static readonly WriteOptions Synced = new WriteOptions().SetSync(true);
    private static readonly WriteOptions Unsynced = new WriteOptions().SetSync(false);
    private static readonly WriteOptions Unlogged = new WriteOptions().DisableWal(1);

    private readonly string _folder;
    private readonly Database _database;
    private readonly bool _isLogged;
    private readonly WriteBatch _batch = new();     // every write clears and reuses it

    /// <param name="folder">The data folder, for messages.</param>
    /// <param name="path">The database, which exists.</param>
    /// <param name="isLogged">True when writes go to RocksDB's own log first. Otherwise a crash loses all that were not flushed.</param>
    /// <exception cref="RocksDbException">The database is damaged, or the disk is full or failing.</exception>
    public RocksDbTables(string folder, string path, bool isLogged)
    {
        (_folder, _isLogged) = (folder, isLogged);
        _database = new Database(Open(path, create: false), Names);
    }

    /// <summary>Creates an empty database.</summary>
    public static void Create(string path) => Open(path, create: true).Dispose();

    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        try
        {
            return _database.Get(table, key);
        }
        catch (RocksDbException e)
        {
            throw ReadFailed(e);
        }
    }

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) => new Scan(_database, table, from, to, snapshot: null, ReadFailed);

    public long EstimateBytes(Table table, byte[] from, byte[] to) => _database.EstimateBytes(table, from, to);

    public IStoreSnapshot Snapshot() => new StoreSnapshot(_database, ReadFailed);

    public void Write(WriteSet writes, bool sync)
    {
        _batch.Clear();
        var operations = writes.Operations;
        for (var i = 0; i < operations.Count; i++)
            Add(operations[i]);
        _database.Write(_batch, !_isLogged ? Unlogged : sync ? Synced : Unsynced);
    }

    public void Flush() => _database.Flush();

    /// <summary>Closes the database, after the running scans have ended.</summary>
    public void Dispose()
    {
        _database.Dispose();
        _batch.Dispose();
    }

    private unsafe void Add(WriteSet.Operation operation)
    {
        var table = _database[operation.Table];
        var key = operation.Key.Span;
        var value = operation.Value.Span;
        switch (operation.Kind)
        {
            case WriteSet.Kind.Put:
                _batch.Put(key, value, table);
                break;
            case WriteSet.Kind.Delete:
                _batch.Delete(key, table);
                break;
            case WriteSet.Kind.DeleteRange:
                // RocksDB refuses a range whose end is before its start, but only after the range is in the log.
                if (key.SequenceCompareTo(value) < 0)
                {
                    fixed (byte* from = key)
                    fixed (byte* to = value)
                        _batch.DeleteRange(from, (ulong)key.Length, to, (ulong)value.Length, table);
                }

                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation.Kind, "unknown kind of operation");
        }
    }

    private StoreFailedException ReadFailed(RocksDbException e) => new($"data folder {_folder}: read failed: {e.Message.ReplaceLineEndings(" ").Trim()}", e);

    private static RocksDb Open(string path, bool create)
    {
        var options = new DbOptions()
            .SetCreateIfMissing(create)
            .SetCreateMissingColumnFamilies(create)
            .SetParanoidChecks(true)
            .SetWalRecoveryMode(Recovery.TolerateCorruptedTailRecords)  // this mode mistakes some damage for a torn tail, but RocksDbLogs finds that
            .SetMaxTotalWalSize(64 * MiB)           // limits the time of a recovery: a rarely written table keeps old logs alive
            .SetDbWriteBufferSize(32 * MiB)
            .SetMaxManifestFileSize(4 * MiB)
            .SetMaxOpenFiles(256)
            .SetBytesPerSync(MiB)                   // writes tables steadily, so that a log sync need not wait for a whole table
            .SetInfoLogLevel(InfoLogLevel.Warn)
            .SetKeepLogFileNum(2)
            .SetMaxLogFileSize(MiB)
            .SetStatsDumpPeriodSec(0);
        Native.Instance.rocksdb_options_set_max_background_jobs(options.Handle, 2);
        Native.Instance.rocksdb_options_set_stats_persist_period_sec(options.Handle, 0);
        Native.Instance.rocksdb_options_set_track_and_verify_wals_in_manifest(options.Handle, 1);
        Native.Instance.rocksdb_options_set_avoid_flush_during_shutdown(options.Handle, 1);     // a start after a stop is the same as after a crash

        var blocks = Cache.CreateLru(16 * MiB);
        return RocksDb.Open(options, path, new ColumnFamilies(TableOptions(blocks, MiB))
        {
            { Names[(int)Table.Meta], TableOptions(blocks, MiB) },
            { Names[(int)Table.Log], Queue(TableOptions(blocks, 16 * MiB)) },
            { Names[(int)Table.State], TableOptions(blocks, 16 * MiB, BloomFilterPolicy.Create(bits_per_key: 10)) },
        });
    }

    private static ColumnFamilyOptions TableOptions(Cache blocks, ulong writeBuffer, BloomFilterPolicy? filter = null)
    {
        var format = new BlockBasedTableOptions().SetBlockCache(blocks).SetCacheIndexAndFilterBlocks(true).SetPinL0FilterAndIndexBlocksInCache(true);
        if (filter is not null)
            format.SetFilterPolicy(filter);
        return new ColumnFamilyOptions()
            .SetBlockBasedTableFactory(format)
            .SetCompression(Compression.No)         // several nodes may share a machine, where processor time is scarcer than disk space
            .SetWriteBufferSize(writeBuffer)
            .SetMaxWriteBufferNumber(2);
    }

    /// <summary>Options for logs, which grow at one end and are cut at the other. Files are merged late, when most of their entries have been cut.</summary>
    /// <remarks>Every file has entries of several groups, so none can move down a level without a merge. With the default, a merge at four files, each entry was written 1.6 times more.</remarks>
    private static ColumnFamilyOptions Queue(ColumnFamilyOptions options) => options
        .SetLevel0FileNumCompactionTrigger(32)
        .SetLevel0SlowdownWritesTrigger(64)
        .SetLevel0StopWritesTrigger(96)
        .SetMaxBytesForLevelBase(1024 * MiB);
}
