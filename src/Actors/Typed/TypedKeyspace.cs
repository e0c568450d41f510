using Actors.Replication;

namespace Actors.Typed;

/// <summary>The client of a keyspace that runs a <see cref="StateMachine{TCommand, TReply}"/> for each shard key.</summary>
/// <param name="codec">The codec of the state machine; null for <see cref="JsonCodec.Default"/>.</param>
public class TypedKeyspace<TCommand, TReply>(IKeyspace keyspace, IValueCodec? codec = null)
{
    /// <inheritdoc cref="IKeyspace.Of"/>
    public TypedGroup<TCommand, TReply> Of(string key) => new(keyspace.Of(key), codec);
}
