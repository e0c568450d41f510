using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>Writes one page of a scan: a subscriber's events up to the cut, in the order of their ids and numbers.</summary>
internal sealed class ScanPageWriter
{
    private const int MaxGapBytes = 4 << 10;

    private readonly IStateReader _state;
    private readonly ReadOnlyMemory<byte> _tag;
    private readonly long _cut;
    private readonly ScanPlanner _planner;
    private readonly KeptRangeFilter _filter;
    private readonly ByteWriter _events = new(JournalMachine.PageBytes);
    private readonly ByteWriter _gaps = new();

    /// <param name="tag">Empty for all events.</param>
    public ScanPageWriter(IStateReader state, Subscriber subscriber, ReadOnlyMemory<byte> tag, long cut)
    {
        var subscriptions = Subscriptions.In(state);
        var own = subscriptions.Find(each => each.Subscriber == subscriber);
        _state = state;
        _tag = tag;
        _cut = cut;
        _planner = new ScanPlanner(state, subscriber.Slice, own);
        _filter = new KeptRangeFilter(state, subscriptions, own);
    }

    /// <param name="until">The first event after the segment; null for the last segment.</param>
    public void Write(ScanCursor from, ScanCursor? until, ByteWriter answer)
    {
        var plan = _planner.Plan(from, until, JournalMachine.MaxSteps);
        ScanCursor.Write(answer, AddEvents(plan.Ranges) ?? plan.Next);
        answer.Block(_gaps.Written);
        answer.Raw(_events.Written);
    }

    /// <returns>The first event that does not fit; null if all do.</returns>
    private ScanCursor? AddEvents(List<NumberRange> ranges)
    {
        using var rows = new AscendingEvents(_state, ranges);
        foreach (var (id, first, last, hasGap) in ranges)
        {
            if (hasGap && (_gaps.Length > MaxGapBytes || IsFull(id.Length)))
                return ScanCursor.At(id.Span, number: 1);
            if (hasGap)
                _gaps.Block(id.Span);
            for (var number = first; number <= last; number++)
            {
                var stored = rows.Get(id.Span, number);
                if (stored.IsEmpty || !IsWanted(id, number, stored))
                    continue;
                if (_events.Length > 0 && IsFull(id.Length + stored.Length))
                    return ScanCursor.At(id.Span, number);
                _events.Block(id.Span);
                _events.Int64(number);
                _events.Block(stored.Span);
            }
        }

        return null;
    }

    private bool IsFull(int next) => _events.Length + _gaps.Length + next > JournalMachine.PageBytes;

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
}
