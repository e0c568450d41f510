using System.IO.Hashing;
using Actors.Wire;

namespace Actors.Replication.StateTransfer;

/// <summary>A place in a state: the byte at <paramref name="Offset"/> of the value under <paramref name="Key"/>. If that key does not exist, it is the first key after it.</summary>
internal readonly record struct StateCursor(ReadOnlyMemory<byte> Key, int Offset)
{
    public static readonly StateCursor Start = new(Array.Empty<byte>(), 0);

    public bool Is(StateCursor other) => Offset == other.Offset && Key.Span.SequenceEqual(other.Key.Span);

    public bool IsAfter(StateCursor other) => Key.Span.SequenceCompareTo(other.Key.Span) is var order && (order > 0 || (order == 0 && Offset > other.Offset));
}

/// <summary>A value or a part of it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Offset">The place in the value where the part begins.</param>
/// <param name="Total">The length of the value.</param>
/// <param name="Bytes">The part.</param>
internal readonly record struct StatePiece(ReadOnlyMemory<byte> Key, int Offset, int Total, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>True when an increment says that the key is gone. <see cref="StateRange.Write"/> leaves that out.</summary>
    public bool IsDeletion { get; init; }

    public bool EndsValue => Offset + Bytes.Length == Total;
}

/// <summary>A range of whole pairs that the receiver holds already. It begins at the place of the fetch.</summary>
/// <param name="End">The first possible key after the range.</param>
/// <param name="Hash">The hash of the pairs in the range, including their lengths.</param>
internal sealed record HeldRange(byte[] End, UInt128 Hash);

/// <summary>Reads a state in order, in parts of limited size.</summary>
internal static class StateRange
{
    /// <summary>The smallest <see cref="FetchWindow"/>. One comparison covers as many chunks.</summary>
    public const int ChunksPerFetch = 4;

    private const int PieceHeader = 16;     // two lengths, offset and total
    private const int LongKeyBytes = 4 << 10;

    /// <summary>Each piece repeats its key. So a key that fills a chunk must still bring a good part of its value.</summary>
    public static int LeastPieceBytes(byte[] key) => key.Length > LongKeyBytes ? 4 << 10 : 1;

    /// <summary>Takes the next chunk from <paramref name="pairs"/>, whose current pair is the one at <paramref name="from"/>.</summary>
    /// <param name="pairs">The state in order. Afterwards its current pair is the first that is not completely in the chunk.</param>
    /// <param name="from">The place where the chunk begins.</param>
    /// <param name="maxBytes">The size of the chunk on the wire. It is exceeded only when a single key is longer.</param>
    /// <param name="pieces">The list that gets the chunk.</param>
    /// <returns>The place where the next chunk begins; null at the end of the state.</returns>
    public static StateCursor? Take(IEnumerator<KeyValuePair<byte[], byte[]>> pairs, StateCursor from, int maxBytes, List<StatePiece> pieces)
    {
        var left = maxBytes;
        var offset = from.Offset;
        do
        {
            var (key, value) = pairs.Current;
            left -= key.Length + PieceHeader;
            if (pieces.Count > 0 && value.Length > left)
                return CursorBetween(pieces[^1].Key.Span, key);     // only a value that is longer than a chunk is split
            var length = Math.Min(value.Length - offset, Math.Max(left, LeastPieceBytes(key)));
            pieces.Add(new StatePiece(key, offset, value.Length, value.AsMemory(offset, length)));
            left -= length;
            offset += length;
            if (offset < value.Length)
                return new StateCursor(key, offset);
            offset = 0;
        }
        while (pairs.MoveNext());
        return null;
    }

    /// <summary>The hash of about <paramref name="maxBytes"/> of whole pairs, and the first key after them; null when there are no pairs.</summary>
    public static HeldRange? Hash(IEnumerable<KeyValuePair<byte[], byte[]>> pairs, long maxBytes)
    {
        var hash = new XxHash128();
        var bytes = 0L;
        byte[]? end = null;
        foreach (var (key, value) in pairs)
        {
            Append(hash, key, value);
            bytes += key.Length + value.Length;
            end = key;
            if (bytes >= maxBytes)
                break;
        }

        return end is null ? null : new HeldRange([.. end, 0], hash.GetCurrentHashAsUInt128());
    }

    /// <summary>Adds one pair to a hash of several.</summary>
    public static void Append(XxHash128 hash, byte[] key, byte[] value)
    {
        Span<byte> lengths = stackalloc byte[8];
        BitConverter.TryWriteBytes(lengths, key.Length);
        BitConverter.TryWriteBytes(lengths[4..], value.Length);
        hash.Append(lengths);
        hash.Append(key);
        hash.Append(value);
    }

    /// <summary>The correct checksum of a chunk.</summary>
    public static UInt128 Checksum(IReadOnlyList<StatePiece> pieces)
    {
        var writer = new ByteWriter(4096);
        Write(writer, pieces);
        return XxHash128.HashToUInt128(writer.Written);
    }

    public static int SizeOf(StatePiece piece) => PieceHeader + piece.Key.Length + piece.Bytes.Length;

    public static void Write(ByteWriter writer, IReadOnlyList<StatePiece> pieces)
    {
        writer.Int32(pieces.Count);
        foreach (var piece in pieces)
        {
            writer.Block(piece.Key.Span);
            writer.Int32(piece.Offset);
            writer.Int32(piece.Total);
            writer.Block(piece.Bytes.Span);
        }
    }

    public static StatePiece[] Read(ref ByteReader reader)
    {
        var pieces = new StatePiece[reader.Count(PieceHeader)];
        for (var i = 0; i < pieces.Length; i++)
        {
            pieces[i] = new StatePiece(reader.Block(), reader.Int32(), reader.Int32(), reader.Block());
            if (RowLimits.WhyTooLarge([], pieces[i].Total, null) is { } why)
                throw new MalformedException(why);
            if (pieces[i].Offset < 0 || pieces[i].Offset > pieces[i].Total - pieces[i].Bytes.Length)
                throw new MalformedException("a piece of a value lies outside of it");
        }

        return pieces;
    }

    // The beginning of a long key is enough to tell it from the key before.
    private static StateCursor CursorBetween(ReadOnlySpan<byte> last, byte[] next) =>
        new(next.Length > LongKeyBytes ? next.AsMemory(0, last.CommonPrefixLength(next) + 1) : next, 0);
}
