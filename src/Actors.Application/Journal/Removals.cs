using System.Buffers.Binary;
using System.IO.Hashing;
using Actors.Replication;

namespace Actors.Persistence;

/// <summary>Counts the rows that deletions have removed from the list of all events and from the lists of the tags.</summary>
/// <remarks>
/// A scan steps over each removed row until the store has compacted it, and the group's writes wait meanwhile. With these counts, a page
/// ends before it has passed too many. A tag is known by one byte of its hash, so that its name does not outlive its events.
/// </remarks>
internal sealed class Removals
{
    /// <summary>The places that share one count.</summary>
    public const int SpanPlaces = 4_096;

    /// <summary>The work of reading one count, in removed rows.</summary>
    private const int CountCost = 8;

    private readonly SortedDictionary<(byte List, long Span), int> _counts = [];

    /// <summary>The place up to which one page may scan. An empty tag means all events.</summary>
    public static long EndOfPage(IStateReader state, ReadOnlySpan<byte> tag, long after, long to)
    {
        if (to - after <= SpanPlaces)
            return to;
        var (list, rows) = (ListOf(tag), 0);
        var counts = state.Scan(JournalKeys.Removals(list, (after + 1) / SpanPlaces), JournalKeys.Removals(list, to / SpanPlaces));
        foreach (var (key, count) in counts)
        {
            rows += BinaryPrimitives.ReadInt32LittleEndian(count) + CountCost;
            if (rows >= SpanPlaces)
                return ((JournalKeys.NumberOf(key) + 1) * SpanPlaces) - 1;
        }

        return to;
    }

    public void Add(ReadOnlySpan<byte> tag, long place)
    {
        var key = (ListOf(tag), place / SpanPlaces);
        _counts[key] = _counts.GetValueOrDefault(key) + 1;
    }

    public void Save(IStateSpace state)
    {
        foreach (var ((list, span), added) in _counts)
        {
            var (key, count) = (JournalKeys.Removals(list, span), new byte[sizeof(int)]);
            var before = state.Get(key) is { } stored ? BinaryPrimitives.ReadInt32LittleEndian(stored) : 0;
            BinaryPrimitives.WriteInt32LittleEndian(count, Math.Min(SpanPlaces, before + added));
            state.Put(key, count);
        }
    }

    private static byte ListOf(ReadOnlySpan<byte> tag) => tag.IsEmpty ? (byte)0 : (byte)(1 + (XxHash32.HashToUInt32(tag) % byte.MaxValue));
}
