using Actors.Hosting;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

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
        if (ConstructorCheck.Lack(typeof(TEntity), services, given: typeof(string)) is { } lack)
            throw new ConfigurationException($"the entity '{name}': {lack}");

        var takesId = constructors.SelectMany(each => each.GetParameters()).Any(parameter => parameter.ParameterType == typeof(string));
        options.StateStoreMode ??= StateStoreMode.DData;

        // Sharding itself takes the id out of an envelope.
        var extractor = HashCodeMessageExtractor.Create(shards, _ => null);
        akka.WithShardRegion<TEntity>(name, id => Props.CreateBy(new Producer<TEntity>(services, takesId ? [id] : [])), extractor, options);
    }

    /// <summary>Creates one entity, again after each restart. Each instance has a scope of the services, which ends with it.</summary>
    private sealed class Producer<TEntity>(IServiceProvider services, object[] arguments) : IIndirectActorProducer where TEntity : ActorBase
    {
        private AsyncServiceScope? _scope;

        public Type ActorType => typeof(TEntity);

        public ActorBase Produce()
        {
            EndScope();
            _scope = services.CreateAsyncScope();
            try
            {
                return ActivatorUtilities.CreateInstance<TEntity>(_scope.Value.ServiceProvider, arguments);
            }
            catch
            {
                EndScope();
                throw;
            }
        }

        public void Release(ActorBase actor) => EndScope();

        private void EndScope()
        {
            _ = _scope?.DisposeAsync().AsTask();
            _scope = null;
        }
    }
}
