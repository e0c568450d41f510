using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>Where a replica's log begins: the entry before its first one. The state covers that entry.</summary>
/// <param name="Position">The position of that entry; zero while the log is whole.</param>
/// <param name="Hash">The hash of that entry.</param>
/// <param name="Timestamp">The log time of that entry.</param>
/// <param name="Generation">The generation of the state, 0 or 1. It changes when the replica takes over a state from another one.</param>
internal readonly record struct LogBase(LogPosition Position, UInt128 Hash, long Timestamp, byte Generation)
{
    public byte[] Encode()
    {
        var writer = new ByteWriter(48);
        Fields.WritePosition(writer, Position);
        writer.UInt128(Hash);
        writer.Int64(Timestamp);
        writer.Byte(Generation);
        return writer.ToArray();
    }

    public static LogBase Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        return new LogBase(Fields.ReadPosition(ref reader), reader.UInt128(), reader.Int64(), reader.Byte());
    }
}
