using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting.Clients;

/// <summary>The health of a client node, from the groups and keyspaces that its application has asked for.</summary>
internal sealed class ClientHealth(ClientNode client, Func<string?> whyShutOut)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);

    /// <summary>Unhealthy when none of them serves, and degraded when some do. So one stuck shard does not stop the application.</summary>
    public async Task<HealthCheckResult> ReadyAsync()
    {
        if (client.View is { Up: [] } view)
            return HealthCheckResult.Unhealthy(view.Trouble);
        if (whyShutOut() is { } why)
            return HealthCheckResult.Unhealthy(why);
        var replication = client.Node.Replication;
        var checks = replication.Keyspaces.Select(name => OfKeyspaceAsync((LateKeyspace)replication.Keyspace(name)))
            .Append(OfGroupsAsync(replication.Groups));
        var lines = (await Task.WhenAll(checks).ConfigureAwait(false)).SelectMany(each => each).ToList();
        var troubles = lines.FindAll(line => line.Length > 0);
        var unreached = client.View.Unreached;
        return troubles.Count == 0
            ? HealthCheckResult.Healthy()
            : new(troubles.Count < lines.Count ? HealthStatus.Degraded : HealthStatus.Unhealthy, string.Join("; ", troubles) + unreached);
    }

    private async Task<string[]> OfKeyspaceAsync(LateKeyspace keyspace)
    {
        try
        {
            return await OfGroupsAsync((await keyspace.OpenedAsync(Limit, default).ConfigureAwait(false)).Shards)
                .ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            return [e.Message];
        }
    }

    private Task<string[]> OfGroupsAsync(IEnumerable<GroupId> groups) => Task.WhenAll(groups.Select(async group =>
        client.View.WhyWaits(group) is [_, ..] why ? why
        : TroubleOf(group, await client.Node.ClientOf(client.View.Copy.PresentOf(group)).StatusAsync(Limit).ConfigureAwait(false))));

    private static string TroubleOf(GroupId group, IEnumerable<ReplicaStatus> answers)
    {
        if (answers.FirstOrDefault(ReplicaStatus.Leads) is not { } leader)
            return $"{group}: no leader answers";
        return leader.HasAny(ReplicaCondition.AwaitsRestore | ReplicaCondition.Restoring) ? $"{group}: {leader.Condition}" : "";
    }
}
