using Actors.Membership;
using Actors.Replication.KeyValue;

namespace Actors.Replication;

/// <summary>Data that is spread over many groups, the shards of the keyspace. Keys with the same shard key are in the same shard.</summary>
/// <remarks>
/// Commands and reads of one shard key have the guarantees of a group: they are linearizable and applied once, and no answered write is lost. There are no commands over several shard keys.
/// </remarks>
public interface IKeyspace
{
    /// <summary>The name of the keyspace.</summary>
    string Name { get; }

    /// <summary>The groups that hold the shards, in the order of their places. Empty until this node has learned them.</summary>
    IReadOnlyList<GroupId> Shards { get; }

    /// <summary>All keys and values, for a <see cref="KeyValueClient"/>. The keyspace must have the state machine <c>key-value</c>.</summary>
    /// <remarks>
    /// Revisions of different shard keys cannot be compared. A scan whose prefix is shorter than the shard key reads all shards, and returns the keys in the order of their hashes. With <see cref="Sharding.KeyspaceSettings.IsSorted"/>, it reads only the shards that have such keys. A watch
    /// of this group needs a prefix with the whole shard key; <see cref="WatchAsync"/> needs none.
    /// </remarks>
    IReplicatedGroup Keys { get; }

    /// <summary>The data of the shard key to which <paramref name="key"/> belongs. The state machine sees nothing else.</summary>
    /// <exception cref="ArgumentException">The key has fewer parts than the shard key.</exception>
    IReplicatedGroup Of(ReadOnlyMemory<byte> key);

    /// <summary>A page of the shard keys that have stored data, in a keyspace with a state machine of its own.</summary>
    /// <remarks>
    /// A key that exists from the first page to the last comes exactly once, also while shards split, merge or move. The order is that of
    /// the hashes, or with <see cref="Sharding.KeyspaceSettings.IsSorted"/> that of the keys.
    /// </remarks>
    /// <param name="from">The <see cref="ShardKeyPage.ContinueWith"/> of the page before; null for the first page.</param>
    /// <param name="limit">The largest number of keys, from 1 to 1,000. Only the last page has fewer.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <exception cref="ArgumentException">The limit is out of range, or <paramref name="from"/> is not from a page.</exception>
    /// <exception cref="Operations.OperationFailedException">A shard did not answer, or refused.</exception>
    Task<ShardKeyPage> ListShardKeysAsync(
        string? from = null, int limit = Paging.DefaultLimit, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ListShardKeysAsync)}");

    /// <summary>Hands the upper half of a shard's places to another group. Requests are answered meanwhile; those for these places wait a moment at the end.</summary>
    /// <param name="shard">One of <see cref="Shards"/>.</param>
    /// <param name="cancellation">Ends the waiting. The hand-over continues.</param>
    /// <exception cref="Operations.OperationFailedException">The shard cannot be split now, or the hand-over was given up.</exception>
    Task SplitAsync(GroupId shard, CancellationToken cancellation = default);

    /// <summary>Hands all places of a shard to the shard before it, or to the next one if it is the first.</summary>
    /// <inheritdoc cref="SplitAsync"/>
    Task MergeAsync(GroupId shard, CancellationToken cancellation = default);

    /// <summary>The present position of a watch of the keys that begin with <paramref name="prefix"/>. A watch after it sees every later write.</summary>
    /// <exception cref="Operations.OperationFailedException">The shards did not answer.</exception>
    Task<string> PositionAsync(ReadOnlyMemory<byte> prefix, CancellationToken cancellation = default);

    /// <summary>Watches the changes of all keys that begin with <paramref name="prefix"/>. Changes of one shard key come in their order. The keyspace must have the state machine <c>key-value</c>.</summary>
    /// <remarks>
    /// Items with <see cref="KeyValueChange.IsPosition"/> may come at any time, such as after an election. They have no key, and only
    /// move the position on. This node gets all changes of the shards that may have such keys, and drops those of other keys.
    /// </remarks>
    /// <param name="prefix">The beginning of the keys. Empty for all keys.</param>
    /// <param name="after">Only changes after this <see cref="KeyspaceChange.Position"/> are returned. With null the watch begins with the next change.</param>
    /// <param name="cancellation">Ends the watch.</param>
    /// <exception cref="CompactedException">
    /// Changes after <paramref name="after"/> are no longer held. Call <see cref="PositionAsync"/>, scan, and watch after that position.
    /// </exception>
    /// <exception cref="ArgumentException"><paramref name="after"/> is not a position in this keyspace.</exception>
    /// <exception cref="Operations.OperationFailedException">The shards did not answer.</exception>
    IAsyncEnumerable<KeyspaceChange> WatchAsync(ReadOnlyMemory<byte> prefix, string? after = null, CancellationToken cancellation = default);
}

/// <summary>One change in a keyspace.</summary>
/// <param name="Change">The change. Its revision counts within the shard key only.</param>
/// <param name="Position">The position of the watch in all shards, from which it can be resumed.</param>
public readonly record struct KeyspaceChange(KeyValueChange Change, string Position);
