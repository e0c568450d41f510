using System.Collections.Concurrent;
using System.Diagnostics;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>The health of groups and keyspaces that have never begun.</summary>
/// <remarks>
/// A starting node waits a moment for them. After that they only degrade it, so a roll-out that adds one gets to its end.
/// </remarks>
internal sealed class NewGroups
{
    /// <summary>The key in the data of a degraded result whose node serves: its causes are such groups, or replicas that differ.</summary>
    public const string OnlyNew = "only-new-groups";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, long> _waitingSince = [];

    /// <summary>True when this process has been ready.</summary>
    public bool WasReady { get; set; }

    public static HealthCheckResult Degraded(string? line) =>
        HealthCheckResult.Degraded(line, data: new Dictionary<string, object> { [OnlyNew] = true });

    /// <summary>True when a check of replication lets its probe succeed.</summary>
    public static bool Serves(HealthReportEntry entry) => entry.Status is HealthStatus.Healthy || entry.Data.ContainsKey(OnlyNew);

    /// <summary>Null for a group that has begun, and for one that does not need the root.</summary>
    public HealthCheckResult? OfGroup(LocalRoot? root, GroupSettings? group, IReadOnlyList<ReplicaStatus> answers)
    {
        if (root is null)
            return null;
        if (group is null || root.IsDeleted(group.Id))
            return HealthCheckResult.Healthy();     // it was deleted during the check
        var needsRoot = group.Placing is Placing.Copies || root.Copy.DefinitionOf(group.Id.Name.Value, isKeyspace: false) is not null;
        if (group.IsLossy && (!needsRoot || root.Copy.Group(group.Id)?.Epoch > Epoch.Zero))
            return null;
        if (answers.Any(replica => replica.CommitIndex > 0 || replica.Role is ReplicaRole.OutOfService))
            return null;
        if (!root.Copy.MayBegin(group.Id))
            return WasReady && IsYoung(root.Copy.Group(group.Id)) ? Degraded($"{group.Id}: it begins now") : null;
        var missing = group.Placing is Placing.Members ? group.InitialMembers.Except(answers.Select(replica => replica.Node)).ToList() : [];
        return Waiting(root, group.Id.Value, missing.Count > 0 && root.Copy.Cluster.IsSettled
            ? $"{group.Id}: not founded until it starts on {string.Join(", ", missing)}"
            : $"{group.Id}: no primary is known");
    }

    public HealthCheckResult OfKeyspace(LocalRoot? root, Keyspace keyspace) =>
        keyspace.Trouble is not { } trouble ? HealthCheckResult.Healthy()
        : keyspace.IsRefused || root is null || !(WasReady || root.Copy.MayBegin(keyspace.Settings!.FirstShard))
            ? HealthCheckResult.Unhealthy(trouble)
        : Waiting(root, keyspace.Name, trouble);

    private static bool IsYoung(PlaceRecord? group) =>
        group?.First is { } first && DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(first.Timestamp) < Patience;

    private HealthCheckResult Waiting(LocalRoot root, string name, string line)
    {
        var hasWaited = root is { Copy.Cluster.IsSettled: true, IsRegistered: true }
            && Stopwatch.GetElapsedTime(_waitingSince.GetOrAdd(name, Stopwatch.GetTimestamp())) > Patience;
        return WasReady || hasWaited ? Degraded(line) : HealthCheckResult.Unhealthy(line);
    }
}
