using Actors.Backups;

namespace Actors.Clustering;

/// <summary>The checked settings <c>actors.backup</c> and <c>actors.restore-from</c> of a node.</summary>
internal sealed record BackupPlan
{
    public BackupRepository? To { get; init; }

    /// <summary>Null without a schedule. It needs <see cref="To"/>.</summary>
    public TimeSpan? Every { get; init; }

    /// <summary>Null without increments. It needs <see cref="Every"/>.</summary>
    public TimeSpan? IncrementEvery { get; init; }

    /// <summary>After so many increments, one covers them all.</summary>
    public int RollUpAfter { get; init; } = 60;

    /// <summary>Gives a simulation a full backup of the cut of an increment, under the same id. Null skips that cut.</summary>
    public Func<BackupRepository?>? Witness { get; init; }

    /// <summary>Null keeps all backups.</summary>
    public TimeSpan? Keep { get; init; }

    /// <summary>0 for no limit.</summary>
    public long BytesPerSecond { get; init; } = 16 << 20;

    /// <summary>After this time, a leader continues without its release.</summary>
    public TimeSpan HoldLimit { get; init; } = TimeSpan.FromSeconds(1);

    public BackupRepository? RestoreFrom { get; init; }

    /// <summary>What to take from <see cref="RestoreFrom"/>. Null for all of the newest backup.</summary>
    public RestoreOptions? Restore { get; init; }
}
