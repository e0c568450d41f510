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
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>How long the replica on this node may take to report its revision. A replica that is just stopping never does.</summary>
    private static readonly TimeSpan ReplicaPatience = TimeSpan.FromSeconds(1);

    public GroupId Id => id;

    /// <summary>Measures the time-outs of hand-overs and changes.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>How a caller continues after a status, a hand-over or a change. In a simulation it continues at once, on the only thread.</summary>
    public TaskCreationOptions Continuations { get; init; } = TaskCreationOptions.RunContinuationsAsynchronously;

    /// <summary>The bytes of changes that may wait for a slow watcher before its watch ends.</summary>
    public long WatchBytes { get; init; } = long.MaxValue;

    /// <summary>An operator's requests.</summary>
    public GroupOperations Operations => new(this, client, replica);

    public Task<GroupReply> SubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        var done = new TaskCompletionSource<GroupReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        var span = Tracing.StartClient(id);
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
        var done = new TaskCompletionSource<GroupReply>(TaskCreationOptions.RunContinuationsAsynchronously);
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
        var buffer = new WatchBuffer(WatchBytes);
        replica(new Subscribe(prefix, after, buffer) { WithPositions = withPositions });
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
        var here = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica(new AskRevision(revision => here.TrySetResult(revision)));
        await ((Task)here.Task.WaitAsync(ReplicaPatience, Time, cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        if (here.Task.IsCompleted && index <= await here.Task.ConfigureAwait(false))
            return;
        var present = await Operations.PointAsync(cancellation).ConfigureAwait(false);
        if (index > present)
            throw CompactedException.Ahead(index, present);
    }

    public Task<IReadOnlyList<ReplicaStatus>> StatusAsync(TimeSpan timeout)
    {
        var done = new TaskCompletionSource<IReadOnlyList<ReplicaStatus>>(Continuations);
        client(new CollectStatus(timeout, statuses => done.TrySetResult(statuses)));
        return done.Task;
    }

    /// <summary>Asks the primary to hand over, and waits until the new primary serves. Returns an empty text, or the reason why it did not.</summary>
    public async Task<string> TransferAsync(NodeId target, TimeSpan timeout)
    {
        var start = Time.GetTimestamp();
        var asked = false;
        while (Time.GetElapsedTime(start) < timeout)
        {
            var primary = await LeaderAsync().ConfigureAwait(false);
            if (primary == target)
                return "";
            if (!primary.IsNone && !asked)
            {
                if (await AskLeaderAsync(complete => new Transfer(primary, target, complete), timeout).ConfigureAwait(false) is not { } refusal)
                    break;
                if (refusal.Length > 0)
                    return refusal;
                asked = true;
            }

            await Task.Delay(Pause, Time).ConfigureAwait(false);
        }

        return $"{target} did not become primary of group '{id}' within {timeout.TotalSeconds} s";
    }

    /// <summary>Takes a node into the group, or removes it. Returns an empty text when the change is certain, or the reason why not.</summary>
    public Task<string> ChangeMembersAsync(NodeId node, bool join, TimeSpan timeout) => ChangeAsync((leader, complete) => new ChangeMembers(leader, node, join, complete), timeout);

    /// <summary>Changes the group's mode. Returns an empty text when the change is certain, or the reason why not.</summary>
    public async Task<string> ChangeModeAsync(ModeChange change, TimeSpan timeout)
    {
        var statuses = await StatusAsync(TimeSpan.FromMilliseconds(300)).ConfigureAwait(false);
        if (statuses.FirstOrDefault(s => s is { Mode: null, Role: not (ReplicaRole.Outside or ReplicaRole.OutOfService) }) is { } old)
            return $"{old.Node} runs a version that cannot change group '{id}': upgrade all nodes first";
        if (statuses.FirstOrDefault(s => s is { Mode: not null, HasDirectory: false }) is { } without)
            return $"the directory decides on a change, and {without.Node} has none: set actors.directory.members on all nodes, as in config/change.conf";
        return await ChangeAsync((leader, complete) => new ChangeMode(leader, change, complete), timeout).ConfigureAwait(false);
    }

    private async Task<string> ChangeAsync(Func<NodeId, Action<string>, object> request, TimeSpan timeout)
    {
        for (var start = Time.GetTimestamp(); Time.GetElapsedTime(start) < timeout; await Task.Delay(Pause, Time).ConfigureAwait(false))
        {
            var leader = await LeaderAsync().ConfigureAwait(false);
            if (!leader.IsNone)
            {
                return await AskLeaderAsync(complete => request(leader, complete), timeout).ConfigureAwait(false)
                    ?? $"{leader}, which leads group '{id}', has not answered within {timeout.TotalSeconds} s; the status shows whether the change was made";
            }
        }

        return $"group '{id}' has had no leader for {timeout.TotalSeconds} s";
    }

    private async Task<NodeId> LeaderAsync()
    {
        var statuses = await StatusAsync(TimeSpan.FromMilliseconds(300)).ConfigureAwait(false);
        return statuses.Where(s => s.Role is ReplicaRole.Primary or ReplicaRole.Head).MaxBy(s => s.Epoch)?.Node ?? default;
    }

    /// <summary>Sends an operator's request to the leader. Returns the refusal, which is empty when the leader has accepted. Returns null when no answer came.</summary>
    private async Task<string?> AskLeaderAsync(Func<Action<string>, object> request, TimeSpan timeout)
    {
        var done = new TaskCompletionSource<string>(Continuations);
        client(request(refusal => done.TrySetResult(refusal)));
        return await Task.WhenAny(done.Task, Task.Delay(timeout, Time)).ConfigureAwait(false) == done.Task ? await done.Task.ConfigureAwait(false) : null;
    }
}
