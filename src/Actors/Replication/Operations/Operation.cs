using System.Text;
using Actors.Replication.Backlog;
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

    /// <summary>The content is a row of <see cref="BacklogStep"/>s. The reply has the results of as many as fit.</summary>
    /// <remarks>Within a keyspace, the number is the revision of the sender. Otherwise it is 0.</remarks>
    BacklogSteps = 14,

    /// <summary>The content is a <see cref="Backlog.BacklogReview"/>.</summary>
    BacklogReview = 15,

    /// <summary>Stores a <see cref="RestorePlan"/>. This and the next kind need <see cref="GroupLevel.RestorePlans"/>.</summary>
    PlanRestore = 16,

    /// <summary>The shard refuses the steps that its own keyspace has sent up to this revision, and continues above it.</summary>
    FenceBacklog = 17,

    /// <summary>A check has found all replicas equal; see <see cref="RunningHash.Reset"/>.</summary>
    ResetHash = 18,

    /// <summary>Each replica hands its state to <see cref="FrozenStates"/>, for a comparison or the backup of one replica.</summary>
    Compare = 19,

    /// <summary>The item with this number has ended the node that the content names; see <see cref="Strikes"/>.</summary>
    Strike = 20,

    /// <summary>One replica takes the state that another one has at this entry; see <see cref="SnapshotTransfer"/>.</summary>
    ReplaceState = 21,

    /// <summary>Each replica cuts its log at this entry, so that no later member applies an earlier one.</summary>
    TrimLog = 22,

    /// <summary>See <see cref="TokenReview"/>. From <see cref="GroupLevel.TokenReviews"/> on.</summary>
    ReviewTokens = 23,

    /// <summary>As <see cref="Purge"/>, but the state machine keeps its deleted data, and each replica waits for its turn.</summary>
    /// <remarks>This and the next two kinds need <see cref="GroupLevel.ErasureBounds"/>.</remarks>
    PacedPurge = 24,

    /// <summary>See <see cref="Operations.PurgeTurn"/>. The content names the node.</summary>
    PurgeTurn = 25,

    /// <summary>During a restore: see <see cref="IRepeatsErasures"/>. All later revisions are above the number.</summary>
    RepeatErasures = 26,
}

