using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Replication;

/// <summary>The calls of groups and keyspaces that throw on a failure, or take a cancellation token or strings.</summary>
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

    /// <summary>Submits a command, and returns the reply when the command is committed and applied.</summary>
    /// <inheritdoc cref="IReplicatedGroup.TrySubmitAsync"/>
    /// <exception cref="OperationFailedException">There is no reply. It says whether the command may have been applied.</exception>
    [OverloadResolutionPriority(1)]     // a call that passes 'default' for an option would be ambiguous
    public static Task<GroupAnswer> SubmitAsync(
        this IReplicatedGroup group, ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        AnswerAsync(group.TrySubmitAsync(command, token, timeout));

    /// <inheritdoc cref="SubmitAsync(IReplicatedGroup, ReadOnlyMemory{byte}, ReadOnlyMemory{byte}, TimeSpan?)"/>
    public static Task<GroupAnswer> SubmitAsync(
        this IReplicatedGroup group, ReadOnlyMemory<byte> command, CancellationToken cancellation, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => AnswerAsync(group.SubmitOwnedAsync(command.ToArray(), token.ToArray(), timeout)), cancellation);

    /// <inheritdoc cref="IReplicatedGroup.TryQueryAsync"/>
    /// <exception cref="OperationFailedException">There is no answer.</exception>
    [OverloadResolutionPriority(1)]
    public static Task<GroupAnswer> QueryAsync(
        this IReplicatedGroup group, ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        AnswerAsync(group.TryQueryAsync(query, mode, timeout));

    /// <inheritdoc cref="QueryAsync(IReplicatedGroup, ReadOnlyMemory{byte}, ReadMode, TimeSpan?)"/>
    public static Task<GroupAnswer> QueryAsync(
        this IReplicatedGroup group, ReadOnlyMemory<byte> query, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => AnswerAsync(group.TryQueryAsync(query.ToArray(), mode, timeout)), cancellation);

    /// <inheritdoc cref="IReplicatedGroup.TrySubmitAsync"/>
    public static Task<GroupReply> TrySubmitAsync(
        this IReplicatedGroup group, ReadOnlyMemory<byte> command, CancellationToken cancellation, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => group.SubmitOwnedAsync(command.ToArray(), token.ToArray(), timeout), cancellation);

    /// <inheritdoc cref="IReplicatedGroup.TryQueryAsync"/>
    public static Task<GroupReply> TryQueryAsync(
        this IReplicatedGroup group, ReadOnlyMemory<byte> query, CancellationToken cancellation, ReadMode mode = ReadMode.Linearizable,
        TimeSpan? timeout = null) =>
        Cancellable.RunAsync(() => group.TryQueryAsync(query.ToArray(), mode, timeout), cancellation);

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
            : group.TrySubmitAsync(command, token, timeout);

    /// <summary>A watch that ends when this node's replica starts again or leaves, for a caller that then starts over.</summary>
    internal static IAsyncEnumerable<GroupEvent> WatchReplicaAsync(
        this IReplicatedGroup group, ReadOnlyMemory<byte> prefix, long? after, bool withPositions, CancellationToken cancellation)
    {
        if (group is GroupHandle handle)
            return handle.WatchReplicaAsync(prefix, after, withPositions, cancellation);
        return withPositions ? group.WatchWithPositionsAsync(prefix, after, cancellation) : group.WatchAsync(prefix, after, cancellation);
    }

    private static async Task<GroupAnswer> AnswerAsync(Task<GroupReply> request)
    {
        var reply = (await request.ConfigureAwait(false)).EnsureSuccess();
        return new GroupAnswer(reply.Payload, reply.Index, reply.Age, reply.IsLossy);
    }
}
