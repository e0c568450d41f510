using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;

namespace Actors.Persistence.Failover;

/// <summary>Finds entities and singletons in Akka's tree of actors.</summary>
internal static class ActorTree
{
    /// <summary>Null unless the shard runs in this region.</summary>
    public static ActorRefWithCell? ShardIn(IActorRef region, string shard) =>
        (region as ActorRefWithCell)?.GetSingleChild(Uri.EscapeDataString(shard)) as ActorRefWithCell;

    /// <summary>Null for an actor that needs no lease. Only the types of its ancestors count, and not their distance.</summary>
    public static Gate? GateOf(IActorRef actor, Gates gates)
    {
        // A router would pass the wake on. Its routees have their own queues.
        if (actor is not LocalActorRef local)
            return null;

        // Akka's own helpers continue. For example, a shard fails when its store of remembered entities pauses.
        var assembly = TypeOf(actor)?.Assembly;
        for (ActorRefWithCell child = local; child.Parent is ActorRefWithCell parent && parent != child; child = parent)
        {
            var type = TypeOf(parent);
            if (type == typeof(ClusterSingletonManager))
                return assembly == type.Assembly ? null : gates.Singletons;
            if (type == typeof(ShardRegion))
                return assembly == type.Assembly ? null : gates.Entities;
        }

        return null;
    }

    /// <summary>The region that a path lies in. It does not rely on <see cref="GateOf"/>, so it finds what that has missed.</summary>
    public static string? RegionOf(ActorPath path, string guardian)
    {
        // The path of a remotely deployed actor ends with the path below its parent.
        var names = path.Elements;
        var start = names is ["remote", _, _, ..] ? 3 : 0;
        var isInSharding = names.Count > start + 3 && names[start] == "system" && names[start + 1] == guardian;
        if (!isInSharding)
            return null;
        var region = names[start + 2];
        return region.EndsWith("replicator", StringComparison.OrdinalIgnoreCase) ? null : Uri.UnescapeDataString(region);
    }

    public static string GuardianOfSharding(ActorSystem system) =>
        system.Settings.Config.GetString("akka.cluster.sharding.guardian-name", "sharding");

    public static Type? TypeOf(IActorRef? actor) => (actor as ActorRefWithCell)?.Underlying?.Props?.Type;
}
