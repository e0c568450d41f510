using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>Numbers of one id, some of which may have no event.</summary>
internal readonly record struct NumberRange(ReadOnlyMemory<byte> Id, long First, long Last);

/// <summary>Writes one page of a scan: a subscriber's events up to the place <c>cut</c>, in the order of their ids and numbers.</summary>
internal sealed class ScanPageWriter
{
    /// <summary>A full page seldom has more. The records of further ids would be read in vain.</summary>
    private const int MaxIds = 500;

    private const int MaxGapBytes = 4 << 10;

    private readonly IStateReader _state;
    private readonly IdSlice _slice;
    private readonly ReadOnlyMemory<byte> _tag;
    private readonly long _cut;
    private readonly Subscription? _own;
    private readonly KeptRangeFilter _filter;
    private readonly ByteWriter _events = new();
    private readonly ByteWriter _gaps = new();

    /// <param name="tag">Empty for all events.</param>
    public ScanPageWriter(IStateReader state, Subscriber subscriber, ReadOnlyMemory<byte> tag, long cut)
    {
        var subscriptions = Subscriptions.In(state);
        _state = state;
        _slice = subscriber.Slice;
        _tag = tag;
        _cut = cut;
        _own = subscriptions.Find(each => each.Subscriber == subscriber);
        _filter = new KeptRangeFilter(state, subscriptions, _own);
    }

    public void Write(ReadOnlyMemory<byte> fromId, long fromNumber, ByteWriter answer)
    {
        List<Visit> visits = [];
        var afterVisits = Plan(fromId, fromNumber, visits);
        var next = AddEvents(visits) ?? afterVisits;
        answer.Bool(next is not null);
        if (next is var (id, number))
        {
            answer.Block(id.Span);
            answer.Int64(number);
        }

        answer.Block(_gaps.Written);
        answer.Raw(_events.Written);
    }

    /// <summary>Chooses the numbers to read. Those of removed events and of other slices count too, because a scan passes them.</summary>
    /// <returns>What follows them; null at the end.</returns>
    private Position? Plan(ReadOnlyMemory<byte> fromId, long fromNumber, List<Visit> visits)
    {
        var stepsLeft = (long)JournalMachine.MaxSteps;
        var idsLeft = MaxIds;
        foreach (var (key, row) in _state.Scan(JournalKeys.Id(fromId.Span), JournalKeys.Id([byte.MaxValue])))     // no byte of UTF-8
        {
            var id = key.AsMemory(1);
            var record = IdRecord.Decode(row);
            var from = id.Span.SequenceEqual(fromId.Span) ? fromNumber : 1;
            var isFirst = visits.Count == 0;
            if (idsLeft-- == 0 || (!isFirst && record.Highest > stepsLeft))
                return new Position(id, from);
            if (!_slice.Contains(id.Span))
            {
                stepsLeft -= isFirst ? 0 : record.Highest;
                continue;
            }

            var first = FirstReadable(id, record, from);
            var last = first + Math.Min(record.Highest - first, stepsLeft - 1);
            visits.Add(new Visit(new NumberRange(id, first, last), HasGap(id, record, from)));
            if (last < record.Highest)
                return new Position(id, last + 1);
            stepsLeft -= isFirst ? Math.Max(0, last - first + 1) : record.Highest;
        }

        return null;
    }

    /// <returns>Where the page is full; null if it has room for all.</returns>
    private Position? AddEvents(List<Visit> visits)
    {
        using var rows = new AscendingEvents(_state, visits.Select(visit => visit.Numbers));
        foreach (var ((id, first, last), hasGap) in visits)
        {
            if (hasGap && (_gaps.Length > MaxGapBytes || IsFull(id.Length)))
                return new Position(id, Number: 1);
            if (hasGap)
                _gaps.Block(id.Span);
            for (var number = first; number <= last; number++)
            {
                var stored = rows.Get(id.Span, number);
                if (stored.IsEmpty || !IsWanted(id, number, stored))
                    continue;
                if (_events.Length > 0 && IsFull(id.Length + stored.Length))
                    return new Position(id, number);
                _events.Block(id.Span);
                _events.Int64(number);
                _events.Block(stored.Span);
            }
        }

        return null;
    }

    private bool IsFull(int next) => _events.Length + _gaps.Length + next > JournalMachine.PageBytes;

    private long FirstReadable(ReadOnlyMemory<byte> id, IdRecord record, long from)
    {
        if (from > record.Removed)
            return from;
        return Math.Max(from, HeldRanges(id, from).FirstOrDefault()?.First ?? record.Removed + 1);
    }

    /// <summary>True when an event from this number on is gone, and was not erased.</summary>
    private bool HasGap(ReadOnlyMemory<byte> id, IdRecord record, long from)
    {
        // What was deleted before the subscription began is searched before the scan.
        if (from > record.Removed || _own is not { LastGone: > 0 })
            return false;
        var needed = Math.Max(from, Erasures.LastIn(EntitySpace.Of(_state, id.Span)));
        foreach (var range in HeldRanges(id, needed))
        {
            if (range.First > needed)
                break;
            needed = range.Last + 1;
        }

        return needed <= record.Removed;
    }

    private IEnumerable<KeptRange> HeldRanges(ReadOnlyMemory<byte> id, long from) =>
        _own is { RangeBytes: > 0 } ? KeptRange.HeldBy(_state, id, _own.Id, from) : [];

    private bool IsWanted(ReadOnlyMemory<byte> id, long number, ReadOnlyMemory<byte> stored)
    {
        var reader = new ByteReader(stored);
        var place = reader.Int64();
        if (place > _cut)
            return false;
        if (!_tag.IsEmpty && !EventRecord.HasTag(ref reader, _tag.Span))
            return false;
        return !SkipMarks.IsSkipped(stored) && !_filter.Hides(new ListedEvent(place, number, id));
    }

    private readonly record struct Visit(NumberRange Numbers, bool HasGap);

    private readonly record struct Position(ReadOnlyMemory<byte> Id, long Number);
}
