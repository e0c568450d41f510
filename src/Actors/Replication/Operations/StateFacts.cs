using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>What a backup or a restore must know of a group. It is the reply to <see cref="OperationKind.Describe"/>.</summary>
/// <param name="SavesKeys">See <see cref="IBackupAware.SavesKeys"/>.</param>
/// <param name="Restoring">The restore that is under way; usually null.</param>
internal sealed record StateFacts(string StateMachine, int MachineLevel, bool IsEmpty, bool SavesKeys, Restore? Restoring)
{
    /// <summary>The index of the reply.</summary>
    public long Revision { get; private init; }

    /// <summary>See <see cref="GroupLevel"/>.</summary>
    public int Level { get; init; }

    public bool TakesPlans => Level >= GroupLevel.RestorePlans;

    /// <summary>All names of the state machine at the replica that has answered. Sessions have none.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>For a shard, the names of the keyspace's state machine.</summary>
    public MachineNames Machine => new(StateName.Parse(StateMachine).Machine, Aliases);

    public static StateFacts Of(in GroupReply reply) => Decode(reply.Payload) with { Revision = reply.Index };

    public static StateFacts Decode(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return new(r.Text(), r.Byte(), r.Bool(), r.Bool(), r.Bool() ? new Restore(r.UInt128(), r.Int64(), 0) : null)
        {
            Level = r.Remaining > 0 ? r.Byte() : GroupLevel.Backups,
            Aliases = r.Remaining > 0 ? ByteReader.Array(ref r, sizeof(int), (ref each) => each.Text()) : [],
        };
    }

    public void Write(ByteWriter w)
    {
        w.Text(StateMachine);
        w.Byte((byte)MachineLevel);
        w.Bool(IsEmpty);
        w.Bool(SavesKeys);
        w.Bool(Restoring is not null);
        if (Restoring is not null)
        {
            w.UInt128(Restoring.Backup);
            w.Int64(Restoring.Next);
        }

        if (Level > GroupLevel.Backups || Aliases.Count > 0)
            w.Byte((byte)Level);
        if (Aliases.Count == 0)
            return;
        w.Int32(Aliases.Count);
        foreach (var alias in Aliases)
            w.Text(alias);
    }
}

/// <summary>A state machine with rules of its own for the backups of a cluster.</summary>
internal interface IBackupAware
{
    /// <summary>False when only the revision is saved. A restore then changes no key, so the group need not be empty.</summary>
    bool SavesKeys => true;

    /// <summary>False for a row that leaves the group empty for a restore. The restore removes it.</summary>
    bool IsData(byte[] key, IStateReader state) => true;

    /// <summary>What an operator should know before the group begins again without its data; usually nothing.</summary>
    string EmptyWarning => "";

    /// <summary>What an operator should know after a restore, in one line; usually nothing.</summary>
    string RestoreWarning => "";

    /// <summary>Called after <see cref="ILossAware.OnRestored"/>, but not for the backup file of a single group.</summary>
    void OnClusterRestored(ApplyContext context)
    {
    }
}
