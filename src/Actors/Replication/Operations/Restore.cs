using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Actors.Replication.StateTransfer;
using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>The progress of a group in the restore of a backup. It is replicated state, and only operation entries change it.</summary>
/// <param name="Backup">The backup's id.</param>
/// <param name="Next">The number of the next chunk; <see cref="Clearing"/> while the rest of another backup is removed; <see cref="Complete"/> when the restore is done.</param>
/// <param name="Revision">The revision from which the group continues, at the first level. At any other level the last entry of the restore contains it.</param>
internal sealed record Restore(UInt128 Backup, long Next, long Revision)
{
    /// <summary>Takes the place of a chunk's number: some keys of another restore are still there, so begin again.</summary>
    public const long Clearing = -1;

    /// <summary>Takes the place of a chunk's number: the restore is complete.</summary>
    public const long Complete = -2;

    /// <summary>In place of the revision: all groups of a cluster are restored together, so their backlogs continue.</summary>
    public const long OfWholeCluster = -1;

    /// <summary>The number of keys of another restore that one entry removes.</summary>
    public const int KeysPerEntry = 1_000;

    /// <summary>The beginning of <see cref="Line"/>.</summary>
    public const string Partial = "the group holds only a part of a backup";

    /// <summary>The refusal of a late step.</summary>
    public const string Superseded = "the restore was given up, or a later one has begun: run it again at a node with the newest version";

    private static readonly byte[] ClearedKey = [StateSpace.CoreSpace, 8];

    /// <summary>True while the group holds only a part of the backup.</summary>
    public bool IsUnderWay => Next != Complete;

    /// <summary>The refusal that commands and queries get during a restore.</summary>
    public string Line => $"{Partial} ({Math.Max(Next, 0)} chunks of it): run the restore again, it goes on from there";

    /// <summary>Applies an operation of a restore to the state.</summary>
    /// <param name="present">The last restore; null when there was none.</param>
    /// <param name="operation">The operation, which begins the restore, adds a chunk or ends the restore.</param>
    /// <param name="stateMachine">The type of the group's state machine.</param>
    /// <param name="context">Its state is the group's <see cref="StateSpace"/>.</param>
    /// <param name="reply">Gets the number of the next chunk. A chunk that was added before changes nothing.</param>
    /// <returns>The state of the restore after the operation.</returns>
    /// <exception cref="CommandRejectedException">The group is not empty, the backup is of another state machine, or another backup is being restored.</exception>
    /// <exception cref="MalformedException">The chunk is not part of a backup.</exception>
    public static Restore Apply(Restore? present, in Operation operation, string stateMachine, ApplyContext context,
        IBufferWriter<byte> reply)
    {
        var space = (StateSpace)context.State;
        var now = operation.Kind is OperationKind.BeginRestore
            ? Begin(present, operation, stateMachine, space)
            : Continued(present, operation, space, context);
        BinaryPrimitives.WriteInt64LittleEndian(reply.GetSpan(8), now.Next);
        reply.Advance(8);
        return now;
    }

    private static Restore Begin(Restore? present, in Operation operation, string stateMachine, StateSpace space)
    {
        // The restore of a cluster has checked the state machine, and has an id of its own. So a late beginning closes nothing.
        var isOfCluster = operation.Content.IsEmpty && space.LibraryLevel >= GroupLevel.Backups;
        if (isOfCluster && present is { IsUnderWay: false } && present.Backup == operation.Backup)
            return present;
        var plan = isOfCluster ? RestorePlan.In(space) : null;
        if (plan is not null && plan.Id != operation.Backup)
            throw new CommandRejectedException(Superseded);
        var made = isOfCluster ? stateMachine : Encoding.UTF8.GetString(operation.Content.Span);
        if (made != stateMachine)
            throw new CommandRejectedException($"the backup is of the state machine {made}, the group has {stateMachine}");
        var mayClear = present is { IsUnderWay: true } || plan is { Replaces: true };
        if (!mayClear && space.Scan([], null).Any())
            throw new CommandRejectedException("the group is not empty: a backup is restored into a group that holds no keys");
        if (present is { Next: >= 0 } && present.Backup == operation.Backup)
            return present;

        // The keys are replaced, or they came from another backup, whose restore cannot be completed any more.
        var isClear = !mayClear || ClearSome(space, continues: present is { Next: Clearing });
        return new Restore(operation.Backup, isClear ? 0 : Clearing, operation.Number);
    }

    /// <summary>True when no key is left. A cursor spares each scan the store's marks for the keys that are deleted already.</summary>
    private static bool ClearSome(StateSpace space, bool continues)
    {
        var from = continues ? space.GetFull(ClearedKey) : null;
        var keys = space.Scan(from ?? [], null).Take(KeysPerEntry + 1).Select(pair => pair.Key).ToList();
        foreach (var key in keys.Take(KeysPerEntry))
            space.Delete(key);
        var next = keys.ElementAtOrDefault(KeysPerEntry);
        if (space.LibraryLevel >= GroupLevel.RestorePlans)
            space.Set(ClearedKey, next);
        return next is null;
    }

    private static Restore Continued(Restore? present, in Operation operation, StateSpace space, ApplyContext context)
    {
        if (present?.Backup != operation.Backup)
            throw new CommandRejectedException("no restore of this backup is under way");
        if (operation.Number != present.Next)
            return present;     // the chunk was added before, or an earlier one is missing; the reply names the next one
        var plan = RestorePlan.In(space) is { } stored && stored.Id == present.Backup ? stored : null;
        if (operation.Kind is OperationKind.EndRestore)
        {
            if (plan is not null)
                new RestorePlan(0, context.Index).SaveTo(space);
            return present with { Next = Complete };
        }

        var reader = new ByteReader(operation.Content);
        foreach (var piece in StateRange.Read(ref reader))
        {
            var (key, value) = RowWith(piece, space);
            space.Put(key, value);
            if (piece.EndsValue && present.Revision != OfWholeCluster)
                space.Backlog?.Rows.Pause(key, value, plan, context);
        }

        return present with { Next = present.Next + 1 };
    }

    private static (byte[] Key, byte[] Value) RowWith(in StatePiece piece, StateSpace space)
    {
        if (piece.Key.Span is not [StateSpace.MachineSpace, .. var key])
            throw new MalformedException("a backup has a key that is not of the state machine");
        var before = piece.Offset == 0 ? [] : space.Get(key) ?? [];
        if (before.Length != piece.Offset)
            throw new MalformedException($"a value of a backup goes on at byte {piece.Offset} where it has {before.Length}");
        return (key.ToArray(), [.. before, .. piece.Bytes.Span]);
    }
}
