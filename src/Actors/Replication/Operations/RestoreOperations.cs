using Actors.Replication.StateTransfer;
using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>Applies the steps of a restore. Each step may be repeated, and returns <see cref="Restore.Next"/>.</summary>
internal sealed class RestoreOperations(
    IStateMachine machine, StateSpace space, ApplyContext context, EventRing events, StateIdentity identity)
{
    /// <summary>The number of earlier keys that one entry removes.</summary>
    public const int KeysPerEntry = 1_000;

    private const string Superseded =
        "the restore was given up, or a later one has begun: run it again at a node with the newest version";

    private static readonly byte[] ClearedKey = [StateSpace.CoreSpace, 8];
    private static readonly byte[] BarrierKey = [StateSpace.CoreSpace, 10];

    private Restore? _last;

    /// <summary>Null when no restore is under way. The group serves nothing during a restore.</summary>
    public Restore? UnderWay => _last is { IsUnderWay: true } ? _last : null;

    /// <summary>False for a group that is empty enough for a restore.</summary>
    public bool HasData => space.Scan([], null).Any(row => (machine as IBackupAware)?.IsData(row.Key, space) ?? true);

    /// <summary>The log must be cut up to this index; usually 0.</summary>
    /// <remarks>
    /// Below <see cref="GroupLevel.DeclaredNames"/>, a restore compares the name of a class. After a rename, a new member that replays it
    /// would refuse it, and lack its keys. Without these entries, the member gets the state.
    /// </remarks>
    public long ReplayBarrier { get; private set; }

    /// <summary>Released programs did not record where a restore began. So any entry up to the applied one may be its beginning.</summary>
    public void LoadBarrier(long applied)
    {
        if (_last is null)
            return;
        if (identity.IsLegacy)
            ReplayBarrier = applied;
        else if (space.GetFull(BarrierKey) is { } stored)
            ReplayBarrier = BitConverter.ToInt64(stored);
    }

    /// <summary>Called for the entry that reaches <see cref="GroupLevel.DeclaredNames"/>. The barrier never moves after it.</summary>
    public void FixBarrier(long index)
    {
        if (_last is null)
            return;
        ReplayBarrier = index;
        space.Set(BarrierKey, BitConverter.GetBytes(index));
    }

    /// <summary>Reads the progress, which is the end of the record under <see cref="Applier.PositionKey"/>.</summary>
    public void Load(ref ByteReader reader) => _last = reader.Bool() ? new Restore(reader.UInt128(), reader.Int64(), reader.Int64()) : null;

    public void Save(ByteWriter writer)
    {
        writer.Bool(_last is not null);
        if (_last is null)
            return;
        writer.UInt128(_last.Backup);
        writer.Int64(_last.Next);
        writer.Int64(_last.Revision);
    }

    public void RequireNoneUnderWay()
    {
        if (UnderWay is { } restore)
            throw new CommandRejectedException(restore.Line);
    }

    public void Plan(RestorePlan plan)
    {
        if (plan.Fence < RestorePlan.In(space)?.Fence)
            throw new CommandRejectedException(Superseded);
        (plan with { Fence = Math.Min(plan.Fence, context.Index) }).SaveTo(space);      // a loss may have set the revisions back
    }

    /// <exception cref="CommandRejectedException">The group is not empty, or the backup does not fit it.</exception>
    public long Begin(in Operation begin, long index)
    {
        var isOfFile = begin.StateMachine.Length > 0 || space.LibraryLevel < GroupLevel.Backups;
        if (isOfFile)
        {
            identity.RequireFit(StateName.Parse(begin.StateMachine));
            var next = Close(begin, replaces: false);
            if (identity.IsLegacy)
                ReplayBarrier = index;
            return next;
        }

        // The restore of a cluster has checked the state machine, and has an id of its own. So a late beginning closes nothing.
        if (_last is { IsUnderWay: false } && _last.Backup == begin.Backup)
            return _last.Next;
        var plan = RestorePlan.In(space);
        if (plan is not null && plan.Id != begin.Backup)
            throw new CommandRejectedException(Superseded);
        return Close(begin, plan is { Replaces: true });
    }

    /// <exception cref="MalformedException">The chunk is not part of a backup.</exception>
    public long Add(in Operation chunk)
    {
        var restore = RestoreOf(chunk);
        if (chunk.ChunkNumber != restore.Next)
            return restore.Next;        // the chunk was added before, or an earlier one is missing
        var plan = PlanOf(restore);
        var reader = new ByteReader(chunk.Content);
        foreach (var piece in StateRange.Read(ref reader))
        {
            var (key, value) = RowWith(piece);
            space.Put(key, value);
            if (piece.EndsValue && restore.Revision != Restore.OfWholeCluster)
                space.Backlog?.Rows.Pause(key, value, plan, context);
        }

        _last = restore with { Next = restore.Next + 1 };
        return _last.Next;
    }

    /// <summary>A late step does nothing, because it would put the writes after the restore in doubt.</summary>
    public byte[] Review(in Operation review, Tokens tokens) => RestoreOf(review).IsUnderWay ? TokenReview.Of(review).ApplyTo(tokens) : [];

    /// <summary>A late step does nothing, because it would erase what was written after the restore.</summary>
    public void RepeatErasures(in Operation step)
    {
        if (!RestoreOf(step).IsUnderWay)
            return;
        var erasing = machine as IRepeatsErasures ?? throw new CommandRejectedException("its state machine has no entities to erase");
        context.ContinueFrom(step.Revision);
        var (time, erasures) = ListedErasure.DecodeStep(step.Content);
        erasing.Repeat(erasures, time, context);
    }

    public long End(in Operation end)
    {
        var restore = RestoreOf(end);
        if (end.ChunkNumber != restore.Next)
            return restore.Next;
        if (PlanOf(restore) is not null)
            new RestorePlan(0, context.Index).SaveTo(space);
        _last = restore with { Next = Restore.Complete };
        if (restore.IsUnderWay)
            Open(restore, end);
        return Restore.Complete;
    }

    private long Close(in Operation begin, bool replaces)
    {
        var mayClear = UnderWay is not null || replaces;
        if (!mayClear && HasData)
            throw new CommandRejectedException("the group is not empty: a backup is restored into a group that holds no keys");
        mayClear = mayClear || space.Scan([], null).Any();
        if (_last is { Next: >= 0 } && _last.Backup == begin.Backup)
            return _last.Next;

        // The keys are replaced, or they came from the abandoned restore of another backup.
        var isClear = !mayClear || ClearSome(continues: _last is { Next: Restore.Clearing });
        _last = new Restore(begin.Backup, isClear ? 0 : Restore.Clearing, begin.Revision);
        return _last.Next;
    }

    private void Open(Restore restore, in Operation end)
    {
        var finalRevision = space.LibraryLevel > GroupLevel.First ? end.FinalRevision : null;
        context.ContinueFrom(finalRevision ?? restore.Revision);
        events.StartAfter(context.Index);       // the restored changes were published in another cluster
        (machine as ILossAware)?.OnRestored(context);
        if (restore.Revision != Restore.OfWholeCluster)
            (machine as ILossAware)?.OnRestoredAlone(context);
        space.Backlog?.Sweep.Restart();
        if (!restore.IsOfFile && space.LibraryLevel >= GroupLevel.Backups)
            (machine as IBackupAware)?.OnClusterRestored(context);
    }

    private Restore RestoreOf(in Operation step) =>
        _last?.Backup == step.Backup ? _last : throw new CommandRejectedException("no restore of this backup is under way");

    private RestorePlan? PlanOf(Restore restore) => RestorePlan.In(space) is { } plan && plan.Id == restore.Backup ? plan : null;

    /// <summary>True when no key is left. A cursor spares each scan the store's marks for the keys that are deleted already.</summary>
    private bool ClearSome(bool continues)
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

    private (byte[] Key, byte[] Value) RowWith(in StatePiece piece)
    {
        if (piece.Key.Span is not [StateSpace.MachineSpace, .. var key])
            throw new MalformedException("a backup has a key that is not of the state machine");
        var before = piece.Offset == 0 ? [] : space.Get(key) ?? [];
        if (before.Length != piece.Offset)
            throw new MalformedException($"a value of a backup goes on at byte {piece.Offset} where it has {before.Length}");
        return (key.ToArray(), [.. before, .. piece.Bytes.Span]);
    }
}
