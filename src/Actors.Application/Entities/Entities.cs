using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors;

/// <summary>The entities of one type, wherever they run in the cluster. Ask the services for it.</summary>
/// <typeparam name="TEntity">The actor of <see cref="ActorsBuilder.AddEntity"/>.</typeparam>
/// <param name="system">The application's actor system.</param>
public sealed class Entities<TEntity>(ActorSystem system) where TEntity : ActorBase
{
    private readonly RegionClient _client = RegionClient.Of<TEntity>(system);
    private readonly string _className = typeof(TEntity).Name;

    /// <summary>The shard region, for Akka's own messages such as <c>GetShardRegionState</c>.</summary>
    /// <exception cref="InvalidOperationException">Akka has not started yet.</exception>
    public IActorRef Region => _client.Region;

    /// <summary>The entity with an id. Its first message starts it.</summary>
    /// <exception cref="ArgumentException">The id is empty, or is no valid Unicode.</exception>
    /// <exception cref="OperationFailedException">The id has more than 512 bytes.</exception>
    public EntityRef this[string id]
    {
        get
        {
            EntityIds.Check(_className, id);
            return new EntityRef(id, _client);
        }
    }
}
