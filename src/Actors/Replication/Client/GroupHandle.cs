using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Timing;

namespace Actors.Replication.Client;

/// <summary>The task-based interface to a <see cref="GroupClient"/>.</summary>
/// <param name="id">The group.</param>
/// <param name="client">Sends a message to the client actor.</param>
/// <param name="replica">Sends a message to the replica on this node. Without a replica, the client actor gets it.</param>
internal sealed class GroupHandle(GroupId id, Action<object> client, Action<object> replica) : IReplicatedGroup
{
    public const string SystemHasEnded = "the actor system has ended";

    private const string InterruptedWatch =
        "the watch was interrupted before its first change, and may have missed some: watch after a revision, so that it can resume";

    /// <summary>A client that stops answers all calls that it has taken. So the others were never sent.</summary>
    private static readonly GroupReply NotSent = new(Outcome.Unavailable, default, 0, default, SystemHasEnded);

    /// <summary>How long the replica on this node may take to report its revision. A replica that is just stopping never does.</summary>
    private static readonly TimeSpan ReplicaPatience = TimeSpan.FromSeconds(1);

    /// <summary>A replica that is just stopping ends each new watch at once.</summary>
    private static readonly TimeSpan ResumePause = TimeSpan.FromMilliseconds(100);

    public GroupId Id => id;

    /// <summary>Measures the time-outs of hand-overs and changes.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>How a caller continues after an answer. In a simulation it continues at once, on the only thread.</summary>
    public TaskCreationOptions Continuations { get; init; } = TaskCreationOptions.RunContinuationsAsynchronously;

    /// <summary>Cancelled when the actors have stopped. It ends all calls.</summary>
    public CancellationToken Ended { get; init; }

    /// <summary>The bytes of changes that may wait for a slow watcher before its watch ends.</summary>
    public long WatchBytes { get; init; } = long.MaxValue;

    /// <summary>An operator's requests about the data.</summary>
    public GroupOperations Operations => new(this, client, replica);

    /// <summary>An operator's requests about the members.</summary>
    public GroupOperator Operator => new(this, client);

    public PendingCall<GroupReply> NewRequest() => new(NotSent, Continuations, Ended);

    /// <exception cref="OperationFailedException">The actor system has ended.</exception>
    public void RequireRunning()
    {
        if (Ended.IsCancellationRequested)
            throw new OperationFailedException(Outcome.Unavailable, SystemHasEnded);
    }

    // The log and the messages to other replicas keep the bytes after the call has ended.
    public Task<GroupReply> TrySubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        SubmitOwnedAsync(command.ToArray(), token, timeout);

    /// <inheritdoc cref="ReplicationExtensions.SubmitOwnedAsync"/>
    public Task<GroupReply> SubmitOwnedAsync(
        ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token, TimeSpan? timeout, bool awaitsQuorum = false)
    {
        var done = NewRequest();
        var span = UntracedWork.IsRunning ? null : Tracing.StartClient(id);
        var caused = CausedWrites.NoteCall();
        client(new Submit(command, token.ToArray(), timeout, Complete) { Trace = span?.Context ?? default, AwaitsQuorum = awaitsQuorum });
        return done.Task;

        void Complete(GroupReply reply)
        {
            if (span is not null)
                Tracing.End(span.SetTag("actors.outcome", reply.Outcome.ToString()));
            if (reply.Outcome.IsNotApplied())
                caused?.NoteHarmless();
            done.Complete(reply);
        }
    }

    public Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
    {
        var done = NewRequest();
        client(new Query(query.ToArray(), mode, timeout, done.Complete));
        return done.Task;
    }

    public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => WatchAsync(prefix, after, withPositions: false, cancellation);

    public IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation)
        => WatchAsync(prefix, after, withPositions: true, cancellation);

    private async IAsyncEnumerable<GroupEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix, long? after, bool withPositions, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // The changes of an unfinished command that the caller has got. A resumed watch begins with that whole command.
        var passed = 0;
        while (true)
        {
            await foreach (var change in WatchReplicaAsync(prefix, after, withPositions, cancellation).Skip(passed).ConfigureAwait(false))
            {
                passed = change.More ? passed + 1 : 0;
                after = change.More ? change.Index - 1 : change.Index;
                yield return change;
            }

            RequireRunning();
            if (after is null)
                throw new OperationFailedException(Outcome.Unavailable, $"group '{id}': {InterruptedWatch}");
            await Task.Delay(ResumePause, Time, cancellation).ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="ReplicationExtensions.WatchReplicaAsync"/>
    public async IAsyncEnumerable<GroupEvent> WatchReplicaAsync(
        ReadOnlyMemory<byte> prefix, long? after, bool withPositions, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (after is { } index)
            await RequireReachedAsync(index, cancellation).ConfigureAwait(false);
        var buffer = new WatchBuffer(WatchBytes, continuesAtOnce: Continuations is TaskCreationOptions.None);
        replica(new Subscribe(prefix.ToArray(), after, buffer) { WithPositions = withPositions, IsConfirmed = after is not null });
        RequireRunning();
        using var atEnd = Ended.Register(() => buffer.TryComplete());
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
        var here = new PendingCall<long>(0, Continuations, Ended);
        replica(new AskRevision(here.Complete));
        await ((Task)here.Task.WaitAsync(ReplicaPatience, Time, cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        here.Complete(-1);      // without an answer
        cancellation.ThrowIfCancellationRequested();
        if (index <= await here.Task.ConfigureAwait(false))
            return;
        var present = await Operations.PointAsync(cancellation).ConfigureAwait(false);
        if (index > present)
            throw CompactedException.Ahead(index, present);
    }

    public Task<IReadOnlyList<ReplicaStatus>> StatusAsync(TimeSpan timeout, bool asksAll = false)
    {
        var done = new PendingCall<IReadOnlyList<ReplicaStatus>>([], Continuations, Ended);
        client(new CollectStatus(timeout, done.Complete) { AsksAll = asksAll });
        return done.Task;
    }
}
