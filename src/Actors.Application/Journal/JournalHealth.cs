using Actors.Persistence.Moves;
using Actors.Replication.Operations;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Persistence;

/// <summary>The health check <c>journal</c>.</summary>
internal static class JournalHealth
{
    private const string NotOpen =
        "the node cannot open the default journal yet: its groups need a quorum, and one with MovesFrom needs the end of a roll-out";

    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);

    /// <param name="data">That of the default journal; null when that is not replicated.</param>
    public static async Task<HealthCheckResult> CheckAsync(PluginData? data)
    {
        try
        {
            return data is not null && await data.FindAsync().AsTask().WaitAsync(Limit).ConfigureAwait(false) is { } journal
                ? await CheckMoveAsync(journal).ConfigureAwait(false)
                : HealthCheckResult.Healthy();
        }
        catch (Exception e) when (e is OperationFailedException or TimeoutException)
        {
            return HealthCheckResult.Unhealthy(NotOpen);
        }
    }

    private static async Task<HealthCheckResult> CheckMoveAsync(JournalGroups journal)
    {
        var states = await Task.WhenAll(journal.Within(Limit).Unchecked.Select(FindStateAsync)).ConfigureAwait(false);
        return states.FirstOrDefault(state => state?.Phase is not (null or MovePhase.Open)) switch
        {
            null => HealthCheckResult.Healthy(),
            { Phase: MovePhase.Closed } closed => HealthCheckResult.Degraded(closed.Refusal),
            var unusable => HealthCheckResult.Unhealthy(unusable.Refusal),
        };
    }

    /// <summary>Null when the group does not answer. The check <c>replication</c> reports that.</summary>
    private static async Task<MoveState?> FindStateAsync(JournalClient group)
    {
        try
        {
            return (await MovingGroup.StatusAsync(group).ConfigureAwait(false)).State;
        }
        catch (OperationFailedException)
        {
            return null;
        }
    }
}
