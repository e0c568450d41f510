using Actors.Membership;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>How far the hand-over of a range is.</summary>
internal enum MoveState : byte
{
    /// <summary>The source owns the range. The target gets a copy.</summary>
    Open = 0,

    /// <summary>The target owns the range. The source may still hold the data.</summary>
    Taken = 1,

    /// <summary>The source keeps the range. The target may still hold a part of the data.</summary>
    GivenUp = 2,

    /// <summary>The target owns the range, and the source has removed it. Only watches need the record.</summary>
    Ended = 3,
}

/// <summary>The hand-over of a range from one group to another.</summary>
/// <param name="Number">The number of the hand-over. Each has a higher number than those that began earlier.</param>
/// <param name="Range">All places of the source, or those at one end of its range.</param>
/// <param name="Source">The group that gives the range.</param>
/// <param name="Target">The group that takes it.</param>
internal sealed record RangeMove(long Number, PlaceRange Range, GroupId Source, GroupId Target)
{
    public MoveState State { get; init; }

    /// <summary>The version of the map that decided which shard owns the range; 0 before.</summary>
    public long Decision { get; init; }

    /// <summary>The source's last revision in the range. The target's later changes have higher ones.</summary>
    public long Revision { get; init; }

    /// <summary>The target's revision when it had the complete copy. Its later changes in the range have higher ones.</summary>
    public long CompleteAt { get; init; }

    /// <summary>True until both groups have carried out the decision.</summary>
    public bool IsUnderWay => State is not MoveState.Ended;

    /// <summary>True while <paramref name="group"/> cannot take part in another hand-over. After the decision, only the group that must remove the data is busy.</summary>
    public bool Occupies(GroupId group) => State switch
    {
        MoveState.Open => Source == group || Target == group,
        MoveState.Taken => Source == group,
        MoveState.GivenUp => Target == group,
        _ => false,
    };

    public void Write(ByteWriter writer, Func<GroupId, int> numberOf)
    {
        writer.Int64(Number);
        Range.Write(writer);
        writer.Int32(numberOf(Source));
        writer.Int32(numberOf(Target));
        writer.Byte((byte)State);
        writer.Int64(Decision);
        writer.Int64(Revision);
        writer.Int64(CompleteAt);
    }

    public static RangeMove Read(ref ByteReader reader, Func<int, GroupId> groupOf)
        => new(reader.Int64(), PlaceRange.Read(ref reader), groupOf(reader.Int32()), groupOf(reader.Int32()))
        {
            State = reader.Byte() is <= (byte)MoveState.Ended and var state ? (MoveState)state : throw new MalformedException("the state of a hand-over is unknown"),
            Decision = reader.Int64(),
            Revision = reader.Int64(),
            CompleteAt = reader.Int64(),
        };
}
