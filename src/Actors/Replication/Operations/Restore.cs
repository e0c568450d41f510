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

    /// <summary>The beginning of <see cref="Line"/>.</summary>
    public const string Partial = "the group holds only a part of a backup";

    /// <summary>True for a restore from a backup file. The restore of a cluster begins without a revision.</summary>
    public bool IsOfFile => Revision > 0;

    /// <summary>True while the group holds only a part of the backup.</summary>
    public bool IsUnderWay => Next != Complete;

    /// <summary>The refusal that commands and queries get during a restore.</summary>
    public string Line => $"{Partial} ({Math.Max(Next, 0)} chunks of it): run the restore again, it goes on from there";
}
