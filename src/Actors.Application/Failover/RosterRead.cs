using System.IO.Hashing;
using System.Text;
using Actors.Wire;

namespace Actors.Persistence.Failover;

/// <summary>A point in the <see cref="HeartbeatTable"/> of one replica.</summary>
internal readonly record struct HeartbeatMark(long Replica, long Reads);

/// <summary>A member's read of the roster. It renews the lease, and it is the member's heartbeat.</summary>
/// <param name="Key">The hash of the member's run.</param>
/// <param name="Answers">How many answers the member has got so far.</param>
/// <param name="Version">The version of the roster that the member has.</param>
/// <param name="Since">The mark of its last answer.</param>
internal readonly record struct RosterQuery(long Key, long Answers, long Version, HeartbeatMark Since)
{
    public static long KeyOf(string run) => (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(run));

    public static RosterQuery Read(ref ByteReader reader) =>
        new(reader.Int64(), reader.Int64(), reader.Int64(), new HeartbeatMark(reader.Int64(), reader.Int64()));

    /// <summary>It extends the query for the layout. Below its level, a group answers with the layout alone.</summary>
    public byte[] ToArray()
    {
        var writer = new ByteWriter(64);
        writer.Byte((byte)JournalRequest.ReadGroups);
        foreach (var number in (ReadOnlySpan<long>)[Key, Answers, Version, Since.Replica, Since.Reads])
            writer.Int64(number);
        return writer.ToArray();
    }
}

/// <summary>The answer to a <see cref="RosterQuery"/>.</summary>
/// <param name="Present">The keys of the runs that have read since the query's mark. Null when that was another replica's.</param>
/// <param name="Roster">The stored roster; null when the member has its version.</param>
internal sealed record RosterAnswer(HeartbeatMark Mark, long[]? Present, byte[]? Roster)
{
    private const int LayoutBytes = 3;

    /// <summary>Null while the journal's level has no roster.</summary>
    public static RosterAnswer? Read(ReadOnlyMemory<byte> reply)
    {
        if (reply.Length <= LayoutBytes)
            return null;
        var reader = new ByteReader(reply[LayoutBytes..]);
        var mark = new HeartbeatMark(reader.Int64(), reader.Int64());
        var present = reader.Bool() ? ByteReader.Array(ref reader, sizeof(long), (ref ByteReader item) => item.Int64()) : null;
        return new RosterAnswer(mark, present, reader.Bool() ? reader.Block().ToArray() : null);
    }

    public void Write(ByteWriter writer)
    {
        writer.Int64(Mark.Replica);
        writer.Int64(Mark.Reads);
        writer.Bool(Present is not null);
        if (Present is not null)
        {
            writer.Int32(Present.Length);
            Array.ForEach(Present, writer.Int64);
        }

        writer.Bool(Roster is not null);
        if (Roster is not null)
            writer.Block(Roster);
    }
}
