using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The deleted events that one subscription still needs, by their places and by the times of their deletions.</summary>
/// <remarks>
/// A row stands for a whole <see cref="KeptRange"/>. It has only the time, and the last place of the range that the subscription needs.
/// Rows from below the sixth level are copies of single events, outside of the journal's lists. Large copies share their parts.
/// </remarks>
internal static class KeptEvents
{
    public static void AddRange(IStateSpace state, Subscription owner, long place, long now) =>
        Add(state, owner, place, now, EventLists.RowOf(now));

    public static void AddCopy(IStateSpace state, Subscription owner, ReadOnlySpan<byte> id, in DeletedEvent deleted, long now)
    {
        var row = new ByteWriter();
        row.Int64(now);
        row.Int64(deleted.Number);
        row.Block(id);
        row.Block(deleted.Row.Span);
        Add(state, owner, deleted.Place, now, row.ToArray());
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

    /// <summary>Adds the copies after one place and up to another to the events of a list.</summary>
    public static IEnumerable<ListedEvent> Merge(IEnumerable<ListedEvent> live, IStateReader state, Subscription owner, long after, long to)
    {
        using var kept = Rows(state, owner, after + 1, to).GetEnumerator();
        var hasKept = kept.MoveNext();
        foreach (var listed in live.Select(each => (ListedEvent?)each).Append(null))
        {
            for (; hasKept && (listed is null || JournalKeys.NumberOf(kept.Current.Key) < listed.Value.Place); hasKept = kept.MoveNext())
            {
                if (Decode(kept.Current.Key, kept.Current.Value).Copy is { } copy)
                    yield return copy;
            }

            if (listed is not null)
                yield return listed.Value;
        }
    }

    /// <summary>Removes events that the slice has committed, until the work has reached the limit.</summary>
    /// <returns>The work, in removed rows.</returns>
    public static long RemoveCommitted(IStateSpace state, Subscription owner, int limit)
    {
        var work = 0L;
        foreach (var place in Rows(state, owner, 0, owner.Committed).Take(limit).Select(row => JournalKeys.NumberOf(row.Key)).ToList())
        {
            if (work >= limit)
                break;
            work += Remove(state, owner, place);
        }

        if (work > 0)
            CorrectFirstPlace(state, owner);
        return work;
    }

    /// <summary>Removes events that were deleted up to a time, and corrects <see cref="Subscription.FirstTime"/>.</summary>
    /// <inheritdoc cref="RemoveCommitted" path="/returns"/>
    public static long RemoveUpTo(IStateSpace state, Subscription owner, long time, long limit)
    {
        var work = 0L;
        foreach (var (deletedAt, place) in Oldest(state, owner, time, limit))
        {
            owner.FirstTime = deletedAt;
            if (deletedAt > time || work >= limit)
                break;
            work += Remove(state, owner, place);
        }

        if (work > 0)
            CorrectFirstPlace(state, owner);
        return work;
    }

    private static void Add(IStateSpace state, Subscription owner, long place, long now, byte[] row)
    {
        state.Add(JournalKeys.Kept(owner.Id, place), row);
        state.Add(JournalKeys.KeptSince(owner.Id, now, place), []);
        owner.FirstPlace = owner.Count == 0 ? place : Math.Min(owner.FirstPlace, place);
        owner.FirstTime = owner.Count == 0 ? now : Math.Min(owner.FirstTime, now);
        owner.Count++;
    }

    /// <summary>At most so many rows up to a time, and the one after them.</summary>
    private static List<(long DeletedAt, long Place)> Oldest(IStateReader state, Subscription owner, long time, long limit)
    {
        List<(long DeletedAt, long Place)> rows = [];
        var (from, to) = (JournalKeys.KeptSince(owner.Id, owner.FirstTime, 0), JournalKeys.KeptSince(owner.Id, long.MaxValue, 0));
        foreach (var (key, _) in owner.Count == 0 ? [] : state.Scan(from, to))
        {
            rows.Add((JournalKeys.NumberOf(key.AsSpan(..^sizeof(long))), JournalKeys.NumberOf(key)));
            if (rows[^1].DeletedAt > time || rows.Count > limit)
                break;
        }

        return rows;
    }

    private static long Remove(IStateSpace state, Subscription owner, long place)
    {
        var key = JournalKeys.Kept(owner.Id, place);
        var (deletedAt, copy) = Decode(key, state.Get(key)!);
        state.Delete(key);
        state.Delete(JournalKeys.KeptSince(owner.Id, deletedAt, place));
        owner.LastGone = Math.Max(owner.LastGone, place);
        owner.Count--;
        if (copy is null)
            return ReleaseRange(state, owner, place);
        var fields = new ByteReader(copy.Value.Stored[sizeof(long)..]);
        if (Content.Read(ref fields) is { Upload: > 0 } large)
            HoldParts(state, large, EventLists.BitsOf(state.Get(JournalKeys.PartHolders(large.Upload))) - 1);
        return 1;
    }

    private static long ReleaseRange(IStateSpace state, Subscription owner, long place)
    {
        var range = KeptRange.Of(state, EventLists.Between(state, tag: default, place - 1, place).Single());
        owner.RangeBytes -= range.Bytes;
        if (owner.RangeBytes == 0)
            owner.LastInRange = 0;
        return range.Release(state, owner.Id);
    }

    private static void CorrectFirstPlace(IStateReader state, Subscription owner)
    {
        if (owner.Count > 0)
            owner.FirstPlace = JournalKeys.NumberOf(Rows(state, owner, 0, long.MaxValue).First().Key);
    }

    private static IEnumerable<KeyValuePair<byte[], byte[]>> Rows(IStateReader state, Subscription owner, long first, long last)
    {
        first = Math.Max(first, owner.FirstPlace);
        if (owner.Count == 0 || last < first)
            return [];
        return state.Scan(JournalKeys.Kept(owner.Id, first), [.. JournalKeys.Kept(owner.Id, last), 0]);
    }

    /// <returns>No copy for the row of a range.</returns>
    private static (long DeletedAt, ListedEvent? Copy) Decode(byte[] key, byte[] row)
    {
        var reader = new ByteReader(row);
        var deletedAt = reader.Int64();
        if (reader.Remaining == 0)
            return (deletedAt, null);
        return (deletedAt, new ListedEvent(JournalKeys.NumberOf(key), reader.Int64(), reader.Block()) { Stored = reader.Block() });
    }
}
