using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The root's record of the backups: who works on them, and how the last ones went.</summary>
/// <remarks>The increments have a record and a lock of their own, so that they continue during a full backup or a restore.</remarks>
internal sealed record BackupRecord
{
    public const string Key = "backup";

    public const string IncrementsKey = "increments";

    /// <summary>The random number of a <see cref="BackupLock"/>; 0 when there is none.</summary>
    public long Holder { get; init; }

    public NodeId Node { get; init; }

    /// <summary>The start of <see cref="Node"/>. The lock ends with it.</summary>
    public long Start { get; init; }

    /// <summary>Such as "a backup".</summary>
    public string Work { get; init; } = "";

    /// <summary>True from the first request to delete a chunk, until all such requests are answered.</summary>
    public bool IsRemoving { get; init; }

    /// <summary>The folder for chunks. It changes after a removal was broken off, because its requests may still arrive.</summary>
    public long Generation { get; init; } = 1;

    public string LastGoodId { get; init; } = "";

    public DateTimeOffset LastGoodTime { get; init; }

    /// <summary>When the last scheduled backup began, or failed.</summary>
    public DateTimeOffset ScheduledAt { get; init; }

    public string Failure { get; init; } = "";

    /// <summary>Legacy ids up to this one are the cluster's own; all are while it is empty.</summary>
    /// <remarks>A legacy node drops this field when it takes the lock. So the cluster adopts the backups of that node too.</remarks>
    public string AdoptedThrough { get; init; } = "";

    /// <summary>The id of the full backup on which new increments build; empty for none. The increments copy it with their lock.</summary>
    public string Base { get; init; } = "";

    /// <summary>The cut of the last backup that was begun as a <see cref="Base"/>.</summary>
    public UInt128 BaseCut { get; init; }

    /// <inheritdoc cref="Backups.BackupStatus.FirstPointTime"/>
    public DateTimeOffset FirstPointTime { get; init; }

    /// <summary>True when the increments need a newer <see cref="Base"/>.</summary>
    public bool NeedsBase { get; init; }

    private bool KnowsIncrements => Base is not "" || BaseCut != 0 || NeedsBase;

    public static BackupRecord In(RootCopy copy, string key = Key) =>
        copy.Rows.TryGetValue(key, out var row) ? RootFields.Decode(row.Value, Read) : new();

    public bool IsHeldIn(RootCopy copy) => Holder != 0 && copy.Node(Node)?.Card.Start == Start && !copy.IsGone(Node);

    public RootRow ToRow(string key = Key) => new(key, RootFields.Encode(w =>
    {
        w.Int64(Holder);
        w.Text(Node.Value);
        w.Int64(Start);
        w.Text(Work);
        w.Bool(IsRemoving);
        w.Int64(Generation);
        w.Text(LastGoodId);
        w.Int64(LastGoodTime.UtcTicks);
        w.Int64(ScheduledAt.UtcTicks);
        w.Text(Failure[..Math.Min(Failure.Length, 1024)]);
        w.Text(AdoptedThrough);
        if (!KnowsIncrements)
            return;
        w.Text(Base);
        w.UInt128(BaseCut);
        w.Int64(FirstPointTime.UtcTicks);
        w.Bool(NeedsBase);
    }));

    private static BackupRecord Read(ref ByteReader r) => new()
    {
        Holder = r.Int64(),
        Node = Fields.ReadNode(ref r),
        Start = r.Int64(),
        Work = r.Text(),
        IsRemoving = r.Bool(),
        Generation = r.Int64(),
        LastGoodId = r.Text(),
        LastGoodTime = new DateTimeOffset(r.Int64(), TimeSpan.Zero),
        ScheduledAt = new DateTimeOffset(r.Int64(), TimeSpan.Zero),
        Failure = r.Text(),
        AdoptedThrough = r.Remaining > 0 ? r.Text() : "",
        Base = r.Remaining > 0 ? r.Text() : "",
        BaseCut = r.Remaining > 0 ? r.UInt128() : 0,
        FirstPointTime = new DateTimeOffset(r.Remaining > 0 ? r.Int64() : 0, TimeSpan.Zero),
        NeedsBase = r.Remaining > 0 && r.Bool(),
    };
}

/// <summary>How far a restore has come.</summary>
internal enum RestorePhase : byte
{
    Filling,

    /// <summary>All groups have their data, and some may serve already.</summary>
    Ending,
    Done,
}

/// <summary>The root's record of a restore. With it, any node can continue.</summary>
/// <param name="Id">Names the restore in the logs of the groups; 0 before it has begun.</param>
internal sealed record RestoreRecord(string Key, RestorePhase Phase = RestorePhase.Filling, string Backup = "", UInt128 Id = default)
{
    public const string Prefix = "restore/";

    /// <summary>The key for <c>actors.restore-from</c>.</summary>
    public const string First = Prefix + "first";

    public const string Awaited = "the cluster serves nothing until the backup of actors.restore-from is restored";

    /// <summary>True when it may have removed keys or added shards. Only a complete restore may then open the groups.</summary>
    public bool IsIrreversible { get; init; }

    /// <summary>See <see cref="Backups.RestoreOptions.Fingerprint"/>.</summary>
    public long Fingerprint { get; init; }

    public static RestoreRecord? In(RootCopy copy, string key) => copy.Rows.TryGetValue(key, out var row)
        ? RootFields.Decode(row.Value, (ref r) => new RestoreRecord(key, r.Word<RestorePhase>(), r.Text(), r.UInt128())
        {
            IsIrreversible = r.Remaining > 0 && r.Bool(),
            Fingerprint = r.Remaining > 0 ? r.Int64() : 0,
        })
        : null;

    /// <summary>The row that closes the groups of a new cluster, if a node asks for that. It comes before the first group.</summary>
    public static IEnumerable<RootRow> AtFirstStart(RootCopy copy) =>
        copy.Cluster == ClusterRecord.First && copy.Nodes.Values.Any(node => node.Card.Restores)
        && copy.Groups.Values.All(group => group.Group == ReservedGroups.Root || group.Origin is GroupOrigin.None)
            ? [new RestoreRecord(First).ToRow()]
            : [];

    public RootRow ToRow() => new(Key, RootFields.Encode(w =>
    {
        w.Byte((byte)Phase);
        w.Text(Backup);
        w.UInt128(Id);
        w.Bool(IsIrreversible);
        if (Fingerprint != 0)
            w.Int64(Fingerprint);
    }));
}
