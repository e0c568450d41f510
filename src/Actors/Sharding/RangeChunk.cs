using Actors.Replication;
using Actors.Replication.StateTransfer;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>A part of the data that one group copies from another.</summary>
/// <param name="Pieces">Values, or parts of long values.</param>
/// <param name="Removed">Keys that no longer exist.</param>
/// <param name="Tokens">Idempotency tokens.</param>
internal sealed record RangeChunk(IReadOnlyList<StatePiece> Pieces, IReadOnlyList<ReadOnlyMemory<byte>> Removed, IReadOnlyList<KeptToken> Tokens)
{
    /// <summary>A chunk fits into a command, unless a single key is longer.</summary>
    public const int LongestBytes = 56 << 10;

    private const int Header = 16;      // of an item

    /// <summary>See <see cref="Replication.Backlog.BacklogIndex.ChannelFloor"/>. It comes with the tokens, which are read last.</summary>
    public long ChannelFloor { get; init; }

    /// <summary>Takes items until the chunk is full.</summary>
    /// <param name="items">Keys in order. A key without a value no longer exists.</param>
    /// <param name="from">The first key, and the place in its value.</param>
    /// <param name="maxBytes">The size of the chunk. It has at least one item.</param>
    /// <param name="next">The place where the next chunk begins; null at the end.</param>
    public static RangeChunk Take(IEnumerable<(byte[] Key, byte[]? Value)> items, StateCursor from, int maxBytes, out StateCursor? next)
    {
        var (pieces, removed, left) = (new List<StatePiece>(), new List<ReadOnlyMemory<byte>>(), maxBytes);
        next = null;
        foreach (var (key, value) in items)
        {
            left -= key.Length + Header;
            if (left <= 0 && pieces.Count + removed.Count > 0)
            {
                next = new StateCursor(key, 0);
                break;
            }

            if (value is null)
            {
                removed.Add(key);
                continue;
            }

            var offset = from.Offset > 0 && from.Key.Span.SequenceEqual(key) ? Math.Min(from.Offset, value.Length) : 0;
            var length = Math.Min(value.Length - offset, Math.Max(left, StateRange.LeastPieceBytes(key)));
            pieces.Add(new StatePiece(key, offset, value.Length, value.AsMemory(offset, length)));
            left -= length;
            if (offset + length < value.Length)
            {
                next = new StateCursor(key, offset + length);
                break;
            }
        }

        return new RangeChunk(pieces, removed, []);
    }

    /// <summary>Adds the chunk to the state. A part of a value whose beginning is missing is left out: the value has changed meanwhile, and comes again.</summary>
    public void AddTo(ApplyContext context)
    {
        foreach (var key in Removed)
            context.State.Delete(key.ToArray());
        foreach (var piece in Pieces)
        {
            var before = piece.Offset == 0 ? [] : context.State.Get(piece.Key.Span) ?? [];
            if (before.Length == piece.Offset)
                context.State.Put(piece.Key.ToArray(), [.. before, .. piece.Bytes.Span]);
        }

        foreach (var token in Tokens)
            context.KeepToken(token);
        if (ChannelFloor > 0)
            context.Backlog?.RaiseChannelFloor(ChannelFloor);
    }

    public void Write(ByteWriter writer)
    {
        StateRange.Write(writer, Pieces);
        writer.Int32(Removed.Count);
        foreach (var key in Removed)
            writer.Block(key.Span);
        writer.Int32(Tokens.Count);
        foreach (var token in Tokens)
        {
            writer.Block(token.Token.Span);
            writer.Block(token.Record.Span);
            writer.Int64(token.Age);
        }

        if (ChannelFloor > 0)
            writer.Int64(ChannelFloor);
    }

    /// <exception cref="MalformedException">The bytes are not a chunk.</exception>
    public static RangeChunk Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return new RangeChunk(
            StateRange.Read(ref reader),
            ByteReader.Array(ref reader, 4, (ref ByteReader r) => r.Block()),
            ByteReader.Array(ref reader, 16, (ref ByteReader r) => new KeptToken(r.Block(), r.Block(), r.Int64())))
        {
            ChannelFloor = reader.Remaining > 0 ? reader.Int64() : 0,
        };
    }
}
