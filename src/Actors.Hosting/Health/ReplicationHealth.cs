using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>The health of this node's replicas, from their own reports.</summary>
internal sealed class ReplicationHealth(HostedDiskNode host, Func<string?> whyShutOut)
{
    /// <summary>How long the replicas have to answer.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);

    /// <summary>Ready when this node's replica of every group knows the primary, and is a member if its node belongs to the group. Then this node can answer requests.</summary>
    public async Task<HealthCheckResult> ReadyAsync()
    {
        if (OutOfMemory.HasHappened)
            return HealthCheckResult.Unhealthy(OutOfMemory.Line);
        var (replication, root) = (host.Replication, host.Node.Root?.Local);
        if ((root?.Refusal ?? host.Probes.WhyNotRestored ?? whyShutOut()) is { } refusal)
            return HealthCheckResult.Unhealthy(refusal);
        var copies = RestoredCopy.UnfinishedIn(root?.Copy);
        var statuses = (await replication.StatusAsync(Limit).ConfigureAwait(false)).ToLookup(status => status.Group);
        copies.AddRange(RestoredCopy.UnfinishedIn(root?.Copy));     // a restore may begin or end while the replicas answer
        var retired = RetiredGroup.In(root?.Copy);
        var keyspaces = replication.AllKeyspaces().Where(keyspace => Counts(new GroupId(keyspace.Name))).ToList();
        keyspaces.RemoveAll(keyspace => retired.Exists(each => each.Is(keyspace.Name, isKeyspace: true)));
        var shards = keyspaces.SelectMany(keyspace => keyspace.Shards);
        var troubles = replication.Groups.Where(group => Counts(group) && !retired.Exists(each => each.Has(group))).Select(OfAny)
            .Concat(shards.Select(Of))
            .Concat(keyspaces.OfType<Keyspace>().Select(OfKeyspace))
            .Where(result => result.Status is not HealthStatus.Healthy)
            .ToList();
        var areNew = troubles.TrueForAll(IsNew);
        if (troubles.Count > 0 && root?.Condition.Length > 0)
            troubles.Add(HealthCheckResult.Degraded(root.Condition));
        host.NewGroups.WasReady |= troubles.Count == 0 && statuses.Count > 0;

        // The node stays ready, because the fix needs a roll-out.
        var diverged = Examination.Divergences(statuses.SelectMany(answers => answers));
        troubles.AddRange(diverged.Select(trouble => NewGroups.Degraded(trouble.Line)));
        var lines = string.Join("; ", troubles.Select(result => result.Description));
        return troubles.Count == 0 ? HealthCheckResult.Healthy()
            : areNew ? NewGroups.Degraded(lines)
            : new HealthCheckResult(troubles.Min(result => result.Status), lines);

        bool Counts(GroupId group) => !copies.Exists(copy => copy.Has(group));

        static bool IsNew(HealthCheckResult result) => result.Data.ContainsKey(NewGroups.OnlyNew);

        HealthCheckResult OfAny(GroupId group) =>
            OfAddedGroup(group, statuses) is not { } added ? Of(group) : IsNew(Of(group)) ? NewGroups.Degraded(added.Description) : added;

        HealthCheckResult Of(GroupId group) => host.NewGroups.OfGroup(root, host.Node.SettingsOf(group), [.. statuses[group]])
            ?? OfGroup(group, replication.Node, [.. statuses[group]]);

        HealthCheckResult OfKeyspace(Keyspace keyspace) => host.NewGroups.OfKeyspace(root, keyspace);
    }

    /// <summary>Degraded when a group is not founded because a node that serves other groups does not know it yet; else null.</summary>
    /// <remarks>A rolling restart that adds a group must get past its first node.</remarks>
    public static HealthCheckResult? OfAddedGroup(GroupId group, ILookup<GroupId, ReplicaStatus> answers)
    {
        if (!answers[group].Any() || !answers[group].All(status => status is { Role: ReplicaRole.Joining, LastIndex: 0, Members: [] }))
            return null;
        var serving = answers.SelectMany(statuses => statuses).Where(status => !status.Primary.IsNone).Select(status => status.Node);
        var missing = serving.Except(answers[group].Select(status => status.Node)).Order().ToList();
        return missing.Count == 0
            ? null
            : HealthCheckResult.Degraded($"{group}: not founded until it starts on {string.Join(", ", missing)}");
    }

    /// <summary>The health of one group on <paramref name="node"/>. A group without a primary is only degraded while enough members answer to elect one.</summary>
    public static HealthCheckResult OfGroup(GroupId group, NodeId node, IReadOnlyList<ReplicaStatus> answers)
    {
        if (answers.FirstOrDefault(status => status.Node == node) is not { } own)
            return HealthCheckResult.Unhealthy($"{group}: the replica does not answer");
        var voters = answers.Count(status => own.Members.Contains(status.Node) && status.Members.Contains(status.Node));
        if (own is { Primary.IsNone: true, Condition: "" } && own.Members.Contains(node) && voters > own.Members.Count / 2)
            return HealthCheckResult.Degraded($"{group}: an election runs");
        return Trouble(own) is { } trouble ? HealthCheckResult.Unhealthy(trouble) : HealthCheckResult.Healthy();
    }

    /// <summary>Live while the replicas answer. A replica that is out of service also answers, because a restart would not help it.</summary>
    public async Task<HealthCheckResult> LiveAsync()
    {
        if (OutOfMemory.HasHappened)
            return HealthCheckResult.Unhealthy(OutOfMemory.Line);
        var replication = host.Replication;
        var statuses = await replication.StatusAsync(Limit).ConfigureAwait(false);
        var answers = statuses.Any(status => status.Node == replication.Node && !status.HasAny(ReplicaCondition.CallHangs));
        return answers || replication.Groups.Count == 0
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy($"no replica of {replication.Node} answered within {Limit.TotalMilliseconds} ms");
    }

    /// <summary>Degraded while the copies of a keyspace break its promise, or a region waits for nodes.</summary>
    public HealthCheckResult Placement()
    {
        var regions = host.Node.Regions;
        List<string> lines = [.. regions.Waits.Select(wait => wait.Line), .. regions.Breaches];
        return lines.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join("; ", lines));
    }

    private static string? Trouble(ReplicaStatus status)
    {
        if (status.Role is ReplicaRole.Outside)
            return null;
        if (status.Role is ReplicaRole.OutOfService)
            return $"{status.Group}: out of service: {status.Fault}";
        if (status.Condition.Length > 0)
            return $"{status.Group}: {status.Condition}";
        if (status.Primary.IsNone)
            return $"{status.Group}: no primary is known";
        return status.Members.Contains(status.Node) ? null : $"{status.Group}: not a member";
    }
}
