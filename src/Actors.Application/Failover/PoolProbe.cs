using Actors.Timing;

namespace Actors.Persistence.Failover;

/// <summary>Finds out whether the thread pool still takes new work. Only one thread may ask.</summary>
internal sealed class PoolProbe(IClock clock) : IThreadPoolWorkItem
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private TimeSpan _queuedAt;
    private volatile bool _isQueued;

    /// <summary>True while the last probe waits in the pool's queue. Sends the next one when that is due.</summary>
    public bool Waits()
    {
        if (_isQueued)
            return true;
        if (clock.Elapsed - _queuedAt >= Interval)
        {
            _queuedAt = clock.Elapsed;
            _isQueued = true;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }

        return false;
    }

    void IThreadPoolWorkItem.Execute() => _isQueued = false;
}
