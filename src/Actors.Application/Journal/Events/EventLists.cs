using System.Buffers.Binary;
using System.Text;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>An event in the order of all events.</summary>
internal readonly record struct ListedEvent(long Place, long Number, ReadOnlyMemory<byte> Id)
{
    /// <summary>The row of a copy among the <see cref="KeptEvents"/>. Empty for an event that is in the lists.</summary>
    public ReadOnlyMemory<byte> Stored { get; init; }
}

/// <summary>The lists of all events and of each tag, in the order of places. An empty tag means all events.</summary>
/// <remarks>
/// Before <see cref="BlocksFrom"/>, each list has a row for each event. From there on, a block of 64 places has one row with its ids and
/// numbers, and each list has a bitmap for the block. A bitmap goes with its last event, so the name of a tag does not outlive them.
/// </remarks>
internal static class EventLists
{
    public const int BlockPlaces = 64;

    /// <summary>A live query reads a few rows at the end. There single reads are faster than a scan.</summary>
    private const int FewRows = 16;

    /// <summary>The first place that may be in a block. Null before the first write at the third level.</summary>
    public static long? BlocksFrom(IStateReader state) =>
        state.Get(JournalKeys.BlocksFrom) is { } place ? BinaryPrimitives.ReadInt64LittleEndian(place) : null;

    public static long BitOf(long place) => 1L << (int)(place % BlockPlaces);

    public static long BitsOf(byte[]? row) => row is null ? 0 : BinaryPrimitives.ReadInt64LittleEndian(row);

    public static byte[] RowOf(long number)
    {
        var row = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(row, number);
        return row;
    }

    /// <summary>The events after one place and up to another.</summary>
    public static IEnumerable<ListedEvent> Between(IStateReader state, ReadOnlyMemory<byte> tag, long after, long to)
    {
        var lastAlone = BlocksFrom(state) - 1 ?? long.MaxValue;
        return to <= after ? []
            : Alone(state, tag, after, Math.Min(to, lastAlone)).Concat(InBlocks(state, tag, Math.Max(after, lastAlone), to));
    }

    /// <summary>Counts the events of a list in blocks, from a block on. Returns the block at which the count continues, or null.</summary>
    public static (long Events, long? NextBlock) Count(IStateReader state, ReadOnlyMemory<byte> tag, long firstBlock)
    {
        var last = JournalCounters.Of(state).Events;
        var end = Removals.EndOfPage(state, tag.Span, firstBlock * BlockPlaces, last);
        var events = 0L;
        var stepsLeft = JournalMachine.MaxSteps;
        foreach (var bitmap in Rows(state, block => JournalKeys.Bitmap(tag.Span, block), firstBlock, end / BlockPlaces))
        {
            if (stepsLeft-- == 0)
                return (events, bitmap.Number);
            events += long.PopCount(BitsOf(bitmap.Value));
        }

        return (events, end < last ? (end / BlockPlaces) + 1 : null);
    }

    /// <summary>Puts events of one block into their lists, at free places in any order.</summary>
    public static void Insert(IStateSpace state, IReadOnlyList<(ListedEvent Event, IReadOnlyList<string> Tags)> events)
    {
        var block = events[0].Event.Place / BlockPlaces;
        var present = InBlock(state, block, BitsOf(state.Get(JournalKeys.Bitmap([], block))));
        var row = new ByteWriter();
        foreach (var listed in present.Concat(events.Select(each => each.Event)).OrderBy(each => each.Place))
            WriteToBlock(row, listed.Place, listed.Number, listed.Id.Span);
        state.Put(JournalKeys.Block(block), row.ToArray());

        var bitmaps = events.SelectMany(each => each.Tags.Prepend(""), (each, tag) => (Tag: tag, Bit: BitOf(each.Event.Place)))
            .AggregateBy(each => each.Tag, 0L, (bits, each) => bits | each.Bit);
        foreach (var (tag, bits) in bitmaps)
        {
            var key = JournalKeys.Bitmap(Encoding.UTF8.GetBytes(tag), block);
            state.Put(key, RowOf(BitsOf(state.Get(key)) | bits));
        }
    }

    public static void WriteToBlock(ByteWriter block, long place, long number, ReadOnlySpan<byte> id)
    {
        block.Byte((byte)(place % BlockPlaces));
        block.Int64(number);
        block.Block(id);
    }

    /// <summary>Takes an event out of all its lists.</summary>
    public static void Remove(IStateSpace state, long place, IReadOnlyList<string> tags, bool isInBlock, Removals removals)
    {
        for (var i = -1; i < tags.Count; i++)
        {
            var tag = i < 0 ? [] : Encoding.UTF8.GetBytes(tags[i]);
            if (!isInBlock)
                state.Delete(i < 0 ? JournalKeys.Place(place) : JournalKeys.Tag(tag, place));
            if (!isInBlock || ClearBit(state, tag, place))
                removals.Add(tag, place);
        }
    }

    /// <returns>True if that has removed the bitmap.</returns>
    private static bool ClearBit(IStateSpace state, ReadOnlySpan<byte> tag, long place)
    {
        var key = JournalKeys.Bitmap(tag, place / BlockPlaces);
        if ((BitsOf(state.Get(key)) & ~BitOf(place)) is not 0 and var left)
        {
            state.Put(key, RowOf(left));
            return false;
        }

        state.Delete(key);
        if (tag.IsEmpty)
            state.Delete(JournalKeys.Block(place / BlockPlaces));
        return true;
    }

    private static IEnumerable<ListedEvent> Alone(IStateReader state, ReadOnlyMemory<byte> tag, long after, long to) =>
        from row in Rows(state, place => tag.IsEmpty ? JournalKeys.Place(place) : JournalKeys.Tag(tag.Span, place), after + 1, to)
        let found = tag.IsEmpty ? row.Value : state.Get(JournalKeys.Place(row.Number))!
        select new ListedEvent(row.Number, BinaryPrimitives.ReadInt64LittleEndian(found), found.AsMemory(sizeof(long)));

    private static IEnumerable<ListedEvent> InBlocks(IStateReader state, ReadOnlyMemory<byte> tag, long after, long to) =>
        to <= after ? [] :
        from bitmap in Rows(state, block => JournalKeys.Bitmap(tag.Span, block), (after + 1) / BlockPlaces, to / BlockPlaces)
        from listed in InBlock(state, bitmap.Number, BitsOf(bitmap.Value))
        where listed.Place > after && listed.Place <= to
        select listed;

    private static List<ListedEvent> InBlock(IStateReader state, long block, long bits)
    {
        var events = new List<ListedEvent>();
        for (var reader = new ByteReader(state.Get(JournalKeys.Block(block))); reader.Remaining > 0;)
        {
            var listed = new ListedEvent((block * BlockPlaces) + reader.Byte(), reader.Int64(), reader.Block());
            if ((bits & BitOf(listed.Place)) != 0)
                events.Add(listed);
        }

        return events;
    }

    private static IEnumerable<(long Number, byte[] Value)> Rows(IStateReader state, Func<long, byte[]> keyOf, long first, long last) =>
        last - first >= FewRows
            ? state.Scan(keyOf(first), keyOf(last + 1)).Select(pair => (JournalKeys.NumberOf(pair.Key), pair.Value))
            : Enumerable.Range(0, (int)Math.Max(0, last - first + 1))
                .Select(step => (Number: first + step, Value: state.Get(keyOf(first + step))!)).Where(row => row.Value is not null);
}
