using Actors.Hosting;
using Actors.Replication;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.EntityRuntime;

/// <summary>Says which work stands still until an operator acts. A restart would not help, so the check fails no probe.</summary>
/// <remarks>A group that does not answer is left to the check <c>replication</c>.</remarks>
internal sealed class BacklogHealth(IReadOnlyCollection<HostedClass> entities) : NodeFeature
{
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);

    public override IEnumerable<FeatureCheck> HealthChecks => [new("backlog", CheckAsync)];

    private async Task<HealthCheckResult> CheckAsync(HostParts parts, CancellationToken stop)
    {
        var node = parts.Host.Node;
        var replicas = await node.Replication.StatusAsync(Limit, stop).ConfigureAwait(false);
        List<string> troubles = [];
        foreach (var group in replicas.GroupBy(replica => replica.Group))
        {
            var leader = ReplicaStatus.LeaderIn(group);
            if (leader?.Backlog is { Parked: > 0 and var parked })
                troubles.Add($"{group.Key}: {parked} parked: run or drop each with 'actors backlog'");
            if (leader is not null && UnhandledEffects.OfStateMachine(leader, node) is { } name)
                troubles.Add(UnhandledEffects.LineOfStateMachine(name));
        }

        if (entities.Count > 0)
            troubles.AddRange(await UnhandledEffects.OfEntitiesAsync(parts.Entities, entities, stop).ConfigureAwait(false));
        if (entities.Count > 0 && parts.Entities.Inboxes.IsPaused)
            troubles.Add(InboxFeature.PausedLine);
        return troubles.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join("; ", troubles.Distinct()));
    }
}
