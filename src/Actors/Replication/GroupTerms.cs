using Actors.Wire;

namespace Actors.Replication;

/// <summary>The levels of a group. The level says how entries are applied.</summary>
/// <remarks>
/// An entry raises it to <see cref="Base"/> before the first command, and further once every node of the group knows the next level.
/// The lower levels remain for stored logs, which must replay to the same bytes.
/// During a rolling upgrade old and new replicas apply the same entries, and must all reach the same state. So a change in the effect of an entry waits for a new level.
/// This includes the texts of refusals, because they are stored as replies.
/// <list type="bullet">
/// <item>1: version 0.1.0.</item>
/// <item>2: the group has <see cref="GroupTerms"/>; idempotency tokens are bounded by bytes; a restore chooses the revisions that follow it; the directory takes views from the members after an accepted loss.</item>
/// <item>3: the group can change its <see cref="GroupMode"/>.</item>
/// <item>
/// 4: the group can purge; its nodes take format 6 for their data folders; typed state machines lose no data in JSON; the terms name a loss
/// that the directory has recorded; the group can be deleted; a client can end its session; a cluster can be backed up;
/// entries can carry a wall time, for messages and timers.
/// </item>
/// <item>
/// 5: a restore follows a <see cref="Operations.RestorePlan"/>; the revisions of a typed state machine jump after a loss; the numbers of
/// effects follow the jumps of revisions; no entry depends on the name of the state machine.
/// A typed state machine cuts no derived value down, applies no unrelated message, and cancels a timer with an infinite delay.
/// It can run once. A view can have trailing members.
/// Effects are in the backlog, and handlers claim them. Idle channels close. A shard key can be deleted. An entry can carry a trace.
/// Projections have generations and try failed events again. A rebuild removes timers.
/// </item>
/// <item>
/// 6: the running hash takes a large deleted range as one write. A shard key's many timers and tokens are deleted in steps.
/// A new row that could not travel is refused. The leader can cut a projection's batch.
/// An effect whose result cannot be stored is parked. After a restore, a token confirms only a write that the backup has.
/// A typed state machine compares each stored value with its copy, object by object. In a shard, no call sees the fields that
/// another call has set. A thread can use the state only during the call that has started it.
/// The nodes of a projection at rest poll, and write no beats. The release of a backup can let the replicas note their changes.
/// </item>
/// <item>7: a shard refuses a new key without a region. A region can be closed.</item>
/// <item>
/// 8: equal keys of a typed collection find one item. New keys with a time or URI are refused, and so is a range in JSON's order.
/// Only handlers claim effects, also those that an actor has claimed before.
/// </item>
/// </list>
/// </remarks>
internal static class GroupLevel
{
    public const int First = 1;
    public const int Modes = 3;
    public const int MetadataGroup = 4;
    public const int Purges = 4;
    public const int LosslessJson = 4;
    public const int Projections = 4;
    public const int DirectedLosses = 4;
    public const int Transactions = 4;
    public const int Deletions = 4;
    public const int SessionEnds = 4;
    public const int Backups = 4;
    public const int Backlogs = 4;
    public const int ProjectionDeletions = 5;
    public const int ProjectionRecovery = 5;
    public const int WholeValues = 5;
    public const int RunningHashes = 5;
    public const int RestorePlans = 5;
    public const int EffectJumps = 5;
    public const int DeclaredNames = 5;
    public const int RunOnce = 5;
    public const int TrailingMembers = 5;
    public const int EffectHandlers = 5;
    public const int ClosingChannels = 5;
    public const int ShardKeyDeletions = 5;
    public const int StoredTraces = 5;
    public const int RangeDeletions = 6;
    public const int RowLimits = 6;
    public const int DivisibleBatches = 6;
    public const int ParkedEffects = 6;
    public const int TokenReviews = 6;
    public const int ComparedObjects = 6;
    public const int IsolatedFields = 6;
    public const int ProjectionPolls = 6;
    public const int Increments = 6;
    public const int Regions = 7;
    public const int StructDefaults = 8;
    public const int EqualKeys = 8;
    public const int KeptChanges = 8;
    public const int OnlyHandlers = 8;
    public const int ErasureBounds = 8;
    public const int ExpiringMessages = 8;
    public const int ProjectedContexts = 8;
    public const int JournalMoves = 8;

