namespace Actors.Replication.Operations;

/// <summary>Applies the operations for the backup of a cluster. The log alone decides whether a state has stood still.</summary>
internal sealed class BackupOperations(IStateMachine machine, StateSpace space, ApplyContext context, RestoreOperations restores)
{
    private static readonly byte[] HoldKey = [StateSpace.CoreSpace, 6];

    private byte[]? _hold;      // the release that the last hold waits for; null after an entry that may have changed the state

    /// <summary>The last release that found the state unchanged.</summary>
    public (UInt128 Cut, long Index) Released { get; private set; }

    public void Load() => _hold = space.LibraryLevel >= GroupLevel.Backups ? space.GetFull(HoldKey) : null;

    public StateFacts Describe(bool looksForKeys, string stateMachine)
    {
        var isEmpty = looksForKeys && !restores.HasData;
        var savesKeys = machine is not IBackupAware { SavesKeys: false };
        return new StateFacts(stateMachine, space.Level, isEmpty, savesKeys, restores.UnderWay) { Level = space.LibraryLevel };
    }

    public StateFacts Hold(UInt128 cut, string stateMachine)
    {
        restores.RequireNoneUnderWay();
        SetHold(Operation.Release(cut, context.Index).Encode());
        return Describe(looksForKeys: false, stateMachine);     // a scan may take long, and clients wait
    }

    public void Release(in Operation release, long index)
    {
        var awaited = space.LibraryLevel >= GroupLevel.Increments ? Operation.Release(release.Backup, release.Revision) : release;
        if (!awaited.Encode().AsSpan().SequenceEqual(_hold))
            throw new CommandRejectedException("the group has continued before its release");
        Released = (release.Backup, index);
        SetHold(null);
    }

    /// <summary>Ends the hold if the entry may change the state.</summary>
    public void EndHoldBefore(in LogEntry entry)
    {
        if (_hold is null)
            return;
        var keepsState = entry.Kind is EntryKind.Register || Operation.KeepsState(Operation.KindOf(entry));
        if (!keepsState)
            SetHold(null);
    }

    private void SetHold(byte[]? release)
    {
        _hold = release;
        space.Set(HoldKey, release);
    }
}
