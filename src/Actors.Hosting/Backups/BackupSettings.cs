using Actors.Backups;
using Actors.Clustering;

namespace Actors.Hosting;

/// <summary>Where and when the cluster makes backups: the HOCON block <c>actors.backup</c>.</summary>
public sealed record BackupSettings
{
    private static readonly BackupPlan Defaults = new();

    /// <summary>A folder that all nodes share, or <c>s3://BUCKET/FOLDER</c> with the package <c>Actors.Backups.S3</c>.</summary>
    public string To { get; init; } = "";

    /// <summary>The time between two backups; at least 1 s. Null for no schedule, or for a day with increments.</summary>
    public TimeSpan? Every { get; init; }

    /// <summary>The time between two increments, such as a minute; at least 1 s. A restore can return to each. Null for none.</summary>
    public TimeSpan? IncrementEvery { get; init; }

    /// <summary>Older backups are removed after a scheduled backup. Null keeps all.</summary>
    public TimeSpan? Keep { get; init; }

    /// <summary>A file with at least 32 random bytes that encrypt the backups. Empty for no encryption. A restore uses it too.</summary>
    /// <remarks>Each operation reads it again. Files beside it with the names <c>FILE.old*</c> open earlier backups.</remarks>
    public string KeyFile { get; init; } = "";

    /// <summary>The URL of another server than Amazon's for <c>s3://</c>. A restore uses it too.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>How fast a backup reads the data; 0 for no limit. Default 16 MiB.</summary>
    public long BytesPerSecond { get; init; } = Defaults.BytesPerSecond;

    /// <summary>The longest time for which one attempt of a backup holds writes back. Default 1 s; from 1 ms to 10 s.</summary>
    public TimeSpan HoldLimit { get; init; } = Defaults.HoldLimit;

    /// <summary>The application's own target, instead of <see cref="To"/>. The application disposes of it.</summary>
    public IBackupTarget? Target { get; init; }

    /// <inheritdoc cref="BackupPlan.RollUpAfter"/>
    internal int RollUpAfter { get; init; } = Defaults.RollUpAfter;
}
