using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>Derives the state and the health of a cluster from those of its nodes.</summary>
internal sealed class ClusterStatus(ActorsClusterResource cluster, ResourceNotificationService notifications) : IHealthCheck
{
    private string State => Snapshots.Select(node => node?.State?.Text).ToList() switch
    {
        var states when states.Contains(KnownResourceStates.Running) => KnownResourceStates.Running,
        var states when states.TrueForAll(state => state == KnownResourceStates.FailedToStart) => KnownResourceStates.FailedToStart,
        var states when states.TrueForAll(KnownResourceStates.TerminalStates.Contains) => KnownResourceStates.Exited,
        _ => KnownResourceStates.Starting,
    };

    private IEnumerable<CustomResourceSnapshot?> Snapshots =>
        cluster.Nodes.Select(node => notifications.TryGetCurrentState(node.Resource.Name, out var now) ? now.Snapshot : null);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var ready = Snapshots.Count(node => node?.HealthStatus is HealthStatus.Healthy);
        var status = 2 * ready > cluster.Nodes.Count ? HealthStatus.Healthy : HealthStatus.Unhealthy;
        return Task.FromResult(new HealthCheckResult(status, $"{ready} of {cluster.Nodes.Count} nodes are ready"));
    }

    /// <summary>Publishes each change of the state, until the AppHost stops.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        var published = "";
        await foreach (var _ in notifications.WatchAsync(stop).ConfigureAwait(false))
        {
            var state = State;
            if (state != published)
                await notifications.PublishUpdateAsync(cluster, snapshot => snapshot with { State = state }).ConfigureAwait(false);
            published = state;
        }
    }
}
