using System.Text;
using Actors.Persistence.EntityStore;
using Actors.Replication;

namespace Actors.Persistence;

/// <summary>Sequence numbers of one id. Some may have no event.</summary>
/// <param name="HasGap">True when events of the id are gone that the scan has not passed yet.</param>
internal readonly record struct NumberRange(ReadOnlyMemory<byte> Id, long First, long Last, bool HasGap);

/// <param name="Next">Where the scan continues after the ranges; null when they reach the end.</param>
internal sealed record ScanPlan(List<NumberRange> Ranges, ScanCursor? Next);

/// <summary>Chooses from the records of the ids which events one query of a scan reads.</summary>
/// <param name="own">The reader's subscription, which may hold deleted events.</param>
internal sealed class ScanPlanner(IStateReader state, IdSlice slice, Subscription? own)
{
    private const int MaxIds = 500;
    private const int MaxSegments = 16;

    private int _idsRead;

    /// <summary>The ends of the next segments, each with at most so many rows. A null is the end of the scan.</summary>
    public IEnumerable<ScanCursor?> Split(ScanCursor from, int rows)
    {
        ScanCursor? next = from;
        for (var segments = 0; next is { } start && segments < MaxSegments && _idsRead < JournalMachine.MaxSteps; segments++)
        {
            next = Plan(start, until: null, rows).Next;
            yield return next;
        }
    }

    /// <param name="until">The first event that is left out; null for none.</param>
    /// <param name="rows">The limit. Removed events and those of other slices count too, because the store steps over them.</param>
    public ScanPlan Plan(ScanCursor from, ScanCursor? until, int rows)
    {
        var fromKey = KeyOf(from);
        var untilKey = until is { } end ? KeyOf(end) : JournalKeys.Id([byte.MaxValue]);     // UTF-8 never has this byte
        List<NumberRange> ranges = [];
        var rowsLeft = (long)rows;
        var idsLeft = MaxIds;
        foreach (var (key, row) in state.Scan(fromKey, until is { Number: > 1 } ? [.. untilKey, 0] : untilKey))
        {
            _idsRead++;
            var id = key.AsMemory(1);
            var record = IdRecord.Decode(row);
            var start = key.AsSpan().SequenceEqual(fromKey) ? from.Number : 1;
            var isFirst = ranges.Count == 0;
            if (idsLeft-- == 0 || (!isFirst && record.Highest > rowsLeft))
                return new ScanPlan(ranges, ScanCursor.At(id.Span, start));
            if (!slice.Contains(id.Span))
            {
                rowsLeft -= isFirst ? 0 : record.Highest;
                continue;
            }

            var highest = key.AsSpan().SequenceEqual(untilKey) ? Math.Min(record.Highest, until!.Value.Number - 1) : record.Highest;
            var first = FirstReadable(id, record, start);
            var last = first + Math.Min(highest - first, rowsLeft - 1);
            ranges.Add(new NumberRange(id, first, last, HasGap(id, record, start)));
            if (last < highest)
                return new ScanPlan(ranges, ScanCursor.At(id.Span, last + 1));
            rowsLeft -= isFirst ? Math.Max(0, last - first + 1) : record.Highest;
        }

        return new ScanPlan(ranges, Next: null);
    }

    private static byte[] KeyOf(ScanCursor cursor) => JournalKeys.Id(Encoding.UTF8.GetBytes(cursor.Id));

    private long FirstReadable(ReadOnlyMemory<byte> id, IdRecord record, long from)
    {
        if (from > record.Removed)
            return from;
        return Math.Max(from, HeldRanges(id, from).FirstOrDefault()?.First ?? record.Removed + 1);
    }

    /// <summary>True when an event from this number on is gone, and was not erased.</summary>
    private bool HasGap(ReadOnlyMemory<byte> id, IdRecord record, long from)
    {
        // Before the scan, the slice has looked for deletions that are older than its subscription.
        if (from > record.Removed || own is not { LastGone: > 0 })
            return false;
        var needed = Math.Max(from, Erasures.LastIn(EntitySpace.Of(state, id.Span)));
        foreach (var range in HeldRanges(id, needed))
        {
            if (range.First > needed)
                break;
            needed = range.Last + 1;
        }

        return needed <= record.Removed;
    }

    private IEnumerable<KeptRange> HeldRanges(ReadOnlyMemory<byte> id, long from) =>
        own is { RangeBytes: > 0 } ? KeptRange.HeldBy(state, id, own.Id, from) : [];
}
