using Actors.Replication;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Says at the start whether the application's split brain resolver fits its groups. The resolver stays as it is, because singletons and sharding need it.</summary>
internal static class DowningAdvice
{
    private const string Off = "Replication needs no resolver: without singletons and sharding, set akka.cluster.downing-provider-class = \"\"";
    private const string Cure = "Fast failover (FastFailover = true) keeps the side with the journal's quorum";

    public static void Log(ExtendedActorSystem system, NodeSettings settings)
    {
        if (system.Provider is not IClusterActorRefProvider || Cluster.Get(system).DowningProvider is not Akka.Cluster.SBR.SplitBrainResolverProvider)
            return;
        var (level, line) = For(system.Settings.Config.GetString("akka.cluster.split-brain-resolver.active-strategy"), settings);
        system.Log.Log(level, null, line);
    }

    public static (LogLevel Level, string Line) For(string strategy, NodeSettings settings)
    {
        var resolver = $"the split brain resolver ({strategy})";
        if (strategy is not ("keep-majority" or "lease-majority" or "static-quorum"))
        {
            const string Better = "keep-majority and lease-majority fit groups that are on all nodes";
            return (LogLevel.WarningLevel, $"{resolver} may end the majority that the groups need: {Better}. {Cure}. {Off}");
        }

        var inMinority = settings.Groups
            .Where(group => !ReservedGroups.Contains(group.Id))
            .Where(group => group.Placing is Placing.Copies
                || (group.Authority is ViewAuthority.Directory || group.IsLossy || group.InitialMembers.Count < settings.Nodes.Count))
            .Select(group => group.Id.Value)
            .Concat(settings.Keyspaces.Select(keyspace => keyspace.Name))
            .ToList();
        var names = string.Join(", ", inMinority);
        return inMinority.Count > 0
            ? (LogLevel.WarningLevel, $"{resolver} ends the nodes of a minority, even if they could still serve {names}. {Cure}. {Off}")
            : (LogLevel.InfoLevel, $"{resolver} fits groups that need a majority of all nodes. It ends this process when most nodes are gone, so a service manager must start it again. {Off}");
    }
}
