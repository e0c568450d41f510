using Actors.Clustering;
using Actors.Replication;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>Lets the nodes of a cluster create key-value groups and keyspaces, as a restore does.</summary>
internal sealed class SimDefinitions(SimCluster cluster) : IDefinitionReader
{
    public GroupSettings Maps => cluster.Settings.WithKeyspace("any", 1).AllGroups().Single(group => group.Id == ShardMaps.Group);

    /// <summary>Call it before the first node.</summary>
    public static void AddTo(SimCluster cluster) => cluster.Started += (member, _) =>
        member.Node.StartCatalog(new SimDefinitions(cluster), Akka.Event.NoLogger.Instance);

    public GroupSettings GroupOf(Definition definition) => cluster.Settings.WithCopies(definition.Name).Groups[^1] with
    {
        Protocol = definition.Settings.GetValueOrDefault("protocol") is "chain" ? Protocol.Chain : Protocol.PrimaryBackup,
    };

    public KeyspaceSettings KeyspaceOf(Definition definition) =>
        cluster.Settings.WithKeyspace(definition.Name, 2).Keyspaces[^1] with { IsOpen = true, Nodes = cluster.Settings.FirstNodes };

    public string NameOf(string stateMachine) => "key-value";
}
