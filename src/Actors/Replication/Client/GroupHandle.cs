using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication.Operations;

namespace Actors.Replication.Client;

/// <summary>The task-based interface to a <see cref="GroupClient"/>.</summary>
/// <param name="id">The group.</param>
/// <param name="client">Sends a message to the client actor.</param>
/// <param name="replica">Sends a message to the replica on this node. Without a replica, the client actor gets it.</param>
internal sealed class GroupHandle(GroupId id, Action<object> client, Action<object> replica) : IReplicatedGroup
{
    /// <summary>How long the replica on this node may take to report its revision. A replica that is just stopping never does.</summary>
    private static readonly TimeSpan ReplicaPatience = TimeSpan.FromSeconds(1);

    public GroupId Id => id;

    /// <summary>Measures the time-outs of hand-overs and changes.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>How a caller continues after an answer. In a simulation it continues at once, on the only thread.</summary>
    public TaskCreationOptions Continuations { get; init; } = TaskCreationOptions.RunContinuationsAsynchronously;

    /// <summary>The bytes of changes that may wait for a slow watcher before its watch ends.</summary>
    public long WatchBytes { get; init; } = long.MaxValue;

    /// <summary>An operator's requests about the data.</summary>
    public GroupOperations Operations => new(this, client, replica);

    /// <summary>An operator's requests about the members.</summary>
    public GroupOperator Operator => new(this, client);

    public Task<GroupReply> SubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        var done = new TaskCompletionSource<GroupReply>(Continuations);
        var span = UntracedWork.IsRunning ? null : Tracing.StartClient(id);
        client(new Submit(command, token, timeout, Complete) { Trace = span?.Context ?? default });
        return done.Task;

        void Complete(GroupReply reply)
        {
            if (span is not null)
                Tracing.End(span.SetTag("actors.outcome", reply.Outcome.ToString()));
            done.TrySetResult(reply);
        }
    }

    public Task<GroupReply> QueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
    {
        var done = new TaskCompletionSource<GroupReply>(Continuations);
        client(new Query(query, mode, timeout, reply => done.TrySetResult(reply)));
        return done.Task;
    }

    public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => WatchAsync(prefix, after, withPositions: false, cancellation);

    public IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation)
        => WatchAsync(prefix, after, withPositions: true, cancellation);

    private async IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, bool withPositions, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (after is { } index)
            await RequireReachedAsync(index, cancellation).ConfigureAwait(false);
        var buffer = new WatchBuffer(WatchBytes, continuesAtOnce: Continuations is TaskCreationOptions.None);
        replica(new Subscribe(prefix, after, buffer) { WithPositions = withPositions, IsConfirmed = after is not null });
        try
        {
            await foreach (var change in buffer.ReadAllAsync(cancellation).ConfigureAwait(false))
                yield return change;
        }
        finally
        {
            replica(new Unsubscribe(buffer));
        }
    }

    // This node's replica may be behind the replica that reported the index. In that case, ask the whole group.
    private async Task RequireReachedAsync(long index, CancellationToken cancellation)
    {
        var here = new TaskCompletionSource<long>(Continuations);
        replica(new AskRevision(revision => here.TrySetResult(revision)));
        await ((Task)here.Task.WaitAsync(ReplicaPatience, Time, cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        if (here.Task.IsCompleted && index <= await here.Task.ConfigureAwait(false))
            return;
        var present = await Operations.PointAsync(cancellation).ConfigureAwait(false);
        if (index > present)
            throw CompactedException.Ahead(index, present);
    }

    public Task<IReadOnlyList<ReplicaStatus>> StatusAsync(TimeSpan timeout, bool asksAll = false)
    {
        var done = new TaskCompletionSource<IReadOnlyList<ReplicaStatus>>(Continuations);
        client(new CollectStatus(timeout, statuses => done.TrySetResult(statuses)) { AsksAll = asksAll });
        return done.Task;
    }
}
