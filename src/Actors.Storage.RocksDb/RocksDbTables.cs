using System.Text;
using RocksDbSharp;

namespace Actors.Storage;

/// <summary>One RocksDB database for each data folder, with one column family for each table.</summary>
/// <remarks>
/// A <see cref="MemoryBudget"/> bounds the read cache and the rows that are not in table files yet. All databases of a process share two
/// background threads.
/// </remarks>
internal sealed class RocksDbTables : ITables
{
    private const ulong MiB = 1024 * 1024;
    private const ulong ManifestBytes = 4 * MiB;

    /// <summary>A deleted range of state with so many bytes is worth a compaction.</summary>
    private const long LargeRangeBytes = 4 << 20;

    private static readonly string[] Names = ["meta", "log", "state"];   // in the order of Table
    private static readonly WriteOptions Synced = new WriteOptions().SetSync(true);
    private static readonly WriteOptions Unsynced = new WriteOptions().SetSync(false);
    private static readonly WriteOptions Unlogged = new WriteOptions().DisableWal(1);

    private readonly string _folder;
    private readonly Database _database;
    private readonly UncompressedSizes[] _sizes;    // in the order of Table
    private readonly bool _isLogged;
    private readonly Lock _flushing = new();
    private readonly List<(byte[] From, byte[] To)> _largeRanges = [];      // that the present write deletes
    private readonly WriteBatch _batch = new();     // every write clears and reuses it
    private long _cutEntryBytes;

    /// <param name="folder">The data folder, for messages.</param>
    /// <param name="path">The database, which exists.</param>
    /// <param name="isLogged">True when writes go to RocksDB's own log first. Otherwise a crash loses all that were not flushed.</param>
    /// <param name="memory">The memory of the node.</param>
    /// <param name="reserve">The free space that flushes and compactions can count on; null when it is not known.</param>
    /// <exception cref="RocksDbException">The database is damaged, or the disk is full or failing.</exception>
    public RocksDbTables(string folder, string path, bool isLogged, MemoryBudget memory, long? reserve = null)
    {
        (_folder, Path, _isLogged) = (folder, path, isLogged);
        _database = new Database(Open(path, create: false, memory, reserve), Names);
        _sizes = [.. Enum.GetValues<Table>().Select(table => new UncompressedSizes(_database, table, path))];
    }

    /// <summary>Raised after a write has deleted a large range of <see cref="Table.State"/>.</summary>
    public event Action<byte[], byte[]>? LargeRangeDeleted;

    /// <summary>The folder of the database.</summary>
    public string Path { get; }

    public Database Database => _database;

    /// <summary>About how many stored bytes of <see cref="Table.Log"/> this run has deleted as ranges.</summary>
    public long CutEntryBytes => Volatile.Read(ref _cutEntryBytes);

    /// <summary>Creates an empty database.</summary>
    public static void Create(string path) => Open(path, create: true, MemoryBudget.Default, reserve: null).Dispose();

    /// <summary>RocksDB's C interface gives the code of an error only as the first word of its text.</summary>
    public static bool IsCorruption(Exception e) => e is RocksDbException && e.Message.StartsWith("Corruption", StringComparison.Ordinal);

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

    public long EstimateBytes(Table table, byte[] from, byte[] to) => _sizes[(int)table].Estimate(from, to);

    public IStoreSnapshot Snapshot() => new StoreSnapshot(_database, ReadFailed);

    public void Write(WriteSet writes, bool sync)
    {
        _batch.Clear();
        var operations = writes.Operations;
        for (var i = 0; i < operations.Count; i++)
            Add(operations[i]);
        _database.Write(_batch, !_isLogged ? Unlogged : sync ? Synced : Unsynced);
        foreach (var (from, to) in _largeRanges)
            LargeRangeDeleted?.Invoke(from, to);
        _largeRanges.Clear();
    }

    public void Flush()
    {
        using var flushing = _flushing.EnterScope();
        _database.Flush();
        ManifestLength.Note(Path);
    }

