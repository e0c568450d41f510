using System.Diagnostics.CodeAnalysis;
using Actors.Hosting;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors;

/// <summary>The entities of one type, wherever they run in the cluster. Ask the services for it.</summary>
/// <typeparam name="TEntity">The class of <see cref="ActorsBuilder.AddEntity"/>, or an interface with the name from there.</typeparam>
/// <param name="system">The application's actor system.</param>
public sealed class Entities<TEntity>(ActorSystem system) where TEntity : class
{
    private readonly RegionClient _client = HostParts.Of(system).NewRegionClient(typeof(TEntity));

    /// <summary>The shard region, for Akka's own messages such as <c>GetShardRegionState</c>.</summary>
    /// <exception cref="InvalidOperationException">Akka has not started yet.</exception>
    public IActorRef Region => _client.Region;

    /// <summary>The entity with an id. Its first message starts it.</summary>
    /// <exception cref="ArgumentException">The id is empty, is no valid Unicode, or has the wrong type.</exception>
    /// <exception cref="OperationFailedException">The id has more than 512 bytes.</exception>
    public EntityRef this[string id] => new(_client.Normalize(id), _client);

    /// <inheritdoc cref="this[string]"/>
    [SuppressMessage("Design", "CA1043:Use integral or string argument for indexers", Justification = "Many ids are of this type.")]
    public EntityRef this[Guid id] => this[IdTypes.TextOf(id)];

    /// <inheritdoc cref="this[string]"/>
    public EntityRef this[long id] => this[IdTypes.TextOf(id)];
}
