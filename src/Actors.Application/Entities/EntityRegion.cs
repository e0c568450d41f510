using System.Runtime.CompilerServices;
using Actors.Hosting;
using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;

namespace Actors;

/// <summary>Starts the shard region of one type of entity.</summary>
internal static class EntityRegion
{
    /// <exception cref="ConfigurationException">The entity has no public constructor.</exception>
    public static void Add<TEntity>(AkkaConfigurationBuilder akka, IServiceProvider services, string name, ShardOptions options, int shards)
        where TEntity : ActorBase
    {
        if (typeof(TEntity).IsAbstract || typeof(TEntity).GetConstructors().Length == 0)
            throw new ConfigurationException($"the entity '{name}': {typeof(TEntity).Name} needs a public constructor");

        // The application may give the same options to a region of its own, which knows nothing of our stop message.
        options = (ShardOptions)Clone(options);
        options.StateStoreMode ??= StateStoreMode.DData;
        if (MailboxQueues.CanReplace)
            options.HandOffStopMessage ??= StopEntity.Request;

        PortableReplies.AddSerializer(akka);
        var ids = new EntityIds(typeof(TEntity).Name, shards);
        EntityType? type = null;
        akka.WithActors((system, _) => type = Prepare<TEntity>((ExtendedActorSystem)system, services, name, options, ids));
        akka.WithShardRegion<TEntity>(name, id => Props.CreateBy(new EntityProducer<TEntity>(services, type!, id)), ids, options);
    }

    /// <exception cref="ConfigurationException">This node runs the entity, but its services cannot create it.</exception>
    private static EntityType Prepare<TEntity>(
        ExtendedActorSystem system, IServiceProvider services, string name, ShardOptions options, EntityIds ids)
    {
        var defaults = ClusterSharding.Get(system).Settings;
        var role = options.Role ?? defaults.Role;
        var runsEntities = string.IsNullOrEmpty(role) || Cluster.Get(system).SelfRoles.Contains(role);
        if (runsEntities && ConstructorCheck.Lack(typeof(TEntity), services, given: typeof(string)) is { } lack)
            throw new ConfigurationException($"the entity '{name}': {lack}");

        ids.RemembersEntities = options.RememberEntities ?? defaults.RememberEntities;
        var type = new EntityType(system, typeof(TEntity).Name);
        if (!MailboxQueues.CanReplace || !GracefulStop.SeesWrites)
            type.Log.Warning("with this Akka, the entity '{0}' may stop amid a command: update Actors.Application", name);
        EntityFailureListener.Subscribe(system, type, name);
        return type;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = nameof(MemberwiseClone))]
    private static extern object Clone(object original);
}
