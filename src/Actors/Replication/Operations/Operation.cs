using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>The kind of an operation, which every replica carries out when it applies the entry.</summary>
internal enum OperationKind : byte
{
    /// <summary>Changes nothing, and fails while a restore is under way. A replica that has applied it has also applied everything that was answered before the request.</summary>
    Point = 1,

    /// <summary>Check log and state at this entry; see <see cref="ReplicaCheck"/>.</summary>
    Check = 2,

    /// <summary>Prepare the group, which must be empty, for the backup with this id.</summary>
    BeginRestore = 3,

    /// <summary>Add the chunk with this number to the state.</summary>
    RestoreChunk = 4,

    /// <summary>The backup has this number of chunks and is complete, so the group serves again.</summary>
    EndRestore = 5,

    /// <summary>One step of a purge; see <see cref="PurgeStep"/>. From <see cref="GroupLevel.Purges"/> on.</summary>
    Purge = 6,

    /// <summary>Changes nothing, and fails where <see cref="Delete"/> would.</summary>
    MayDelete = 7,

    /// <summary>The group serves nothing after it. The number is the generation. From <see cref="GroupLevel.Deletions"/> on.</summary>
    Delete = 8,

    /// <summary>Ends the session of the client that sends it. From <see cref="GroupLevel.SessionEnds"/> on.</summary>
    EndSession = 9,

    /// <summary>
    /// Answers with <see cref="StateFacts"/>. With the number 1, it looks for keys. This and the next kinds need level 4.
    /// </summary>
    Describe = 10,

    /// <summary>The leader lets commands wait, at most for this number of milliseconds. Answers with <see cref="StateFacts"/>.</summary>
    Hold = 11,

    /// <summary>Each replica freezes its state. It fails if the state may have changed since the hold with this revision.</summary>
    Release = 12,

    /// <summary>All later revisions are above this number.</summary>
    Advance = 13,

    /// <summary>The content is a row of <see cref="Backlog.BacklogStep"/>s. The reply has the results of as many as fit.</summary>
    /// <remarks>Within a keyspace, the number is the revision of the sender. Otherwise it is 0.</remarks>
    BacklogSteps = 14,

    /// <summary>The content is a <see cref="Backlog.BacklogReview"/>.</summary>
    BacklogReview = 15,

    /// <summary>Stores a <see cref="RestorePlan"/>. This and the next kind need <see cref="GroupLevel.RestorePlans"/>.</summary>
    PlanRestore = 16,

    /// <summary>The shard refuses the steps that its own keyspace has sent up to this revision, and continues above it.</summary>
    FenceBacklog = 17,
}

/// <summary>The payload of an operation entry: an operator's request to the whole group. It is an entry in the log, like a command.</summary>
/// <param name="Kind">The kind of the request.</param>
/// <param name="Backup">The id of the backup that is restored, see <see cref="BackupFile"/>, or of the cut that is held.</param>
/// <param name="Number">For a chunk its number from 0; at the end the number of chunks; at the beginning the revision from which a group at the first level continues.</param>
/// <param name="Content">
/// For a chunk its pieces, see <see cref="StateTransfer.StateRange"/>; at the beginning the type of the backup's state machine; at the end the revision from which the group continues. That revision is
/// above all that clients of the original group may have seen.
/// </param>
internal readonly record struct Operation(OperationKind Kind, UInt128 Backup, long Number, ReadOnlyMemory<byte> Content)
{
    public const int HeaderBytes = 1 + 16 + 8;

    public static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(10);

    /// <summary>True for an encoded operation that changes no key of the state machine.</summary>
    public static bool KeepsState(ReadOnlySpan<byte> payload) => payload.Length > 0 && (OperationKind)payload[0]
        is OperationKind.Point or OperationKind.Check or (>= OperationKind.EndSession and <= OperationKind.Release);

    public static bool IsOfBacklog(ReadOnlySpan<byte> payload) =>
        payload is [(byte)OperationKind.BacklogSteps or (byte)OperationKind.BacklogReview, ..];

    public byte[] Encode()
    {
        var writer = new ByteWriter(32 + Content.Length);
        writer.Byte((byte)Kind);
        writer.UInt128(Backup);
        writer.Int64(Number);
        writer.Raw(Content.Span);
        return writer.ToArray();
    }

    /// <exception cref="MalformedException">This version does not know the operation.</exception>
    public static Operation Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new ByteReader(payload);
        var kind = (OperationKind)reader.Byte();
        if (kind is < OperationKind.Point or > OperationKind.FenceBacklog)
            throw new MalformedException($"the operation {(byte)kind} is unknown");
        return new Operation(kind, reader.UInt128(), reader.Int64(), payload[^reader.Remaining..]);
    }

    /// <summary>Reads a number: the next chunk from the reply to an operation of a restore (see <see cref="Restore.Apply"/>), or the revision from the content of the last operation.</summary>
    public static long ReadNumber(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return reader.Int64();
    }
}
