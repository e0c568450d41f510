using Actors.Hosting;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors;

/// <summary>Starts the shard region of one type of entity.</summary>
internal static class EntityRegion
{
    /// <exception cref="ConfigurationException">The services cannot create the entity.</exception>
    public static void Add<TEntity>(AkkaConfigurationBuilder akka, IServiceProvider services, string name, ShardOptions options, int shards)
        where TEntity : ActorBase
    {
        var constructors = typeof(TEntity).GetConstructors();
        if (typeof(TEntity).IsAbstract || constructors.Length == 0)
            throw new ConfigurationException($"the entity '{name}': {typeof(TEntity).Name} needs a public constructor");
        if (Constructors.Lack(typeof(TEntity), services, given: typeof(string)) is { } lack)
            throw new ConfigurationException($"the entity '{name}': {lack}");

        var takesId = constructors.SelectMany(each => each.GetParameters()).Any(parameter => parameter.ParameterType == typeof(string));
        options.StateStoreMode ??= StateStoreMode.DData;

        // Sharding itself takes the id out of an envelope.
        var extractor = HashCodeMessageExtractor.Create(shards, _ => null);
        akka.WithShardRegion<TEntity>(name, (_, _, resolver) => id => resolver.Props<TEntity>(takesId ? [id] : []), extractor, options);
    }
}
