using System.Globalization;
using System.Runtime.InteropServices;
using RocksDbSharp;

namespace Actors.Storage;

/// <summary>The open native database. It closes after it is disposed and its last use has ended.</summary>
/// <remarks>Without the count of uses, a thread could read freed memory while another one closes the store.</remarks>
internal sealed class Database : SafeHandle
{
    private static readonly FlushOptions FlushOptions = new FlushOptions().SetWaitForFlush(true);

    private readonly RocksDb _db;
    private readonly ColumnFamilyHandle[] _tables;
    private readonly string[] _names;

    /// <param name="db">The native database to keep open and to close.</param>
    /// <param name="tables">The column families in the order of <see cref="Table"/>.</param>
    public Database(RocksDb db, string[] tables) : base(IntPtr.Zero, ownsHandle: true)
    {
        _db = db;
        _names = tables;
        _tables = [.. tables.Select(db.GetColumnFamily)];
        SetHandle(db.Handle);
#pragma warning disable CA1816 // not Dispose: the finalizer of the database would close it while it is still in use
        GC.SuppressFinalize(db);
#pragma warning restore CA1816
    }

    public override bool IsInvalid => handle == IntPtr.Zero;

    public Tombstones Tombstones { get; } = new();

    public ColumnFamilyHandle this[Table table] => _tables[(int)table];

    public byte[]? Get(Table table, ReadOnlySpan<byte> key, ReadOptions? options = null)
    {
        using var use = new Use(this);
        return _db.Get(key, this[table], options);
    }

    public void Write(WriteBatch batch, WriteOptions options)
    {
        using var use = new Use(this);
        using var watch = new StuckWriteWatch(_db);
        _db.Write(batch, options);
    }

    /// <summary>About how many bytes a range takes in the compressed table files, and optionally in memory.</summary>
    public unsafe long StoredBytes(Table table, byte[] from, byte[] to, bool withMemory)
    {
        const byte Files = 2, FilesAndMemory = 3;
        using var use = new Use(this);
        ulong bytes = 0;
        fixed (byte* first = from, end = to)
        {
            var (firsts, ends, lengths) = ((nint)first, (nint)end, (First: (nint)from.Length, End: (nint)to.Length));
            Native.Instance.rocksdb_approximate_sizes_cf_with_flags(
                handle, this[table].Handle, 1, (nint)(&firsts), (nint)(&lengths.First), (nint)(&ends), (nint)(&lengths.End),
                withMemory ? FilesAndMemory : Files, (nint)(&bytes));
        }

        return (long)bytes;
    }

    /// <summary>A number that changes whenever the files of the table do.</summary>
    public ulong VersionOf(Table table) =>
        ulong.Parse(Using(() => _db.GetProperty("rocksdb.current-super-version-number", this[table])), CultureInfo.InvariantCulture);

    public unsafe List<TableFile> FilesOf(Table table)
    {
        using var use = new Use(this);
        var native = Native.Instance;
        var live = native.rocksdb_livefiles(handle);
        try
        {
            return
            [
                .. from i in Enumerable.Range(0, native.rocksdb_livefiles_count(live))
                   where Marshal.PtrToStringUTF8(native.rocksdb_livefiles_column_family_name(live, i)) == _names[(int)table]
                   select FileAt(i),
            ];
        }
        finally
        {
            native.rocksdb_livefiles_destroy(live);
        }

        TableFile FileAt(int i) => new(
            Path.GetFileName(Marshal.PtrToStringUTF8(native.rocksdb_livefiles_name(live, i))!),
            (long)native.rocksdb_livefiles_size(live, i),
            new Span<byte>((void*)native.rocksdb_livefiles_smallestkey(live, i, out var first), (int)first).ToArray(),
            new Span<byte>((void*)native.rocksdb_livefiles_largestkey(live, i, out var last), (int)last).ToArray());
    }

    /// <summary>Writes everything to table files that is only in memory.</summary>
    public void Flush()
    {
        using var use = new Use(this);
        foreach (var table in _tables)
            Native.Instance.rocksdb_flush_cf(handle, FlushOptions.Handle, table.Handle);
    }

    /// <summary>The size of the two upper levels of the state, which one compaction may write again. 0 after the close.</summary>
    /// <remarks>No option bounds it: while writes outrun the compactions, the second level grows far beyond its target.</remarks>
    public long CompactionBytes()
    {
        try
        {
            using var use = new Use(this);
            var second = _db.GetProperty("rocksdb.base-level", this[Table.State]);
            var levels = _db.GetProperty("rocksdb.levelstats", this[Table.State]).Split('\n')
                .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));       // level, files, MiB
            return levels.Where(row => row is [var level, _, _] && (level == "0" || level == second))
                .Sum(row => long.Parse(row[2], CultureInfo.InvariantCulture) << 20);
        }
        catch (ObjectDisposedException)
        {
            return 0;
        }
    }

    /// <summary>The number of the last write.</summary>
    public ulong Sequence => Using(() => Native.Instance.rocksdb_get_latest_sequence_number(handle));

    /// <summary>The names of the table files that hold the present rows.</summary>
    public IReadOnlyList<string> LiveFiles => Using(() => _db.GetLiveFileNames().ConvertAll(name => Path.GetFileName(name)));

    /// <summary>How many flushes and compactions have failed since the database was opened.</summary>
    public ulong Failures => Number("rocksdb.background-errors");

    /// <summary>True when a snapshot shows the rows as they were before the write <paramref name="sequence"/>.</summary>
    public bool HasSnapshotBefore(ulong sequence) =>
        Number("rocksdb.num-snapshots") > 0 && Number("rocksdb.oldest-snapshot-sequence") < sequence;

    /// <summary>Writes the files of a range again, without deleted rows. A null key means no bound.</summary>
    /// <remarks>It reports no failure. One that stops the database reaches the next write, and <see cref="Failures"/> counts all.</remarks>
    public void Compact(Table table, byte[]? from, byte[]? to)
    {
        const byte AlsoTheLastLevel = 2;
        using var use = new Use(this);
        var options = Native.Instance.rocksdb_compactoptions_create();
        Native.Instance.rocksdb_compactoptions_set_bottommost_level_compaction(options, AlsoTheLastLevel);
        Native.Instance.rocksdb_compact_range_cf_opt(
            handle, this[table].Handle, options, from, (nuint)(from?.Length ?? 0), to, (nuint)(to?.Length ?? 0));
        Native.Instance.rocksdb_compactoptions_destroy(options);
    }

    /// <summary>Lets the present call of <see cref="Compact"/> and all later ones return early.</summary>
    public void EndCompacting()
    {
        using var use = new Use(this);
        Native.Instance.rocksdb_disable_manual_compaction(handle);
    }

    /// <summary>Sets the size above which the next change of files begins a new manifest.</summary>
    public void LimitManifest(ulong bytes)
    {
        using var use = new Use(this);
        Native.Instance.rocksdb_set_db_options(handle, 1, ["max_manifest_file_size"], [bytes.ToString(CultureInfo.InvariantCulture)]);
    }

    protected override bool ReleaseHandle()
    {
        _db.Dispose();
        return true;
    }

    private ulong Number(string property) => ulong.Parse(Using(() => _db.GetProperty(property)), CultureInfo.InvariantCulture);

    private T Using<T>(Func<T> read)
    {
        using var use = new Use(this);
        return read();
    }

    private readonly ref struct Use
    {
        private readonly Database _database;

        public Use(Database database)
        {
            var counted = false;
            database.DangerousAddRef(ref counted);
            _database = database;
        }

        public void Dispose() => _database.DangerousRelease();
    }
}
