using Akka.Actor;

namespace Actors.Hosting;

/// <summary>Starts the groups and keyspaces that are created at run time.</summary>
internal sealed class CatalogFeature : NodeFeature
{
    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Replication, system => CatalogOf(system))];

    public static IGroupCatalog CatalogOf(ActorSystem system)
    {
        NodeLifecycle.Of(system).StartNode();
        return system.WithExtension<GroupCatalog, Id>();
    }

    private sealed class Id : ExtensionIdProvider<GroupCatalog>
    {
        public override GroupCatalog CreateExtension(ExtendedActorSystem system)
        {
            var host = ReplicationExtension.Of(system);
            return new GroupCatalog(host.Node, host.Settings, system);
        }
    }
}
