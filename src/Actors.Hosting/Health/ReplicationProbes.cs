using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>The health checks that steer a roll-out.</summary>
public static class ReplicationProbes
{
    private const int NamedReasons = 10;

    /// <summary>
    /// Adds the checks <c>replication-serving</c> (tag <c>serving</c>) and <c>replication-can-stop</c> (tag <c>can-stop</c>).
    /// </summary>
    /// <remarks>It is a separate call, because a route that runs all checks must not fail while a healthy node is needed.</remarks>
    public static AkkaConfigurationBuilder WithReplicationProbes(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder
            .WithHealthCheck("replication-serving", (system, _, _) => ServingAsync(system), tags: ["serving"])
            .WithHealthCheck("replication-can-stop", (system, _, _) => CanStopAsync(system), tags: ["can-stop"]);
    }

    internal static async Task<HealthCheckResult> ServingAsync(ActorSystem system)
    {
        var parts = HostParts.Of(system);
        if (parts.Host is not HostedDiskNode node)
            return await parts.ClientHealth.ReadyAsync().ConfigureAwait(false);

        // Features wait for the cluster, so their reasons would hide the cause.
        var fault = OutOfMemory.HasHappened ? OutOfMemory.Line : node.Probes.WhyNotJoined ?? parts.WhyShutOut();
        var reasons = fault is not null ? [fault] : await node.Probes.WhyNotServingAsync().ConfigureAwait(false);
        return ResultOf(reasons.Count > 0 ? reasons : await parts.FirstReadiness.WhyNotYetAsync().ConfigureAwait(false));
    }

    internal static async Task<HealthCheckResult> CanStopAsync(ActorSystem system) =>
        ResultOf(HostParts.Of(system).Host is HostedDiskNode node ? await node.Probes.WhyNeededAsync().ConfigureAwait(false) : []);

    private static HealthCheckResult ResultOf(IReadOnlyList<string> reasons) =>
        reasons.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(string.Join("; ", reasons.Take(NamedReasons)));
}
