using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The queries of the journal that only operators need. Each page begins with whether more follows.</summary>
internal static class Listings
{
    /// <summary>Answers <see cref="JournalRequest.ListIds"/>.</summary>
    public static void Ids(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var (prefix, after, limit, onlyWithSkipped) = (reader.Block(), reader.Block(), reader.Int32(), reader.Bool());
        var withAutomatic = reader.Remaining > 0 && reader.Bool();
        byte[] from = after.Span.SequenceCompareTo(prefix.Span) < 0 || after.IsEmpty ? KeyOf(prefix.Span) : [.. KeyOf(after.Span), 0];
        var rows = state.Scan(from, [.. KeyOf(prefix.Span), byte.MaxValue]);        // UTF-8 never has this byte
        Page(rows, limit, answer, (row, item) =>
        {
            var id = row.Key.AsSpan(1);
            var record = onlyWithSkipped ? IdRecord.Of(state, id) ?? IdRecord.New : IdRecord.Decode(row.Value);
            var automatic = withAutomatic ? EntitySnapshot.In(EntitySpace.Of(state, id)) : null;
            item.Block(id);
            item.Int64(record.Highest);
            item.Int64(record.Deleted);
            item.Int64(Math.Max(record.Snapshot, automatic?.Number ?? -1));
            item.Int64(SkipMarks.CountOf(state, id));
        });

        byte[] KeyOf(ReadOnlySpan<byte> id) => onlyWithSkipped ? JournalKeys.Skipped(id) : JournalKeys.Id(id);
    }

    /// <summary>Answers <see cref="JournalRequest.ListSnapshots"/>.</summary>
    public static void Snapshots(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var id = reader.Block().Span;
        var rows = state.Scan(JournalKeys.Snapshot(id, reader.Int64()), [.. JournalKeys.Snapshot(id, long.MaxValue), 0]);
        Page(rows, reader.Int32(), answer, (row, item) =>
        {
            item.Int64(JournalKeys.NumberOf(row.Key));
            item.Raw(row.Value);
        });
    }

    /// <summary>Answers <see cref="JournalRequest.ListHolders"/>, with all projections that have a subscription.</summary>
    public static void Holders(IStateReader state, ByteWriter answer)
    {
        foreach (var slices in Subscriptions.In(state).GroupBy(each => each.Subscriber.Projection))
        {
            answer.Text(slices.Key);
            answer.Int64(slices.Sum(each => each.RangeBytes));
            answer.Bool(slices.Any(each => each is { Count: > 0, RangeBytes: 0 }));
        }
    }

    private static void Page<T>(IEnumerable<T> rows, int limit, ByteWriter answer, Action<T, ByteWriter> write)
    {
        var (page, hasMore) = (new ByteWriter(), false);
        foreach (var row in rows)
        {
            var item = new ByteWriter();
            write(row, item);
            hasMore = limit-- <= 0 || JournalMachine.IsFull(page, item.Length);
            if (hasMore)
                break;
            page.Raw(item.Written);
        }

        answer.Bool(hasMore);
        answer.Raw(page.Written);
    }
}
