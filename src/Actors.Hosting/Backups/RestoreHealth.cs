using Akka.Actor;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>Degraded while the settings of this node order a restore that the cluster has not carried out.</summary>
internal static class RestoreHealth
{
    public static HealthCheckResult Check(ActorSystem system) => system.GetClusterAdmin().BackupStatus.IgnoredRestore is [_, ..] line
        ? HealthCheckResult.Degraded(line)
        : HealthCheckResult.Healthy();
}
