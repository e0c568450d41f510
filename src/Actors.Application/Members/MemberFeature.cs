using Actors.Hosting;
using Actors.Wire;
using Akka.Actor;
using Microsoft.Extensions.Hosting;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Members;

/// <summary>Compares the entities of this program with those of the other members. It follows the entities in a plan.</summary>
/// <param name="shards">The numbers of shards, by the names of the entities.</param>
internal sealed class MemberFeature(IReadOnlyDictionary<string, int> shards, IHostApplicationLifetime? host) : NodeFeature
{
    /// <summary>Null in a program without entities.</summary>
    public ShardCountGuard? Guard { get; } = shards.Count > 0 ? new ShardCountGuard(shards, host) : null;

    public override IEnumerable<StartStep> Steps =>
        [StartStep.In(NodeStage.Persistence, system => Guard?.Hold(system)), StartStep.In(NodeStage.Application, Start)];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("entities", system => EntityHealth.Of(system).Check())];

    public override IEnumerable<AkkaUse> AkkaUses => Guard is null ? [ShardingActors.Use] : [ShardingActors.Use, RegionPlugins.Use];

    private void Start(ActorSystem system)
    {
        Guard?.Start(system);
        EntityHealth.Of(system).Start();
    }
}
