using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication.Order;

/// <summary>Orders entries. Without any, it deletes those from before <see cref="ExpiresBefore"/>.</summary>
internal sealed record OrderCommand(OrderedEntries Entries, long Kept, long KeptBytes)
{
    /// <summary>The sender's clock, in milliseconds since 1970. It is 0 in a group without a retention.</summary>
    public long Time { get; init; }

    public long ExpiresBefore { get; init; }
}

/// <summary>The layout of commands, state and replies of an <see cref="OrderMachine"/>.</summary>
internal static class OrderCodec
{
    /// <summary>The size of the entries in one reply to a query. It is exceeded only when a single run of entries is larger. With the rest of the reply it fits one frame.</summary>
    public const int MaxPageBytes = 48 << 10;

    private const int SmallestEntry = 4;
    private const int SmallestRun = 8 + 4 + 8 + 8 + 4;

    /// <summary>Encodes a command. The place of its first entry is 0, because the entries have no places yet.</summary>
    /// <param name="kept">The number of places that the group keeps.</param>
    /// <param name="keptBytes">The bytes of entries that the group keeps.</param>
    /// <param name="times">Those of <see cref="OrderCommand"/>, in their order. Earlier versions ignore them.</param>
    public static byte[] WriteCommand(OrderedEntries entries, long kept, long keptBytes, params ReadOnlySpan<long> times)
    {
        var w = new ByteWriter();
        w.Int64(kept);
        w.Int64(keptBytes);
        Write(w, entries);
        foreach (var time in times)
            w.Int64(time);
        return w.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not a command.</exception>
    public static OrderCommand ReadCommand(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var (kept, keptBytes) = (r.Int64(), r.Int64());
        return new OrderCommand(ReadRun(ref r), kept, keptBytes) { Time = OptionalNumber(ref r), ExpiresBefore = OptionalNumber(ref r) };
    }

    public static byte[] WriteRun(OrderedEntries entries)
    {
        var w = new ByteWriter();
        Write(w, entries);
        return w.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not a run of entries.</exception>
    public static OrderedEntries ReadRun(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return ReadRun(ref r);
    }

    public static void WritePage(ByteWriter w, long forgotten, long last, IReadOnlyCollection<byte[]> runs)
    {
        w.Int64(forgotten);
        w.Int64(last);
        w.Int32(runs.Count);
        foreach (var run in runs)
            w.Raw(run);
    }

    /// <exception cref="MalformedException">The bytes are not a page.</exception>
    public static OrderPage ReadPage(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return new OrderPage(r.Int64(), r.Int64(), ByteReader.Array(ref r, SmallestRun, ReadRun))
        {
            Expired = OptionalNumber(ref r),
            FirstTime = OptionalNumber(ref r),
        };
    }

    private static long OptionalNumber(ref ByteReader r) => r.Remaining >= sizeof(long) ? r.Int64() : 0;

    private static void Write(ByteWriter w, OrderedEntries entries)
    {
        w.Int64(entries.First);
        w.Text(entries.Node.Value);
        w.Int64(entries.Incarnation);
        w.Int64(entries.FirstNumber);
        w.Int32(entries.Entries.Count);
        foreach (var entry in entries.Entries)
            w.Block(entry.Span);
    }

    private static OrderedEntries ReadRun(ref ByteReader r)
    {
        var (first, node) = (r.Int64(), Fields.ReadNode(ref r));
        return new OrderedEntries(first, node, r.Int64(), r.Int64(), ByteReader.Array(ref r, SmallestEntry, static (ref ByteReader r) => r.Block()));
    }
}
