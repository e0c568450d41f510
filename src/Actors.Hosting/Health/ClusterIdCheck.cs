using Actors.Clustering;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>Asks for <c>cluster-id</c> in a cluster with TLS. Without it, nodes with empty folders begin a second cluster.</summary>
internal static class ClusterIdCheck
{
    /// <summary>The chart sets it to 1, because it gives each later start the id. So does <c>actors up</c>, which is for trials.</summary>
    public const string ManagedVariable = "ACTORS_MANAGED_CLUSTER_ID";

    public static IEnumerable<FeatureCheck> For(NodeSettings settings)
    {
        var lacksId = settings.Joining is { Id: null } && Environment.GetEnvironmentVariable(ManagedVariable) != "1";
        var hasTls = settings.Tls is not null || settings.HasOwnTls;
        return lacksId && hasTls ? [new FeatureCheck("cluster-id", parts => Check(parts.Disk.Node))] : [];
    }

    // Before the cluster has begun, there is no id to ask for.
    private static HealthCheckResult Check(DiskNode node) => node.Root?.Local.Identity is { } identity
        ? HealthCheckResult.Degraded("empty data folders would begin a second cluster: if this one has your data, "
            + $"set actors.cluster-id = {ClusterIdentity.TextOf(identity.Id)} and restart")
        : HealthCheckResult.Healthy();
}
