using Actors.Membership;
using Actors.Replication.Client;

namespace Actors.Replication.Operations;

/// <summary>An operator's requests about the members of a group. A failure is an <see cref="OperationFailedException"/>.</summary>
/// <param name="group">The group.</param>
/// <param name="client">Sends a message to the client actor.</param>
internal sealed class GroupOperator(GroupHandle group, Action<object> client)
{
    /// <summary>The client's answer to a request that was sent, and that it no longer waits for.</summary>
    public const string Replaced = "another request of an operator has replaced this one";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan StatusLimit = TimeSpan.FromMilliseconds(300);

    private TimeProvider Time => group.Time;

    /// <summary>Asks the primary to hand over, and waits until the new primary serves.</summary>
    public async Task HandOverAsync(NodeId target, TimeSpan timeout, CancellationToken cancellation)
    {
        var (start, asked) = (Time.GetTimestamp(), false);
        var late = $"{target} did not become primary of group '{group.Id}' within {timeout.TotalSeconds} s";
        for (; Time.GetElapsedTime(start) < timeout; await Task.Delay(Pause, Time, cancellation).ConfigureAwait(false))
        {
            var primary = await LeaderAsync(cancellation).ConfigureAwait(false);
            if (primary == target)
                return;
            if (primary.IsNone || asked)
                continue;
            await AskAsync(complete => new Transfer(primary, target, complete), timeout, late, cancellation).ConfigureAwait(false);
            asked = true;
        }

        throw new OperationFailedException(asked ? Outcome.Unknown : Outcome.Unavailable, late);
    }

    /// <summary>Takes a node into the group, or removes it. Ends when the change is certain.</summary>
    public Task ChangeMembersAsync(NodeId node, bool join, TimeSpan timeout, CancellationToken cancellation) =>
        AskLeaderAsync((leader, complete) => new ChangeMembers(leader, node, join, complete), timeout, cancellation);

    /// <summary>Changes the group's mode. Ends when the change is certain.</summary>
    public async Task ChangeModeAsync(ModeChange change, TimeSpan timeout, CancellationToken cancellation)
    {
        var statuses = await group.StatusAsync(StatusLimit).ConfigureAwait(false);
        if (statuses.FirstOrDefault(s => s is { Mode: null, Role: not (ReplicaRole.Outside or ReplicaRole.OutOfService) }) is { } old)
            throw Refused($"{old.Node} runs a version that cannot change group '{group.Id}': upgrade all nodes first");
        if (statuses.FirstOrDefault(s => s is { Mode: not null, HasDirectory: false }) is { } without)
        {
            throw Refused($"the directory decides on a change, and {without.Node} has none: "
                + "set actors.directory.members on all nodes, as in config/change.conf");
        }

        await AskLeaderAsync((leader, complete) => new ChangeMode(leader, change, complete), timeout, cancellation).ConfigureAwait(false);
    }

    /// <summary>Lets the group continue from the replica of <paramref name="node"/> alone. Ends when that decision is durable.</summary>
    public Task AcceptLossAsync(NodeId node, LogPosition last, CancellationToken cancellation) => AskAsync(
        complete => new ContinueFrom(node, last, complete),
        GroupOperations.AbsenceLimit,
        $"the replica on {node} has not answered within {GroupOperations.AbsenceLimit.TotalSeconds} s",
        cancellation);

    /// <summary>Lets the group continue on this node from its first entry. Ends when that decision is durable.</summary>
    public Task RebuildAsync(BareStart start, CancellationToken cancellation) => AskAsync(
        complete => new AcceptLoss(start.First.Position, complete) { Start = start },
        GroupOperations.AbsenceLimit,
        $"the replica has not answered within {GroupOperations.AbsenceLimit.TotalSeconds} s",
        cancellation);

    /// <summary>The primary or head; none while no replica says that it leads.</summary>
    public async Task<NodeId> LeaderAsync(CancellationToken cancellation)
    {
        var statuses = await group.StatusAsync(StatusLimit).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        return ReplicaStatus.LeaderIn(statuses)?.Node ?? default;
    }

    public static OperationFailedException Refused(string why) => new(Outcome.Failed, why);

    public static OperationFailedException Misuse(string why) => new(Outcome.Failed, why) { IsMisuse = true };

    private async Task AskLeaderAsync(Func<NodeId, Action<string>, object> request, TimeSpan timeout, CancellationToken cancellation)
    {
        var start = Time.GetTimestamp();
        for (; Time.GetElapsedTime(start) < timeout; await Task.Delay(Pause, Time, cancellation).ConfigureAwait(false))
        {
            var leader = await LeaderAsync(cancellation).ConfigureAwait(false);
            if (leader.IsNone)
                continue;
            var late = $"{leader}, which leads group '{group.Id}', has not answered within {timeout.TotalSeconds} s; "
                + "the status shows whether the change was made";
            await AskAsync(complete => request(leader, complete), timeout, late, cancellation).ConfigureAwait(false);
            return;
        }

        throw new OperationFailedException(Outcome.Unavailable, $"group '{group.Id}' has had no leader for {timeout.TotalSeconds} s");
    }

    private async Task AskAsync(Func<Action<string>, object> request, TimeSpan timeout, string late, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        group.RequireRunning();
        var done = new TaskCompletionSource<string>(group.Continuations);
        using var atEnd = group.Ended.Register(
            () => done.TrySetException(new OperationFailedException(Outcome.Unknown, GroupHandle.SystemHasEnded)));
        client(request(refusal => done.TrySetResult(refusal)));
        try
        {
            if (await done.Task.WaitAsync(timeout, Time, cancellation).ConfigureAwait(false) is { Length: > 0 } refusal)
                throw new OperationFailedException(refusal is Replaced ? Outcome.Unknown : Outcome.Failed, refusal);
        }
        catch (TimeoutException)
        {
            throw new OperationFailedException(Outcome.Unknown, late);
        }
    }
}
