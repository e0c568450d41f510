using Akka.Actor;
using Akka.Hosting;

namespace Actors;

/// <summary>The entities of one type, wherever they run in the cluster. Ask the services for it.</summary>
/// <typeparam name="TEntity">The actor of <see cref="ActorsBuilder.AddEntity"/>.</typeparam>
/// <param name="system">The application's actor system.</param>
public sealed class Entities<TEntity>(ActorSystem system) where TEntity : ActorBase
{
    private readonly MessageCheck _check = new(system);

    /// <summary>The shard region, for Akka's own messages such as <c>GetShardRegionState</c>.</summary>
    /// <exception cref="InvalidOperationException">The application has no such entity, or Akka has not started yet.</exception>
    public IActorRef Region => field ??= ActorRegistry.For(system).TryGet<TEntity>(out var region)
        ? region
        : throw new InvalidOperationException(
            $"{typeof(TEntity).Name} has no shard region: add it with AddEntity, and let Akka start first");

    /// <summary>The entity with an id. Its first message starts it.</summary>
    /// <exception cref="ArgumentException">The id is empty.</exception>
    public EntityRef this[string id]
    {
        get
        {
            ArgumentException.ThrowIfNullOrEmpty(id);
            return new EntityRef(id, Region, _check, system.Settings.AskTimeout);
        }
    }
}
