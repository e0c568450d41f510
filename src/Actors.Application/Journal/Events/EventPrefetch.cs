using Actors.Replication;

namespace Actors.Persistence;

/// <summary>Prefetches the events of one page of a list. They are scattered over the disk, so many threads look them up at once.</summary>
internal sealed class EventPrefetch(StoredRows rows, int pageBytes)
{
    /// <summary>A prefetched page ends after so many events. So it takes a fraction of a second on the slowest disk.</summary>
    public const int MaxEvents = 128;

    private long _bytes;
    private volatile bool _wasAlone;

    public void Add(ListedEvent listed) => rows.Forks.Add(stored =>
    {
        if (Volatile.Read(ref _bytes) > pageBytes)
            return;
        var isAlone = _wasAlone;
        Interlocked.Add(ref _bytes, new EventRows(stored, listed.Id).Get(listed.Number, ref isAlone).Length);
        _wasAlone = isAlone;
    });
}
