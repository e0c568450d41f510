using Actors.Hosting;
using Actors.Wire;
using Microsoft.Extensions.Hosting;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Members;

/// <summary>Compares the entities of this program with those of the other members. It follows the entities in a plan.</summary>
/// <param name="shards">The numbers of shards, by the names of the entities.</param>
internal sealed class MemberFeature(IReadOnlyDictionary<string, int> shards, IHostApplicationLifetime? lifetime) : NodeFeature
{
    public IReadOnlyDictionary<string, int> Shards => shards;

    public IHostApplicationLifetime? Lifetime => lifetime;

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Persistence, Hold), StartStep.In(NodeStage.Application, Start)];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("entities", parts => parts.EntityHealth.Check())];

    public override IEnumerable<AkkaUse> AkkaUses => shards.Count == 0 ? [ShardingActors.Use] : [ShardingActors.Use, RegionPlugins.Use];

    private static void Hold(HostParts parts) => parts.ShardGuard?.Hold(parts.RegionHolds, parts.Lifecycle);

    private static void Start(HostParts parts)
    {
        parts.ShardGuard?.Start(parts.Host.Node.Jobs, parts.Programs);
        parts.EntityHealth.Start();
    }
}
