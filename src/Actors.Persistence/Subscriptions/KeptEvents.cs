using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The deleted events that one subscription still needs, by their places and by the times of their deletions.</summary>
/// <remarks>They are copies outside of the journal's lists, so no other reader finds them. Large events share their parts.</remarks>
internal static class KeptEvents
{
    /// <param name="stored">The row of the event; see <see cref="EventRows"/>.</param>
    public static void Add(IStateSpace state, Subscription owner, ListedEvent deleted, ReadOnlySpan<byte> stored, long now)
    {
        var row = new ByteWriter();
        row.Int64(now);
        row.Int64(deleted.Number);
        row.Block(deleted.Id.Span);
        row.Block(stored);
        state.Add(JournalKeys.Kept(owner.Id, deleted.Place), row.ToArray());
        state.Add(JournalKeys.KeptSince(owner.Id, now, deleted.Place), []);
        owner.FirstPlace = owner.Count == 0 ? deleted.Place : Math.Min(owner.FirstPlace, deleted.Place);
        owner.FirstTime = owner.Count == 0 ? now : Math.Min(owner.FirstTime, now);
        owner.Count++;
    }

    /// <summary>The parts of a large event stay until so many copies of it are removed.</summary>
    public static void HoldParts(IStateSpace state, in Content content, long copies)
    {
        if (content.Upload == 0)
            return;
        var key = JournalKeys.PartHolders(content.Upload);
        if (copies > 0)
        {
            state.Put(key, EventLists.RowOf(copies));
            return;
        }

        state.Delete(key);
        Uploads.Remove(state, content);
    }

    /// <summary>Adds the kept events after one place and up to another to the events that are not deleted.</summary>
    public static IEnumerable<ListedEvent> Merge(IEnumerable<ListedEvent> live, IStateReader state, Subscription owner, long after, long to)
    {
        using var kept = Rows(state, owner, after + 1, to).Select(row => Decode(row.Key, row.Value).Event).GetEnumerator();
        var hasKept = kept.MoveNext();
        foreach (var listed in live)
        {
            for (; hasKept && kept.Current.Place < listed.Place; hasKept = kept.MoveNext())
                yield return kept.Current;
            yield return listed;
        }

        for (; hasKept; hasKept = kept.MoveNext())
            yield return kept.Current;
    }

    /// <summary>Removes events that the slice has committed. Returns their number.</summary>
    public static int RemoveCommitted(IStateSpace state, Subscription owner, int limit) =>
        Remove(state, owner, [.. Rows(state, owner, 0, owner.Committed).Take(limit).Select(row => JournalKeys.NumberOf(row.Key))]);

    /// <summary>Removes events that were deleted up to a time, and corrects <see cref="Subscription.FirstTime"/>.</summary>
    /// <returns>Their number.</returns>
    public static int RemoveUpTo(IStateSpace state, Subscription owner, long time, int limit)
    {
        if (owner.Count == 0)
            return 0;
        var places = new List<long>();
        var (from, to) = (JournalKeys.KeptSince(owner.Id, owner.FirstTime, 0), JournalKeys.KeptSince(owner.Id, long.MaxValue, 0));
        foreach (var (key, _) in state.Scan(from, to))
        {
            owner.FirstTime = JournalKeys.NumberOf(key.AsSpan(..^sizeof(long)));
            if (owner.FirstTime > time || places.Count == limit)
                break;
            places.Add(JournalKeys.NumberOf(key));
        }

        return Remove(state, owner, places);
    }

    private static int Remove(IStateSpace state, Subscription owner, List<long> places)
    {
        foreach (var place in places)
        {
            var key = JournalKeys.Kept(owner.Id, place);
            var (deletedAt, kept) = Decode(key, state.Get(key)!);
            state.Delete(key);
            state.Delete(JournalKeys.KeptSince(owner.Id, deletedAt, place));
            var fields = new ByteReader(kept.Stored[sizeof(long)..]);
            if (Content.Read(ref fields) is { Upload: > 0 } large)
                HoldParts(state, large, EventLists.BitsOf(state.Get(JournalKeys.PartHolders(large.Upload))) - 1);
            owner.LastGone = Math.Max(owner.LastGone, place);
            owner.Count--;
        }

        if (places.Count > 0 && owner.Count > 0)
            owner.FirstPlace = JournalKeys.NumberOf(Rows(state, owner, 0, long.MaxValue).First().Key);
        return places.Count;
    }

    private static IEnumerable<KeyValuePair<byte[], byte[]>> Rows(IStateReader state, Subscription owner, long first, long last)
    {
        first = Math.Max(first, owner.FirstPlace);
        if (owner.Count == 0 || last < first)
            return [];
        return state.Scan(JournalKeys.Kept(owner.Id, first), [.. JournalKeys.Kept(owner.Id, last), 0]);
    }

    private static (long DeletedAt, ListedEvent Event) Decode(byte[] key, byte[] row)
    {
        var reader = new ByteReader(row);
        return (reader.Int64(), new ListedEvent(JournalKeys.NumberOf(key), reader.Int64(), reader.Block()) { Stored = reader.Block() });
    }
}
