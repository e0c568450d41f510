using RocksDbSharp;

namespace Actors.Storage;

/// <summary>Counts the deleted rows that the scans of one database have walked over.</summary>
internal sealed class Tombstones
{
    /// <summary>The number of <c>rocksdb_internal_delete_skipped_count</c> in RocksDB's C interface.</summary>
    private const int DeleteSkippedCount = 11;

    private const int CountsWithoutTimes = 2;

    private const int SampleEvery = 1 << 16;

    [ThreadStatic]
    private static PerfContext? Context;

    private long _skipped;

    /// <summary>Raised now and then with two keys of the state that have only tombstones between them. A null key is the end.</summary>
    /// <remarks>The more work a range causes, the more often it is the sample.</remarks>
    public event Action<byte[], byte[]?>? Sampled;

    /// <summary>RocksDB counts for each thread. So read this before and after a step, on the same thread.</summary>
    public static long SkippedByThread =>
        (long)Native.Instance.rocksdb_perfcontext_metric((Context ??= new PerfContext()).Handle, DeleteSkippedCount);

    public long Skipped => Volatile.Read(ref _skipped);

    public void OnSkipped(long count, Table table, byte[] from, byte[]? to)
    {
        var total = Interlocked.Add(ref _skipped, count);
        var isSample = total % SampleEvery < count;
        if (isSample && table is Table.State)
            Sampled?.Invoke([.. from], to?.ToArray());
    }

    private sealed class PerfContext
    {
        public PerfContext() => Native.Instance.rocksdb_set_perf_level(CountsWithoutTimes);

        ~PerfContext() => Native.Instance.rocksdb_perfcontext_destroy(Handle);

        public nint Handle { get; } = Native.Instance.rocksdb_perfcontext_create();
    }
}
