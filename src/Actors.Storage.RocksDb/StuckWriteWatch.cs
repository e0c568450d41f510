using System.Globalization;
using RocksDbSharp;

namespace Actors.Storage;

/// <summary>Fails a write that waits for a flush which has failed, as on a full disk. It watches one write, until it is disposed.</summary>
/// <remarks>
/// RocksDB holds such a write until it has recovered from the error, and its recovery waits for that write. So neither would ever end.
/// The end of all background work releases the write, which then reports the error of the flush.
/// </remarks>
internal sealed class StuckWriteWatch : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly RocksDb _db;
    private readonly ulong _errorsBefore;
    private readonly Timer _timer;
    private bool _hasEnded;

    /// <param name="db">It must stay open until this watch is disposed.</param>
    public StuckWriteWatch(RocksDb db)
    {
        _db = db;
        _errorsBefore = BackgroundErrors;
        _timer = new Timer(static watch => ((StuckWriteWatch)watch!).Check(), this, Interval, Interval);
    }

    private ulong BackgroundErrors => ulong.Parse(_db.GetProperty("rocksdb.background-errors"), CultureInfo.InvariantCulture);

    public void Dispose()
    {
        _timer.Dispose();
        lock (_lock)
            _hasEnded = true;
    }

    private void Check()
    {
        lock (_lock)
        {
            if (!_hasEnded && BackgroundErrors > _errorsBefore)
                Native.Instance.rocksdb_cancel_all_background_work(_db.Handle, wait: 0);
        }
    }
}
