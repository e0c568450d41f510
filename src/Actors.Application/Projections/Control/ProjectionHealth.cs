using Actors.Persistence.Moves;
using Actors.Replication.Operations;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting.Projections;

/// <summary>The health check <c>projections</c>. It shows no error, because that has an id and the application's own words.</summary>
internal static class ProjectionHealth
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);

    public static async Task<HealthCheckResult> CheckAsync(ProjectionAdmin admin, CancellationToken cancellation)
    {
        IReadOnlyList<ProjectionStatus> all;
        try
        {
            all = await admin.ListAsync(cancellation).WaitAsync(Limit, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationFailedException or TimeoutException)
        {
            return HealthCheckResult.Degraded($"the group '{ProjectionControl.Group}' does not answer");
        }

        var stopped = all.Where(projection => projection.Slices.Any(StandsStill)).ToList();
        return stopped.Count == 0
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Degraded($"stopped: {string.Join(", ", stopped.Select(each => each.Name))}; 'actors projections' says why");
    }

    /// <summary>True when only an operator or a new release helps.</summary>
    private static bool StandsStill(SliceStatus slice) => slice.State switch
    {
        ProjectionState.Stopped => true,
        ProjectionState.Waiting => slice.Error.Contains(ProjectionAdmin.OtherShape, StringComparison.Ordinal),
        ProjectionState.Retrying => slice.Error.Contains(MoveState.HasMoved, StringComparison.Ordinal),
        _ => false,
    };
}
