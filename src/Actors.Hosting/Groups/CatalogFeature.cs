namespace Actors.Hosting;

/// <summary>Starts the groups and keyspaces that are created at run time.</summary>
internal sealed class CatalogFeature : NodeFeature
{
    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Replication, parts => _ = parts.Catalog)];
}
