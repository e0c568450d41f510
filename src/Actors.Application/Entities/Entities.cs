using System.Text;
using Actors.Persistence;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors;

/// <summary>The entities of one type, wherever they run in the cluster. Ask the services for it.</summary>
/// <typeparam name="TEntity">The actor of <see cref="ActorsBuilder.AddEntity"/>.</typeparam>
/// <param name="system">The application's actor system.</param>
public sealed class Entities<TEntity>(ActorSystem system) where TEntity : ActorBase
{
    /// <summary>The other half of a persistence id is left for what the entity adds.</summary>
    private const int MaxIdBytes = JournalClient.MaxIdBytes / 2;

    private readonly RegionClient _client = RegionClient.Of<TEntity>(system);

    /// <summary>The shard region, for Akka's own messages such as <c>GetShardRegionState</c>.</summary>
    /// <exception cref="InvalidOperationException">Akka has not started yet.</exception>
    public IActorRef Region => _client.Region;

    /// <summary>The entity with an id. Its first message starts it.</summary>
    /// <exception cref="ArgumentException">The id is empty.</exception>
    /// <exception cref="OperationFailedException">The id has more than 512 bytes.</exception>
    public EntityRef this[string id]
    {
        get
        {
            if (string.IsNullOrEmpty(id))
                throw new ArgumentException($"the id of a {typeof(TEntity).Name} needs at least one character", nameof(id));
            return Encoding.UTF8.GetByteCount(id) <= MaxIdBytes
                ? new EntityRef(id, _client)
                : throw new OperationFailedException(Outcome.TooLarge, $"the id of a {typeof(TEntity).Name} may have {MaxIdBytes} bytes");
        }
    }
}
