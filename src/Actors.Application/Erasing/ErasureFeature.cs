using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence;
using Akka.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Erasing;

/// <summary>Lets an erasure reach every copy: it checks the projections, and starts the watch over open erasures.</summary>
internal sealed class ErasureFeature(ActorsBuilder declared) : NodeFeature
{
    private ErasureWatch? _watch;

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Persistence, Start)];

    // It fails no probe, because a restart would not help.
    public override IEnumerable<FeatureCheck> HealthChecks => [new("erasures", _ => _watch?.Check() ?? HealthCheckResult.Healthy())];

    public override void RequireServices(IServiceProvider services, Config hocon) => _ = ErasureBound.In(hocon);

    public void OnErased() => _watch?.OnErased();

    private void Start(HostParts parts)
    {
        var config = parts.System.Settings.Config;
        var plugin = config.GetString(EntityHost.JournalSetting);
        if (!new PluginSettings(config).Ids.Contains(plugin))
            return;     // no entity can be stored there
        var projections = parts.Plan.Features.OfType<IDeclaresProjection>().Where(each => each.Source.Plugin == plugin);
        ErasureCode.RequireHandled(declared.Durable.Values, projections);
        if (parts.Plan.Kind is NodeKind.Client)
            return;
        parts.Host.Node.Replication.WrapPurge = parts.ConfirmedPurge.RunAsync;
        _watch = parts.ErasureWatch;
        _watch.Start(parts.Journals);
    }
}
