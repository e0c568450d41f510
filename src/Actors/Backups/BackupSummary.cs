namespace Actors.Backups;

/// <summary>The description of a backup in a <see cref="BackupRepository"/>.</summary>
/// <param name="Id">Its time in UTC, and a random part. The id of an increment ends with "-i".</param>
/// <param name="ClusterId">The id of the cluster, which is also the name of its folder.</param>
/// <param name="Time">The moment of the backup, by the clocks of most nodes.</param>
public sealed record BackupSummary(string Id, string ClusterId, DateTimeOffset Time)
{
    /// <summary>What was asked for.</summary>
    public BackupSelection Selection { get; init; } = new();

    /// <summary>The groups and keyspaces in the backup.</summary>
    public IReadOnlyList<BackupSelection> Parts { get; init; } = [];

    /// <summary>The groups and shards that were down.</summary>
    public IReadOnlyList<string> LeftOut { get; init; } = [];

    /// <summary>The number of stored keys.</summary>
    public long Keys { get; init; }

    /// <summary>The size of the keys and values.</summary>
    public long Bytes { get; init; }

    /// <summary>The size of the chunks that this backup has added to the target.</summary>
    public long UploadedBytes { get; init; }

    /// <summary>The number of increments that build on this backup. Only a listing and a check count them.</summary>
    public int Increments { get; init; }

    /// <summary>True when it needs a key.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>Names the key that it needs, and tells nothing about that key. Empty without encryption.</summary>
    public string KeyId { get; init; } = "";

    /// <summary>The name of the file with that key, if a listing has found it among the key files; otherwise empty.</summary>
    public string KeyFile { get; init; } = "";

    /// <summary>The name of the cluster. Empty when the backup does not record it.</summary>
    public string ClusterName { get; init; } = "";

    /// <summary>True when a node lists a backup with its cluster's id, which a clone of the cluster has made.</summary>
    public bool IsOfTwin { get; init; }

    /// <summary>True when a listing finds that wrong clocks have dated it. A restore to a time does not take it.</summary>
    public bool HasWrongDate { get; init; }

    /// <summary>Why the backup cannot be restored, as far as it was read; usually empty.</summary>
    public string Damage { get; init; } = "";

    /// <summary>Lines that the operator should read after this backup or restore.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The words with which each restore says where its data is from.</summary>
    internal static string SourceOf(string clusterName, string clusterId, DateTimeOffset time) =>
        clusterName is "" ? $"of cluster {clusterId}, as of {time:u}" : $"of cluster '{clusterName}' ({clusterId}), as of {time:u}";
}

/// <summary>How far a step has come.</summary>
/// <param name="Step">"saving", "checking" or "restoring".</param>
/// <param name="Bytes">The keys and values that are done.</param>
/// <param name="TotalBytes">All of them. While saving, it is an estimate, or the bytes so far if the state is too small for one.</param>
/// <param name="TimeLeft">For this step, at its pace so far.</param>
public sealed record BackupProgress(string Step, long Bytes, long TotalBytes, TimeSpan TimeLeft);

/// <summary>What the cluster has recorded about its backups.</summary>
public sealed record BackupStatus
{
    /// <summary>The id of the last backup of everything that left nothing out; empty for none.</summary>
    public string LastGoodId { get; init; } = "";

    /// <summary>The moment of that backup.</summary>
    public DateTimeOffset? LastGoodTime { get; init; }

    /// <summary><c>actors.backup.every</c> of this node; null without a schedule.</summary>
    public TimeSpan? Every { get; init; }

    /// <summary><c>actors.backup.increment-every</c> of this node; null without increments.</summary>
    public TimeSpan? IncrementEvery { get; init; }

    /// <summary>The time from which the target has increments, without known damage; null without any.</summary>
    public DateTimeOffset? FirstPointTime { get; init; }

    /// <summary>The time of the newest increment or good backup. A disaster loses the writes after it.</summary>
    public DateTimeOffset? LastPointTime { get; init; }

    /// <summary>Why the last increment has failed; usually empty.</summary>
    public string IncrementFailure { get; init; } = "";

    /// <summary>Why the last scheduled backup has failed; usually empty.</summary>
    public string Failure { get; init; } = "";

    /// <summary>A line about the backups that a clone of this cluster has made in the same target; usually empty.</summary>
    public string Twin { get; init; } = "";

    /// <summary>Such as "a backup on n1"; empty when nothing runs.</summary>
    public string Running { get; init; } = "";

    /// <summary>Why the groups serve nothing, until <c>actors.restore-from</c> is done; usually empty.</summary>
    public string AwaitedRestore { get; init; } = "";

    /// <summary>Names a setting <c>actors.restore-*</c> of this node that was not carried out, and what to do; usually empty.</summary>
    public string IgnoredRestore { get; init; } = "";

    /// <summary>The time since <see cref="LastGoodTime"/>. Null without a backup, and while the cluster's time is unknown.</summary>
    internal TimeSpan? LastGoodAge { get; init; }

    /// <summary>The same for <see cref="LastPointTime"/>.</summary>
    internal TimeSpan? LastPointAge { get; init; }
}
