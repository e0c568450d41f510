using System.Text.Json.Serialization;
using Actors.Backups;

namespace Actors.Hosting.Http;

/// <summary>The body of <c>POST /v1/backups/runs</c>. An unknown member is refused, because it might be meant to name a target.</summary>
/// <param name="Kind">"backup", "restore" or "check".</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewRun(string Kind)
{
    /// <summary>"all", "keyspace", "group" or "journal".</summary>
    public string? Scope { get; init; }

    public string? Name { get; init; }

    public string? Backup { get; init; }

    public string? As { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Replace { get; init; }

    /// <inheritdoc cref="Replace"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Skip { get; init; }

    /// <inheritdoc cref="Replace"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Dictionary<string, string>? Map { get; init; }

    /// <inheritdoc cref="RestoreOptions.UndoErasures"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? UndoErasures { get; init; }

    /// <summary>A date, a time and a zone. Left out when it is null, like <see cref="Replace"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Time { get; init; }

    /// <inheritdoc cref="Replace"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Cluster { get; init; }

    public bool? SkipUnavailable { get; init; }

    public long? BytesPerSecond { get; init; }

    public double? KeepSeconds { get; init; }

    /// <summary>True to cancel the run when nobody polls it. A run with a lent target is always attended.</summary>
    public bool? Attended { get; init; }

    public TargetLoan? Lent { get; init; }
}

/// <summary>Says that the client answers the run's requests for files.</summary>
/// <param name="Label">Only for messages.</param>
/// <param name="Key">Encrypts the backup.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TargetLoan(string Label, byte[]? Key = null)
{
    /// <summary>These only open earlier backups.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<byte[]>? OldKeys { get; init; }
}

/// <summary>A backup, restore or check on one node.</summary>
/// <param name="State">"running", "done", "failed" or "cancelled".</param>
/// <param name="Backups">What was made, restored or checked.</param>
internal sealed record RunDocument(
    string Id, string Kind, string State, RunProgress? Progress, RunFailure? Failure, IReadOnlyList<BackupEntry> Backups);

/// <summary>The runs that a node remembers, oldest first.</summary>
internal sealed record RunList(IReadOnlyList<RunDocument> Runs);

/// <summary>The main members of a <see cref="Problem"/>.</summary>
internal sealed record RunFailure(string Code, string Detail);

/// <summary>A <see cref="BackupProgress"/>.</summary>
internal sealed record RunProgress(string Step, long Bytes, long TotalBytes, long SecondsLeft);

/// <summary>Keeps the last report of a backup, restore or check.</summary>
internal sealed class LatestProgress : IProgress<BackupProgress>
{
    public RunProgress? Value { get; set; }

    public void Report(BackupProgress value) =>
        Value = new RunProgress(value.Step, value.Bytes, value.TotalBytes, (long)Math.Ceiling(value.TimeLeft.TotalSeconds));
}

/// <summary>A <see cref="BackupSelection"/>.</summary>
internal sealed record BackupPart(string Scope, string Name)
{
    public static BackupPart Of(BackupSelection selection) => new(selection.Scope.ToString().ToLowerInvariant(), selection.Name);

    public override string ToString() => $"{Scope} {Name}".TrimEnd();
}

/// <summary>A <see cref="BackupSummary"/>.</summary>
internal sealed record BackupEntry(
    string Id, string ClusterId, DateTimeOffset Time, BackupPart Selection, IReadOnlyList<BackupPart> Parts, IReadOnlyList<string> LeftOut,
    long Keys, long Bytes, long UploadedBytes, bool Encrypted, string Damage, IReadOnlyList<string> Warnings,
    string KeyId = "", string KeyFile = "", string ClusterName = "", bool Twin = false, int Increments = 0, bool WrongDate = false)
{
    public static BackupEntry Of(BackupSummary backup) => new(
        backup.Id, backup.ClusterId, backup.Time, BackupPart.Of(backup.Selection), [.. backup.Parts.Select(BackupPart.Of)], backup.LeftOut,
        backup.Keys, backup.Bytes, backup.UploadedBytes, backup.IsEncrypted, backup.Damage, backup.Warnings,
        backup.KeyId, backup.KeyFile, backup.ClusterName, backup.IsOfTwin, backup.Increments, backup.HasWrongDate);
}

/// <summary>The answer to <c>GET /v1/backups</c>, oldest first.</summary>
internal sealed record BackupList(
    IReadOnlyList<BackupEntry> Backups, IReadOnlyList<BackupSpan>? Spans = null, IReadOnlyList<BackupTimeline>? Timelines = null)
{
    public static async Task<BackupList> OfAsync(BackupRepository repository, CancellationToken cancellation) => new(
        [.. (await repository.ListAsync(cancellation)).Select(BackupEntry.Of)], await repository.ListSpansAsync(cancellation),
        await repository.ListTimelinesAsync(cancellation));
}

/// <summary>A <see cref="BackupStatus"/>.</summary>
/// <param name="AgeSeconds">Of the last good backup. Null without one, and while it is unknown.</param>
internal sealed record BackupState(
    string LastGoodId, DateTimeOffset? LastGoodTime, long? AgeSeconds, double? EverySeconds,
    string Failure, string Running, string AwaitedRestore, string Twin = "", IncrementState? Increments = null, string IgnoredRestore = "")
{
    public static BackupState Of(BackupStatus status) => new(
        status.LastGoodId, status.LastGoodTime, SecondsOf(status.LastGoodAge), status.Every?.TotalSeconds,
        status.Failure, status.Running, status.AwaitedRestore, status.Twin,
        status.IncrementEvery is { TotalSeconds: var every }
            ? new(every, status.FirstPointTime, status.LastPointTime, SecondsOf(status.LastPointAge), status.IncrementFailure)
            : null,
        status.IgnoredRestore);

    private static long? SecondsOf(TimeSpan? age) => (long?)age?.TotalSeconds;
}

/// <summary>The part of a <see cref="BackupStatus"/> that a node with increments has.</summary>
/// <param name="AgeSeconds">Of the last point.</param>
internal sealed record IncrementState(
    double EverySeconds, DateTimeOffset? FirstPointTime, DateTimeOffset? LastPointTime, long? AgeSeconds, string Failure);
