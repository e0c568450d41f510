using RocksDbSharp;

namespace Actors.Storage;

/// <summary>Counts the deleted rows that the scans of one database have walked over.</summary>
internal sealed class Tombstones
{
    /// <summary>The number of <c>rocksdb_internal_delete_skipped_count</c> in RocksDB's C interface.</summary>
    private const int DeleteSkippedCount = 11;

    private const int CountsWithoutTimes = 2;

    [ThreadStatic]
    private static PerfContext? _context;

    private long _skipped;

    /// <summary>RocksDB counts for each thread. So read this before and after a step, on the same thread.</summary>
    public static long SkippedByThread =>
        (long)Native.Instance.rocksdb_perfcontext_metric((_context ??= new PerfContext()).Handle, DeleteSkippedCount);

    public long Skipped => Volatile.Read(ref _skipped);

    public void OnSkipped(long count) => Interlocked.Add(ref _skipped, count);

    private sealed class PerfContext
    {
        public PerfContext() => Native.Instance.rocksdb_set_perf_level(CountsWithoutTimes);

        ~PerfContext() => Native.Instance.rocksdb_perfcontext_destroy(Handle);

        public nint Handle { get; } = Native.Instance.rocksdb_perfcontext_create();
    }
}
