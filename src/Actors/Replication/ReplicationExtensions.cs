using Actors.Membership;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;

namespace Actors.Replication;

/// <summary>The calls of groups and keyspaces with a cancellation token, and with names and keys as strings.</summary>
/// <remarks>A cancellation ends the waiting. A command that was already sent may still be applied.</remarks>
public static class ReplicationExtensions
{
    /// <inheritdoc cref="IReplication.Group"/>
    public static IReplicatedGroup Group(this IReplication replication, string name) => replication.Group(new GroupId(name));

    /// <inheritdoc cref="IReplication.StatusAsync(TimeSpan)"/>
    public static Task<IReadOnlyList<ReplicaStatus>> StatusAsync(
        this IReplication replication, TimeSpan timeout, CancellationToken cancellation) =>
        Cancellable.RunAsync(() => replication.StatusAsync(timeout), cancellation);

    /// <inheritdoc cref="IReplication.StatusAsync(GroupId, TimeSpan)"/>
    public static Task<IReadOnlyList<ReplicaStatus>> StatusAsync(
        this IReplication replication, GroupId id, TimeSpan timeout, CancellationToken cancellation) =>
        Cancellable.RunAsync(() => replication.StatusAsync(id, timeout), cancellation);

    /// <inheritdoc cref="IReplicatedGroup.SubmitAsync"/>
    public static Task<GroupReply> SubmitAsync(
        this IReplicatedGroup group, ReadOnlyMemory<byte> command, CancellationToken cancellation, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => group.SubmitOwnedAsync(command.ToArray(), token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="IReplicatedGroup.QueryAsync"/>
    public static Task<GroupReply> QueryAsync(
        this IReplicatedGroup group, ReadOnlyMemory<byte> query, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => group.QueryAsync(query.ToArray(), mode, timeout), cancellation);

    /// <inheritdoc cref="IKeyspace.Of"/>
    public static IReplicatedGroup Of(this IKeyspace keyspace, string key) => keyspace.Of(KeyValueText.Bytes(key));

    /// <inheritdoc cref="IKeyspace.PositionAsync"/>
    public static Task<string> PositionAsync(this IKeyspace keyspace, string prefix, CancellationToken cancellation = default) =>
        keyspace.PositionAsync(KeyValueText.Bytes(prefix), cancellation);

    /// <inheritdoc cref="IKeyspace.WatchAsync"/>
    public static IAsyncEnumerable<KeyspaceChange> WatchAsync(
        this IKeyspace keyspace, string prefix, string? after = null, CancellationToken cancellation = default) =>
        keyspace.WatchAsync(KeyValueText.Bytes(prefix), after, cancellation);

    /// <summary>Submits a command without a copy, so its bytes must never change. The token is still copied.</summary>
    internal static Task<GroupReply> SubmitOwnedAsync(
        this IReplicatedGroup group, ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null,
        bool awaitsQuorum = false) => group is GroupHandle handle
            ? handle.SubmitOwnedAsync(command, token, timeout, awaitsQuorum)
            : group.SubmitAsync(command, token, timeout);
}
