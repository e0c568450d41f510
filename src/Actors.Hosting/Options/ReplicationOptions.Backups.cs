using Actors.Backups;
using Actors.Clustering;
using Actors.Replication.Operations;
using Akka.Configuration;

namespace Actors.Hosting;

// Backups, and the restore at the first start. A client node skips these settings.
public sealed partial class ReplicationOptions
{
    /// <summary>Where and when the cluster makes backups. By default it makes none.</summary>
    public BackupSettings Backup { get; set; } = new();

    /// <summary>A place as in <see cref="BackupSettings.To"/>. A new cluster serves nothing until it has restored from there.</summary>
    /// <remarks>It counts only at the very first start of the cluster. Later, the place and its key need not exist.</remarks>
    public string RestoreFrom { get; set; } = "";

    /// <summary>The id of the backup in <see cref="RestoreFrom"/>. By default the newest one.</summary>
    public string RestoreBackup { get; set; } = "";

    /// <summary>Takes the last backup or increment at or before this time, in place of <see cref="RestoreBackup"/>.</summary>
    public DateTimeOffset? RestoreTime { get; set; }

    /// <summary>Chooses a cluster by its name or id, if <see cref="RestoreFrom"/> has the backups of several.</summary>
    public string RestoreCluster { get; set; } = "";

    /// <summary>The groups and keyspaces of that backup that are left out.</summary>
    public IReadOnlyList<string> RestoreSkip { get; set; } = [];

    /// <summary>The present names of renamed groups and keyspaces, by their names in that backup.</summary>
    public IDictionary<string, string> RestoreMap { get; } = new Dictionary<string, string>();

    /// <inheritdoc cref="RestoreOptions.UndoErasures"/>
    public IReadOnlyList<string> RestoreUndoErasures { get; set; } = [];

    private RestoreOptions FirstRestore => new()
    {
        Backup = RestoreBackup.Length > 0 ? RestoreBackup : null,
        Time = RestoreTime,
        Cluster = RestoreCluster.Length > 0 ? RestoreCluster : null,
        Skip = [.. RestoreSkip],
        Map = RestoreMap.ToDictionary(),
        UndoErasures = [.. RestoreUndoErasures],
    };

    private TimeSpan? BackupEvery => Backup.Every ?? (Backup.IncrementEvery is null ? null : TimeSpan.FromDays(1));

    private static T InSetting<T>(string setting, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is ArgumentException or IOException)
        {
            throw new ConfigurationException($"actors.{setting}: {e.Message}", e);
        }
    }

    private NodeSettings WithBackups(NodeSettings settings)
    {
        if (BackupMistake() is { } mistake)
            throw new ConfigurationException($"actors.{mistake}");
        var opened = new List<IBackupTarget>();
        var to = Backup.To.Length > 0 ? InSetting("backup.to", () => Open(Backup.To)) : Backup.Target;
        if (to is FolderTarget folder && Path.GetRelativePath(DataDirectory, folder.Name) is var below
            && !below.StartsWith("..", StringComparison.Ordinal) && !Path.IsPathRooted(below))
        {
            throw new ConfigurationException("actors.backup.to is inside actors.data-directory: name a folder that outlives the node");
        }

        var plan = new BackupPlan
        {
            To = to is null ? null : InSetting("backup.key-file", () => RepositoryIn(to)),
            Every = BackupEvery,
            IncrementEvery = Backup.IncrementEvery,
            RollUpAfter = Backup.RollUpAfter,
            Keep = Backup.Keep,
            BytesPerSecond = Backup.BytesPerSecond,
            HoldLimit = Backup.HoldLimit,
            RestoreFrom = RestoreFrom.Length > 0 ? Source() : null,
            Restore = RestoreFrom.Length > 0 ? FirstRestore : null,
        };
        return settings with { Backups = plan, BackupConnections = [.. opened.OfType<IDisposable>()] };

        IReadOnlyList<BackupCipher> Keys() => BackupKeys.CiphersOf(Backup.KeyFile is "" ? [] : BackupKeys.ReadWithOld(Backup.KeyFile));

        BackupRepository RepositoryIn(IBackupTarget target) => new(target, Keys(), TimeProvider.System) { ReadKeys = Keys };

        IBackupTarget Open(string place)
        {
            opened.Add(BackupTargets.Open(place, Backup.Endpoint));
            return opened[^1];
        }

        // Only the root knows whether the setting is stale: a node with an empty folder may join an old cluster.
        BackupRepository Source()
        {
            try
            {
                return RepositoryIn(Open(RestoreFrom));
            }
            catch (Exception e) when (e is ArgumentException or IOException)
            {
                return new BackupRepository(new UnusableTarget(e.Message));
            }
        }
    }

    private string? BackupMistake() => Backup switch
    {
        { To: not "", Target: not null } => "backup has both To and Target: set one of them",
        { To: "", Target: null } when (BackupEvery ?? Backup.Keep) is not null =>
            "backup.to is missing: a folder that all nodes share, or \"s3://BUCKET/FOLDER\"",
        { Every.TotalSeconds: < 1 } => "backup.every must be at least 1 s: leave it out for no schedule",
        { IncrementEvery: { } every } when every.TotalSeconds < 1 || every >= BackupEvery =>
            "backup.increment-every must be at least 1 s, and shorter than backup.every: 1 min is usual",
        { Keep.Ticks: <= 0 } => "backup.keep must be above 0: leave it out to keep all backups",
        { BytesPerSecond: < 0 } => "backup.bytes-per-second must be above 0, or 0 for no limit",
        { HoldLimit: var limit } when limit.TotalMilliseconds < 1 || limit > Operation.LongestHold =>
            $"backup.hold-limit must be from 1 ms to {Operation.LongestHold.TotalSeconds} s",
        { Endpoint: not "", To: not "" } when !BackupTargets.IsUrl(Backup.To) && !BackupTargets.IsUrl(RestoreFrom) =>
            "backup.endpoint is for S3, but actors.backup.to is a folder: write \"s3://BUCKET/FOLDER\", or remove the endpoint",
        _ when RestoreBackup.Length > 0 && RestoreFrom.Length == 0 => "restore-backup needs actors.restore-from: write both, or neither",
        _ when RestoreTime is not null && RestoreFrom.Length == 0 => "restore-time needs actors.restore-from: write both, or neither",
        _ when RestoreCluster.Length > 0 && RestoreFrom.Length == 0 => "restore-cluster needs actors.restore-from: write both, or neither",
        _ when FirstRestore is { Backup: not null } and not { Time: null, Cluster: null } =>
            "restore-backup names one point already: remove it, or remove restore-time and restore-cluster",
        _ when RestoreSkip.Count > 0 && RestoreFrom.Length == 0 => "restore-skip needs actors.restore-from: write both, or neither",
        _ when RestoreMap.Count > 0 && RestoreFrom.Length == 0 => "restore-map needs actors.restore-from: write both, or neither",
        _ when RestoreUndoErasures.Count > 0 && RestoreFrom.Length == 0 =>
            "restore-undo-erasures needs actors.restore-from: write both, or neither",
        _ when FirstRestore.MappingMistake() is { } mistake => $"restore-{mistake}",
        _ when Nodes.Count > RootRules.MaxNodes && (BackupEvery is not null || RestoreFrom.Length > 0) =>
            $"nodes: backups and restores need a cluster of at most {RootRules.MaxNodes} nodes",
        _ => null,
    };
}
