using System.Collections.Concurrent;
using Actors.Replication;

namespace Actors.Persistence;

/// <summary>Prefetches the events of one page of a list, and reads those of the next page ahead.</summary>
/// <remarks>They are scattered over the disk, so many threads look them up at once.</remarks>
internal sealed class EventPrefetch(StoredRows rows, int pageBytes)
{
    /// <summary>A prefetched page ends after so many events. So it takes a fraction of a second on the slowest disk.</summary>
    public const int MaxEvents = 128;

    private readonly ConcurrentQueue<ListedEvent> _unread = new();
    private long _bytes;
    private volatile bool _wasAlone;

    public void Add(ListedEvent listed) => Fork(rows, listed, pageBytes);

    /// <summary>Reads the slice's next events of the list ahead. If its bytes end this page early, the rest of it comes first.</summary>
    public void ReadAhead(ReadOnlyMemory<byte> tag, IdSlice slice, long after, long to) => rows.Ahead.Add(stored =>
    {
        var next = EventLists.Between(stored, tag, after, to).Take(JournalMachine.MaxSteps).Where(each => slice.Contains(each.Id.Span));
        foreach (var listed in next.Take(MaxEvents))
            Fork((StoredRows)stored, listed, 2 * pageBytes);
    });

    private void Fork(StoredRows parent, ListedEvent listed, int mostBytes)
    {
        _unread.Enqueue(listed);
        parent.Forks.Add(stored => ReadNext(stored, mostBytes));
    }

    private void ReadNext(IStateReader stored, int mostBytes)
    {
        if (Volatile.Read(ref _bytes) > mostBytes || !_unread.TryDequeue(out var listed))
            return;
        var isAlone = _wasAlone;
        Interlocked.Add(ref _bytes, new EventRows(stored, listed.Id).Get(listed.Number, ref isAlone).Length);
        _wasAlone = isAlone;
    }
}
