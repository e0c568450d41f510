using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>A change of a group's mode that the directory has activated. The directory and each replica store the latest one.</summary>
/// <param name="Mode">The new mode.</param>
/// <param name="At">The change entry. It is the last entry of the old mode.</param>
/// <param name="First">The first view of the new mode, with the leader first. The logs of all its members end at <paramref name="At"/>, so it is active at once.</param>
internal sealed record ModeRecord(GroupMode Mode, LogPosition At, GroupRecord First)
{
    /// <summary>The first epoch of the mode. It tells the modes of a group apart.</summary>
    public Epoch Since => First.Epoch;

    public void Write(ByteWriter writer)
    {
        Mode.Write(writer);
        Fields.WritePosition(writer, At);
        First.Write(writer);
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        Write(writer);
        return writer.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not a record.</exception>
    public static ModeRecord Read(ref ByteReader reader) => new(GroupMode.Read(ref reader), Fields.ReadPosition(ref reader), GroupRecord.Read(ref reader));

    /// <summary>The stored record; null for a group that has never changed.</summary>
    public static ModeRecord? Decode(byte[]? stored)
    {
        var reader = new ByteReader(stored);
        return stored is null ? null : Read(ref reader);
    }
}
