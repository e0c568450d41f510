using Actors.Replication;

namespace Actors.Typed;

/// <summary>The client of a keyspace that runs a <see cref="StateMachine{TCommand, TReply}"/> for each shard key.</summary>
/// <param name="codec">The codec of the state machine; null for <see cref="JsonCodec.Default"/>.</param>
public class TypedKeyspace<TCommand, TReply>(IKeyspace keyspace, IValueCodec? codec = null)
{
    /// <inheritdoc cref="IKeyspace.Of"/>
    public TypedGroup<TCommand, TReply> Of(string key) => new(keyspace.Of(key), codec);

    /// <inheritdoc cref="IKeyspace.ListShardKeysAsync"/>
    public Task<ShardKeyPage> ListShardKeysAsync(
        string? from = null, int limit = Paging.DefaultLimit, CancellationToken cancellation = default) =>
        keyspace.ListShardKeysAsync(from, limit, cancellation);

    /// <summary>Deletes the collections, timers and idempotency tokens of a shard key, and says what is left.</summary>
    /// <remarks>
    /// Its waiting messages and effects are still carried out, but their returns and results are dropped. Beyond 2,000 timers or tokens,
    /// it takes further steps, and each deletes the collections again. While a split or merge copies the key, the call gets
    /// <see cref="Outcome.Overloaded"/>. The numbers of the key's effects begin again.
    /// </remarks>
    /// <exception cref="Replication.Operations.OperationFailedException">There is no reply. The call may be repeated.</exception>
    public Task<ShardKeyDeletion> DeleteAsync(string key, CancellationToken cancellation = default) =>
        DeleteAsync(key, forgetSenders: false, cancellation);

    /// <inheritdoc cref="DeleteAsync(string, CancellationToken)"/>
    /// <param name="key">The shard key.</param>
    /// <param name="forgetSenders">
    /// True also ends the channels to this key, for senders that can no longer close them. A message that its sender has not settled
    /// yet may then be applied again. A channel is the record by which a sender and its target count their messages. It stays open if its
    /// sender is deleted or lost, or if one end was restored without the other.
    /// </param>
    /// <param name="cancellation">Ends the waiting.</param>
    public Task<ShardKeyDeletion> DeleteAsync(string key, bool forgetSenders, CancellationToken cancellation = default) =>
        Cancellable.RunAsync(() => ShardKeyDeletion.RequestAsync(keyspace.Of(key), forgetSenders), cancellation);
}
