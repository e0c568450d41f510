using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>What a replica has promised: to accept nothing of an epoch below <paramref name="Epoch"/>, and its vote in that epoch. The promise is durable before any answer that depends on it.</summary>
/// <param name="Epoch">The highest epoch that the replica has seen.</param>
/// <param name="VotedFor">The member that got its vote in that epoch; none when it has not voted.</param>
/// <param name="NoVoteFor">The longest time for which the replica ever promised not to vote; zero when it never did.
/// In a chain, how long it waits for the leases of removed members.</param>
internal readonly record struct Promise(Epoch Epoch, MemberId VotedFor, TimeSpan NoVoteFor = default)
{
    public byte[] Encode()
    {
        var writer = new ByteWriter(64);
        writer.Int64(Epoch.Value);
        Fields.WriteId(writer, VotedFor);
        writer.Int64(NoVoteFor.Ticks);
        return writer.ToArray();
    }

    public static Promise Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        return new Promise(new Epoch(reader.Int64()), Fields.ReadId(ref reader), reader.Remaining > 0 ? new TimeSpan(reader.Int64()) : default);
    }
}

/// <summary>The identity of a replica in its group, and what the replica knew to be committed when it wrote this record.</summary>
/// <param name="Id">The member id; none when the replica has none, or was told that it is out of the group.</param>
/// <param name="Commit">The highest index that the replica knew to be committed.</param>
/// <param name="LeftOutBy">The latest committed view that left out a member id of this data folder, as far as the replica was told; zero when there was none.</param>
internal readonly record struct MembershipRecord(MemberId Id, long Commit, LogPosition LeftOutBy)
{
    public byte[] Encode()
    {
        var writer = new ByteWriter(64);
        Fields.WriteId(writer, Id);
        writer.Int64(Commit);
        Fields.WritePosition(writer, LeftOutBy);
        return writer.ToArray();
    }

    public static MembershipRecord Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        return new MembershipRecord(Fields.ReadId(ref reader), reader.Int64(), Fields.ReadPosition(ref reader));
    }
}
