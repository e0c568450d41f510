using Actors.Wire;

namespace Actors.Sharding;

/// <summary>The kind of a <see cref="RangeStep"/>. No other request to a shard begins with the same number.</summary>
internal enum RangeStepKind : byte
{
    /// <summary>To the source: note the changes of the range.</summary>
    Give = 140,

    /// <summary>To the target: begin a copy. What an earlier one has left must be removed first.</summary>
    Take = 141,

    /// <summary>To the target: add a <see cref="RangeChunk"/>.</summary>
    Add = Replication.RowLimits.AddRows,

    /// <summary>To the source: serve the range no more.</summary>
    Seal = 143,

    /// <summary>To the target: the copy is complete.</summary>
    Complete = 144,

    /// <summary>To both: the map has decided which shard owns which places.</summary>
    Decide = 145,

    /// <summary>To both: remove some of the data that the group does not own. The reply says whether nothing is left, or the key after which the next step continues.</summary>
    Clean = 146,
}

/// <summary>A step of a hand-over. It is a command to one of the two groups.</summary>
internal sealed record RangeStep(RangeStepKind Kind)
{
    /// <summary>The number of the hand-over; for <see cref="RangeStepKind.Decide"/> the version of the map that decided.</summary>
    public long Number { get; init; }

    /// <summary>The range of the hand-over; for <see cref="RangeStepKind.Decide"/> all places of the group, or null.</summary>
    public PlaceRange? Range { get; init; }

    /// <summary>See <see cref="Handover.Copy"/>.</summary>
    public long Copy { get; init; }

    /// <summary>See <see cref="Handover.Next"/>.</summary>
    public long Chunk { get; init; }

    /// <summary>For <see cref="RangeStepKind.Complete"/>, the source's last revision in the range; for <see cref="RangeStepKind.Decide"/>, <see cref="RangeOwner.LostAt"/>.</summary>
    public long Revision { get; init; }

    /// <summary>An encoded <see cref="RangeChunk"/>; for <see cref="RangeStepKind.Clean"/> the key after which it continues.</summary>
    public ReadOnlyMemory<byte> Content { get; init; }

    public byte[] Encode()
    {
        var writer = new ByteWriter(64 + Content.Length);
        writer.Byte((byte)Kind);
        writer.Int64(Number);
        writer.Int64(Copy);
        writer.Int64(Chunk);
        writer.Int64(Revision);
        writer.Bool(Range is not null);
        Range?.Write(writer);
        writer.Raw(Content.Span);
        return writer.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not a step.</exception>
    public static RangeStep Decode(ReadOnlyMemory<byte> command)
    {
        var r = new ByteReader(command);
        return new RangeStep((RangeStepKind)r.Byte())
        {
            Number = r.Int64(),
            Copy = r.Int64(),
            Chunk = r.Int64(),
            Revision = r.Int64(),
            Range = r.Bool() ? PlaceRange.Read(ref r) : null,
            Content = command[^r.Remaining..],
        };
    }
}