/// <summary>The payload of an operation entry: an operator's request to the whole group. It is an entry in the log, like a command.</summary>
/// <remarks>All kinds have the same fields. The factories and accessors say what a field means for each kind.</remarks>
internal readonly record struct Operation
{
    public const int HeaderBytes = 1 + 16 + 8;

    public static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(10);

    private readonly long _number;

    private Operation(OperationKind kind, UInt128 backup = default, long number = 0, ReadOnlyMemory<byte> content = default)
    {
        Kind = kind;
        Backup = backup;
        _number = number;
        Content = content;
    }

    public static Operation Point => new(OperationKind.Point);

    public static Operation Check => new(OperationKind.Check);

    public static Operation EndSession => new(OperationKind.EndSession);

    public static Operation TrimLog => new(OperationKind.TrimLog);

    public OperationKind Kind { get; }

    /// <summary>The id of the backup that is restored, see <see cref="BackupFile"/>, or of the cut that is held.</summary>
    public UInt128 Backup { get; }

    public ReadOnlyMemory<byte> Content { get; }

    /// <summary>The revision that the factory was given. The end of a restore does not use it.</summary>
    public long Revision => _number;

    /// <summary>For a chunk its number from 0. At the end of a restore, the number of chunks.</summary>
    public long ChunkNumber => _number;

    /// <summary>For the end of a restore; null when the first release has sent it.</summary>
    public long? FinalRevision => Content.IsEmpty ? null : ReadNumber(Content);

    /// <summary>For the beginning of a restore: the state machine of the backup file. Empty for the restore of a cluster.</summary>
    public string StateMachine => Encoding.UTF8.GetString(Content.Span);

    /// <summary>The <see cref="ReplicaCheck.LogHash"/> of the check that the operation follows.</summary>
    public UInt128 CheckId => Backup;

    public long FatalItem => _number;

    public string StruckNode => Encoding.UTF8.GetString(Content.Span);

    public long Generation => _number;

    public bool LooksForKeys => _number == 1;

    public TimeSpan HoldLimit => TimeSpan.FromMilliseconds(Math.Clamp(_number, 1, (long)LongestHold.TotalMilliseconds));

    /// <summary>The <see cref="GroupLevel"/> that introduced the kind.</summary>
    public int Level => Kind switch
    {
        OperationKind.Point or OperationKind.Check => GroupLevel.First,
        OperationKind.BeginRestore or OperationKind.RestoreChunk or OperationKind.EndRestore => GroupLevel.First,
        OperationKind.Purge => GroupLevel.Purges,
        OperationKind.MayDelete or OperationKind.Delete => GroupLevel.Deletions,
        OperationKind.EndSession => GroupLevel.SessionEnds,
        OperationKind.Describe or OperationKind.Hold or OperationKind.Release or OperationKind.Advance => GroupLevel.Backups,
        OperationKind.BacklogSteps or OperationKind.BacklogReview => GroupLevel.Backlogs,
        OperationKind.PlanRestore or OperationKind.FenceBacklog => GroupLevel.RestorePlans,
        OperationKind.ResetHash or OperationKind.Compare => GroupLevel.RunningHashes,
        OperationKind.Strike => GroupLevel.RunOnce,
        OperationKind.ReplaceState or OperationKind.TrimLog => GroupLevel.RunningHashes,
        OperationKind.ReviewTokens => GroupLevel.TokenReviews,
        OperationKind.PacedPurge or OperationKind.PurgeTurn or OperationKind.RepeatErasures => GroupLevel.ErasureBounds,
        _ => throw new InvariantViolation($"the operation {Kind} has no level"),
    };

    /// <param name="revision">A group at the first level continues from it.</param>
    public static Operation BeginFileRestore(UInt128 backup, long revision, string stateMachine) =>
        new(OperationKind.BeginRestore, backup, revision, Encoding.UTF8.GetBytes(stateMachine));

    public static Operation BeginClusterRestore(UInt128 backup, bool isOfWholeCluster) =>
        new(OperationKind.BeginRestore, backup, isOfWholeCluster ? Restore.OfWholeCluster : 0);

    /// <param name="pieces">See <see cref="StateTransfer.StateRange"/>.</param>
    public static Operation RestoreChunk(UInt128 backup, long number, ReadOnlyMemory<byte> pieces) =>
        new(OperationKind.RestoreChunk, backup, number, pieces);

    /// <param name="finalRevision">The group continues from it. It is above all that clients of the original group may have seen.</param>
    public static Operation EndRestore(UInt128 backup, long chunks, long? finalRevision) =>
        new(OperationKind.EndRestore, backup, chunks, finalRevision is { } revision ? BitConverter.GetBytes(revision) : []);

    public static Operation PlanRestore(UInt128 backup, long revision, ReadOnlyMemory<byte> plan) =>
        new(OperationKind.PlanRestore, backup, revision, plan);

    public static Operation ReviewTokens(UInt128 backup, long revision, ReadOnlyMemory<byte> range) =>
        new(OperationKind.ReviewTokens, backup, revision, range);

    public static Operation Purge(ReadOnlyMemory<byte> cursor) => new(OperationKind.Purge, content: cursor);

    public static Operation PacedPurge(ReadOnlyMemory<byte> cursor) => new(OperationKind.PacedPurge, content: cursor);

    public static Operation PurgeTurn(string node) => new(OperationKind.PurgeTurn, content: Encoding.UTF8.GetBytes(node));

    public static Operation RepeatErasures(UInt128 backup, long revision, ReadOnlyMemory<byte> erasures) =>
        new(OperationKind.RepeatErasures, backup, revision, erasures);

    public static Operation MayDelete(int generation) => new(OperationKind.MayDelete, number: generation);

    public static Operation Delete(int generation) => new(OperationKind.Delete, number: generation);

    public static Operation Describe(bool looksForKeys) => new(OperationKind.Describe, number: looksForKeys ? 1 : 0);

    public static Operation Hold(UInt128 cut, TimeSpan limit) => new(OperationKind.Hold, cut, (long)limit.TotalMilliseconds);

    /// <param name="notes">It needs <see cref="GroupLevel.Increments"/>.</param>
    public static Operation Release(UInt128 cut, long revision, NoteOrder? notes = null) =>
        new(OperationKind.Release, cut, revision, notes?.Encode());

    public static Operation Advance(UInt128 backup, long revision) => new(OperationKind.Advance, backup, revision);

    public static Operation BacklogSteps(ReadOnlyMemory<byte> steps, long revision = 0) =>
        new(OperationKind.BacklogSteps, number: revision, content: steps);

    public static Operation Review(BacklogReview review) => new(OperationKind.BacklogReview, content: review.Encode());

    public static Operation FenceBacklog(long revision) => new(OperationKind.FenceBacklog, number: revision);

    public static Operation ResetHash(UInt128 check) => new(OperationKind.ResetHash, check);

    public static Operation Compare(UInt128 check) => new(OperationKind.Compare, check);

    public static Operation Strike(long item, string node) => new(OperationKind.Strike, default, item, Encoding.UTF8.GetBytes(node));

    public static Operation ReplaceState(ReplacementOrder order) => new(OperationKind.ReplaceState, content: order.Encode());

    /// <summary>The kind of an encoded operation; null when it is empty.</summary>
    public static OperationKind? KindOf(ReadOnlySpan<byte> payload) => payload.IsEmpty ? null : (OperationKind)payload[0];

    /// <summary>Null for an entry that is no operation.</summary>
    public static OperationKind? KindOf(in LogEntry entry) => entry.Kind is EntryKind.Operation ? KindOf(entry.Payload.Span) : null;

    /// <summary>Null for a request that is no operation.</summary>
    public static OperationKind? KindOf(in Request request) => request.Kind is RequestKind.Operation ? KindOf(request.Payload.Span) : null;

    /// <summary>True for an operation that changes no key of the state machine.</summary>
    public static bool KeepsState(OperationKind? kind) => kind is OperationKind.Point or OperationKind.Check or OperationKind.EndSession
        or OperationKind.Describe or OperationKind.Hold or OperationKind.Release;

    public static bool IsOfBacklog(ReadOnlySpan<byte> payload) =>
        KindOf(payload) is OperationKind.BacklogSteps or OperationKind.BacklogReview;

    public byte[] Encode()
    {
        var writer = new ByteWriter(32 + Content.Length);
        writer.Byte((byte)Kind);
        writer.UInt128(Backup);
        writer.Int64(_number);
        writer.Raw(Content.Span);
        return writer.ToArray();
    }

    /// <exception cref="MalformedException">This version does not know the operation.</exception>
    public static Operation Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new ByteReader(payload);
        var kind = (OperationKind)reader.Byte();
        if (!Enum.IsDefined(kind))
            throw new MalformedException($"the operation {(byte)kind} is unknown");
        return new Operation(kind, reader.UInt128(), reader.Int64(), payload[^reader.Remaining..]);
    }

    /// <summary>Reads a number, such as that of the next chunk from the reply to a step of a restore.</summary>
    public static long ReadNumber(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return reader.Int64();
    }
}
