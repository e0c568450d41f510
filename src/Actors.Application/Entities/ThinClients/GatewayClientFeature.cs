using System.Diagnostics;
using Actors.EntityRuntime;
using Actors.Hosting;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Actors.ThinClients;

/// <summary>Lets a client node use gateways: for its topics, and on a thin client for entities too.</summary>
/// <param name="log">The host's, because Akka's own drops what is written just before its end.</param>
internal sealed class GatewayClientFeature(bool isThin, IEnumerable<string> topics, ILogger log) : NodeFeature
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Akka allows a phase of its shutdown 5 s.</summary>
    private static readonly TimeSpan DrainLimit = TimeSpan.FromSeconds(4);

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Store, Listen), StartStep.In(NodeStage.Persistence, Start)];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("gateways", Check) { Probe = isThin ? "ready" : null }];

    // Texts, numbers and failures need the serializers of Akka.Remote. Its settings alone open no port.
    public override void Configure(AkkaConfigurationBuilder akka)
    {
        akka.AddHocon(ConfigurationFactory.FromResource<AssociationHandle>("Akka.Remote.Configuration.Remote.conf"), HoconAddMode.Append);
        EntitySerializer.AddTo(akka);
    }

    private static void Listen(HostParts parts)
    {
        var router = parts.Router;
        parts.GatewayPort.Open = connection => new GatewayLink(router, connection);
    }

    private void Start(HostParts parts)
    {
        var router = parts.Router;
        var client = parts.Client.Client;
        router.Start(client);
        client.Node.Jobs.RepeatAction("review the calls", SweepInterval, () => router.Sweep(SweepInterval));
        CoordinatedShutdown.Get(parts.System).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "tells", () => DrainAsync(router));
    }

    private async Task<Done> DrainAsync(GatewayRouter router)
    {
        for (var start = Stopwatch.GetTimestamp(); router.CountTells() > 0 && Stopwatch.GetElapsedTime(start) < DrainLimit;)
            await Task.Delay(SweepInterval / 5).ConfigureAwait(false);
        if (router.CountTells() is > 0 and var left)
            log.LogWarning("this client stops, and {Count} of its Tells may be lost: use Ask", left);
        return Done.Instance;
    }

    private HealthCheckResult Check(HostParts parts) => parts.Router.Inspect(pool =>
    {
        if (pool.TroubleWith(topics) is { } trouble)
            return new HealthCheckResult(isThin ? HealthStatus.Unhealthy : HealthStatus.Degraded, trouble);
        return pool.TroubleWithEntities is { } missing ? HealthCheckResult.Degraded(missing) : HealthCheckResult.Healthy();
    });
}
