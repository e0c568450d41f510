using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>The kind of a <see cref="RangeRead"/>. No other request to a shard begins with the same number.</summary>
internal enum RangeReadKind : byte
{
    /// <summary>All keys of the range.</summary>
    All = RowLimits.ReadRows,

    /// <summary>The keys that have changed since a revision.</summary>
    Changes = RowLimits.ReadChangedRows,

    /// <summary>The idempotency tokens of the range, in the order of their use.</summary>
    Tokens = 152,

    /// <summary>The group's <see cref="RangeOwner"/>.</summary>
    Owner = 153,

    /// <summary>The group's <see cref="ShardLevels"/>.</summary>
    Levels = 154,
}

/// <summary>A query for a part of the data that a source hands over.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Number">The number of the hand-over.</param>
/// <param name="After">For changes: the revision after which they were made. For all keys: the number of the copy, see <see cref="Handover.Copy"/>.</param>
/// <param name="From">Where the answer begins.</param>
internal readonly record struct RangeRead(RangeReadKind Kind, long Number, long After, StateCursor From)
{
    /// <summary>The size of the answer.</summary>
    public int MaxBytes { get; init; } = RangeChunk.LongestBytes;

    /// <summary>The levels that the target has reached. The source gives it no data of a higher level.</summary>
    public ShardLevels Target { get; init; }

    /// <summary>What a shard says that it owns, and the revision at which that was so.</summary>
    /// <exception cref="OperationFailedException">The shard did not answer.</exception>
    public static async Task<(RangeOwner Owner, long Index)> OwnerAsync(IReplicatedGroup group, TimeSpan? limit = null)
    {
        var reply = await group.TryQueryAsync(new RangeRead(RangeReadKind.Owner, 0, 0, StateCursor.Start).Encode(), timeout: limit).ConfigureAwait(false);
        return reply.Outcome is Outcome.Ok ? (RangeOwner.Decode(reply.Payload), reply.Index) : throw new OperationFailedException(reply.Outcome, $"{group.Id}: {reply.Error}");
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter(32 + From.Key.Length);
        writer.Byte((byte)Kind);
        writer.Int64(Number);
        writer.Int64(After);
        writer.Block(From.Key.Span);
        writer.Int32(From.Offset);
        writer.Int32(MaxBytes);
        writer.Raw(Target.Encode());
        return writer.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not such a query.</exception>
    public static RangeRead Decode(ReadOnlyMemory<byte> query)
    {
        var reader = new ByteReader(query);
        return new RangeRead((RangeReadKind)reader.Byte(), reader.Int64(), reader.Int64(), new StateCursor(reader.Block(), reader.Int32()))
        {
            MaxBytes = reader.Int32(),
            Target = ShardLevels.Read(ref reader),
        };
    }
}

/// <summary>The answer to a <see cref="RangeRead"/>.</summary>
/// <param name="IsKnown">False when the source does not know all changes since the revision.</param>
/// <param name="IsLast">True when nothing comes after this page now.</param>
/// <param name="Next">Where the next page begins.</param>
/// <param name="Chunk">An encoded <see cref="RangeChunk"/>.</param>
internal readonly record struct RangePage(bool IsKnown, bool IsLast, StateCursor Next, ReadOnlyMemory<byte> Chunk)
{
    private const int EmptyChunk = 3 * sizeof(int);

    public bool IsEmpty => Chunk.Length == EmptyChunk;

    public static byte[] Encode(bool isKnown, bool isLast, StateCursor next, RangeChunk chunk)
    {
        var writer = new ByteWriter(RangeChunk.LongestBytes + 4096);
        writer.Bool(isKnown);
        writer.Bool(isLast);
        writer.Block(next.Key.Span);
        writer.Int32(next.Offset);
        chunk.Write(writer);
        return writer.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not such an answer.</exception>
    public static RangePage Decode(ReadOnlyMemory<byte> reply)
    {
        var reader = new ByteReader(reply);
        return new RangePage(reader.Bool(), reader.Bool(), new StateCursor(reader.Block(), reader.Int32()), reply[^reader.Remaining..]);
    }
}