    /// <summary>The highest level of <see cref="ReleaseVersions.OldestPeer"/>. So every node knows it.</summary>
    public const int Base = Regions;

    public const int Newest = EqualKeys;

    /// <exception cref="InvariantViolation">This program does not know <paramref name="level"/>.</exception>
    public static void Require(int level, int known)
        => InvariantViolation.Require(level <= known, $"the group is at level {level}, and this program knows levels up to {known}: run the version that the other nodes run");
}

/// <summary>The highest levels that some replicas all know.</summary>
/// <param name="Group">See <see cref="GroupLevel"/>.</param>
/// <param name="Machine">See <see cref="IStateMachine.HighestLevel"/>.</param>
/// <param name="RunsOnce">True when all their classes have opted in.</param>
internal readonly record struct KnownLevels(int Group, int Machine, bool RunsOnce = false)
{
    public static readonly KnownLevels First = new(GroupLevel.First, GroupLevel.First);

    public static KnownLevels Common(KnownLevels a, KnownLevels b) =>
        new(Math.Min(a.Group, b.Group), Math.Min(a.Machine, b.Machine), a.RunsOnce && b.RunsOnce);

    /// <summary>The levels that need no word of another replica.</summary>
    /// <param name="own">The highest <see cref="GroupLevel"/> of this program.</param>
    public static KnownLevels BaseOf(IStateMachine machine, int own) =>
        new(Math.Min(own, GroupLevel.Base), machine is IHasBaseLevel library ? library.BaseLevel : GroupLevel.First);
}

/// <summary>The level and limits for the entries that follow. They are the payload of a terms entry, and a record of the state. The first level has no terms, and uses the limits of the last view entry.</summary>
/// <param name="Level">See <see cref="GroupLevel"/>.</param>
/// <param name="Limits">The limits.</param>
/// <param name="MaxTokenBytes">The bytes of the state that idempotency tokens may take.</param>
internal sealed record GroupTerms(int Level, GroupLimits Limits, long MaxTokenBytes)
{
    /// <summary>See <see cref="IStateReader.Level"/>.</summary>
    public int MachineLevel { get; init; } = GroupLevel.First;

    /// <summary>The epoch of the last loss that the directory has recorded, for an <see cref="ILossAware"/> machine; 0 for none.</summary>
    public long LostAt { get; init; }

    /// <summary>The index of the entry after which the application runs once; 0 while it runs on every replica.</summary>
    public long OnceFrom { get; init; }

    public static GroupTerms Of(GroupSettings settings) => new(GroupLevel.Newest, GroupLimits.Of(settings), settings.MaxTokenBytes);

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte((byte)Level);
        Limits.Write(writer);
        writer.Int64(MaxTokenBytes);
        if (MachineLevel > GroupLevel.First || LostAt > 0 || OnceFrom > 0)
            writer.Byte((byte)MachineLevel);      // programs without this field must store the same bytes
        if (LostAt > 0 || OnceFrom > 0)
            writer.Int64(LostAt);
        if (OnceFrom > 0)
            writer.Int64(OnceFrom);
        return writer.ToArray();
    }

    /// <exception cref="InvariantViolation">The level of the terms is above <paramref name="known"/>.</exception>
    public static GroupTerms Decode(ReadOnlyMemory<byte> bytes, int known)
    {
        var reader = new ByteReader(bytes);
        var level = reader.Byte();
        GroupLevel.Require(level, known);
        return new GroupTerms(level, GroupLimits.Read(ref reader), reader.Int64())
        {
            MachineLevel = reader.Remaining > 0 ? reader.Byte() : GroupLevel.First,
            LostAt = reader.Remaining > 0 ? reader.Int64() : 0,
            OnceFrom = reader.Remaining > 0 ? reader.Int64() : 0,
        };
    }
}