    /// <summary>Flushes, and begins a new manifest. The old one names the first and the last key of files that are gone.</summary>
    public void RenewManifest()
    {
        using var nothing = new WriteBatch();
        nothing.Delete([], _database[Table.Meta]);       // a flush without rows would not write to the manifest
        _database.LimitManifest(1);
        _database.Write(nothing, _isLogged ? Unsynced : Unlogged);
        Flush();
        _database.LimitManifest(ManifestBytes);
    }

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
                    if (operation.Table is Table.State && EstimateBytes(Table.State, key.ToArray(), value.ToArray()) >= LargeRangeBytes)
                        _largeRanges.Add((key.ToArray(), value.ToArray()));
                    if (operation.Table is Table.Log)
                        _cutEntryBytes += _database.StoredBytes(Table.Log, key.ToArray(), value.ToArray(), withMemory: true);
                    fixed (byte* from = key)
                    fixed (byte* to = value)
                        _batch.DeleteRange(from, (ulong)key.Length, to, (ulong)value.Length, table);
                }

                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation.Kind, "unknown kind of operation");
        }
    }

    private StoreFailedException ReadFailed(RocksDbException e) =>
        new($"data folder {_folder}: read failed: {e.Message.ReplaceLineEndings(" ").Trim()}", e) { IsDamage = IsCorruption(e) };

    private static RocksDb Open(string path, bool create, MemoryBudget memory, long? reserve)
    {
        // A usual compaction writes up to three times this size before it deletes a file. That must fit into half of the reserve.
        var firstLevel = Math.Clamp((ulong)(reserve ?? long.MaxValue) / 8, 4 * MiB, 64 * MiB);
        var writeBuffer = Math.Min(firstLevel / 4, (ulong)memory.WriteBuffers / 4);       // two large tables have two buffers each
        var options = new DbOptions()
            .SetCreateIfMissing(create)
            .SetCreateMissingColumnFamilies(create)
            .SetParanoidChecks(true)
            .SetWalRecoveryMode(Recovery.TolerateCorruptedTailRecords)  // this mode mistakes some damage for a torn tail, but RocksDbLogs finds that
            .SetMaxTotalWalSize(64 * MiB)           // limits the time of a recovery: a rarely written table keeps old logs alive
            .SetDbWriteBufferSize(2 * writeBuffer)
            .SetMaxManifestFileSize(ManifestBytes)
            .SetMaxOpenFiles(256)
            .SetBytesPerSync(MiB)                   // writes tables steadily, so that a log sync need not wait for a whole table
            .SetInfoLogLevel(InfoLogLevel.Warn)
            .SetKeepLogFileNum(2)
            .SetMaxLogFileSize(MiB)
            .SetStatsDumpPeriodSec(0);
        Native.Instance.rocksdb_options_set_max_background_jobs(options.Handle, 2);
        Native.Instance.rocksdb_options_set_max_manifest_space_amp_pct(options.Handle, 0);      // the size alone decides on a new manifest
        Native.Instance.rocksdb_options_set_stats_persist_period_sec(options.Handle, 0);
        Native.Instance.rocksdb_options_set_track_and_verify_wals_in_manifest(options.Handle, 1);
        Native.Instance.rocksdb_options_set_avoid_flush_during_shutdown(options.Handle, 1);     // a start after a stop is the same as after a crash

        var blocks = CreateCache(memory.BlockCache);
        try
        {
            return RocksDb.Open(options, path, new ColumnFamilies(TableOptions(blocks, MiB))
            {
                { Names[(int)Table.Meta], TableOptions(blocks, MiB) },
                { Names[(int)Table.Log], Queue(TableOptions(blocks, writeBuffer)) },
                { Names[(int)Table.State], Levelled(TableOptions(blocks, writeBuffer, BloomFilterPolicy.Create(10)), firstLevel) },
            });
        }
        finally
        {
            Native.Instance.rocksdb_cache_destroy(blocks);      // the options have their own references
        }
    }

    // Files of earlier versions have their filter in one block of about 1 MiB. It stays in the cache only if a shard has room for it.
    private static nint CreateCache(long bytes)
    {
        const long LeastShardBytes = 8 << 20;
        var options = Native.Instance.rocksdb_lru_cache_options_create();
        Native.Instance.rocksdb_lru_cache_options_set_capacity(options, (nuint)bytes);
        Native.Instance.rocksdb_lru_cache_options_set_num_shard_bits(options, Math.Min(4, (int)long.Log2(bytes / LeastShardBytes)));
        var cache = Native.Instance.rocksdb_cache_create_lru_opts(options);
        Native.Instance.rocksdb_lru_cache_options_destroy(options);
        return cache;
    }

    private static ColumnFamilyOptions TableOptions(nint blocks, ulong writeBuffer, BloomFilterPolicy? filter = null)
    {
        // Index and filter are in blocks of 4 KiB. So a read that misses the cache reads little, however large the file is.
        var format = new BlockBasedTableOptions()
            .SetBlockCache(blocks)
            .SetCacheIndexAndFilterBlocks(true)
            .SetIndexType(BlockBasedTableIndexType.TwoLevelIndex);
        Native.Instance.rocksdb_block_based_options_set_partition_filters(format.Handle, 1);
        Native.Instance.rocksdb_block_based_options_set_enable_index_compression(format.Handle, 0);
        var options = Compressed();
        if (filter is not null)
        {
            format.SetFilterPolicy(filter);

            // The rows in memory get a filter too, because each write of a new key first looks for it.
            Native.Instance.rocksdb_options_set_memtable_whole_key_filtering(options.Handle, 1);
            Native.Instance.rocksdb_options_set_memtable_prefix_bloom_size_ratio(options.Handle, 0.02);
        }

        return options
            .SetBlockBasedTableFactory(format)
            .SetWriteBufferSize(writeBuffer)
            .SetMaxWriteBufferNumber(2);
    }

    /// <summary>The quick LZ4 for files that are soon written again, and the denser ZSTD for the last level with most rows.</summary>
    /// <remarks>
    /// A block stays as it is unless it shrinks by a quarter. Among such blocks, RocksDB tries only some, so random values cost little.
    /// </remarks>
    private static unsafe ColumnFamilyOptions Compressed()
    {
        const string WhereItPays = "max_compressed_bytes_per_kb=768;auto_skip=true;auto_skip_min_sample_every=16";
        const string Text = "compression=kLZ4Compression;compression_opts={" + WhereItPays + "};"
            + "bottommost_compression=kZSTD;bottommost_compression_opts={enabled=true;level=1;" + WhereItPays + "}";
        var options = new ColumnFamilyOptions();
        fixed (byte* text = Encoding.ASCII.GetBytes(Text + '\0'))
            Native.Instance.rocksdb_get_options_from_string(options.Handle, (nint)text, options.Handle);
        return options;
    }

    /// <summary>Options for the state. Its new files have a few MiB, because the write-ahead log flushes them often.</summary>
    /// <remarks>
    /// With RocksDB's sizes, each merge of new files rewrites up to 256 MiB, and waits for merges of 700 MiB. New files then pile up, which
    /// slows reads and at last stops writes.
    /// </remarks>
    private static ColumnFamilyOptions Levelled(ColumnFamilyOptions options, ulong firstLevel) => options
        .SetMaxBytesForLevelBase(firstLevel)
        .SetTargetFileSizeBase(firstLevel / 8)
        .SetTargetFileSizeMultiplier(2);

    /// <summary>Options for logs, which grow at one end and are cut at the other. Files are merged late, when most of their entries have been cut.</summary>
    /// <remarks>Every file has entries of several groups, so none can move down a level without a merge. With the default, a merge at four files, each entry was written 1.6 times more.</remarks>
    private static ColumnFamilyOptions Queue(ColumnFamilyOptions options) => options
        .SetLevel0FileNumCompactionTrigger(32)
        .SetLevel0SlowdownWritesTrigger(64)
        .SetLevel0StopWritesTrigger(96)
        .SetMaxBytesForLevelBase(1024 * MiB);
}
