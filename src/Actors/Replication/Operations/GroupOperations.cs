using Actors.Membership;
using Actors.Replication.Client;
using Actors.Timing;
using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>An operator's requests to a whole group. They go through the group's client and the replica on this node.</summary>
internal sealed class GroupOperations(GroupHandle group, Action<object> client, Action<object> replica)
{
    /// <summary>How long a step may take before it fails. The client repeats it until then.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>How long to wait for a member that does not answer. A member that leaves service is silent for a moment.</summary>
    public static readonly TimeSpan AbsenceLimit = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private TimeProvider Time => group.Time;

    /// <summary>An index above all writes that were answered before the call.</summary>
    public async Task<long> PointAsync(CancellationToken cancellation) =>
        (await OperateAsync(Operation.Point, cancellation).ConfigureAwait(false)).Index;

    /// <summary>Writes the state of this node's replica, after the replica has applied everything that was answered before the call.</summary>
    public async Task<BackupInfo> BackupAsync(Stream to, CancellationToken cancellation)
    {
        var point = await PointAsync(cancellation).ConfigureAwait(false);
        var frozen = new TaskCompletionSource<(FrozenState State, BackupInfo Info)>(group.Continuations);
        using var atEnd = group.Ended.Register(() => Refuse(GroupHandle.SystemHasEnded));
        replica(new Freeze(point, (state, info) =>
        {
            if (!frozen.TrySetResult((state, info)))
                state.Dispose();
        })
        { Refuse = Refuse });
        if (await Task.WhenAny(frozen.Task, Time.PauseAsync(Patience, cancellation)).ConfigureAwait(false) != frozen.Task)
            Refuse($"the replica on this node has not reached index {point} of group '{group.Id}'; ask another node");
        var (state, info) = await frozen.Task.ConfigureAwait(false);
        using (state)
            return await BackupFile.WriteAsync(info, state, to, cancellation).ConfigureAwait(false);

        void Refuse(string why) => frozen.TrySetException(new OperationFailedException(Outcome.Unavailable, why));
    }

    /// <summary>Checks a whole backup, then appends it to the log chunk by chunk. A restore that was interrupted continues.</summary>
    public async Task<BackupInfo> RestoreAsync(Stream from, CancellationToken cancellation)
    {
        var start = from.Position;
        var (info, id) = await BackupFile.ReadAsync(from, null, cancellation).ConfigureAwait(false);
        var revision = RevisionAfter(info);
        var begin = Operation.BeginFileRestore(id, revision, info.StateMachine);
        var (next, begunAt) = await BeginRestoreAsync(begin, cancellation).ConfigureAwait(false);
        if (info.Group.Name == group.Id.Name)
            await KeepOwnChannelAsync(new RestorePlan(id, begunAt), cancellation).ConfigureAwait(false);
        await DoubtAllTokensAsync(id, cancellation).ConfigureAwait(false);

        from.Position = start;
        var feed = new RestoreFeed(this, id, next, cancellation);
        await BackupFile.ReadAsync(from, (_, pieces) => feed.AddAsync(pieces), cancellation).ConfigureAwait(false);
        await feed.FlushAsync().ConfigureAwait(false);
        var ended = await OperateAsync(Operation.EndRestore(id, info.Chunks, revision), cancellation).ConfigureAwait(false);
        if (Operation.ReadNumber(ended.Payload) != Restore.Complete)
            throw new OperationFailedException(Outcome.Failed, "another restore of the same backup ran at the same time: run the restore again, and it continues from there");
        return info;
    }

    /// <summary>Repeats the step until the earlier keys are removed. Returns the number of the next chunk, and the revision.</summary>
    public async Task<(long Next, long Revision)> BeginRestoreAsync(Operation begin, CancellationToken cancellation)
    {
        while (true)
        {
            var reply = await OperateAsync(begin, cancellation).ConfigureAwait(false);
            var next = Operation.ReadNumber(reply.Payload);
            if (next != Restore.Clearing)
                return (next, reply.Index);
        }
    }

    // A file does not prove that it is of this group, so its revisions say nothing about the writes here.
    private async Task DoubtAllTokensAsync(UInt128 backup, CancellationToken cancellation)
    {
        try
        {
            await new TokenReview(backup, Saved: 0, [], null).RunAsync(this, cancellation).ConfigureAwait(false);
        }
        catch (OperationFailedException e) when (Applier.UnknownOperation.Matches(e.Message))
        {
            // The group is below the level of reviews.
        }
    }

    // The file has both ends of the messages that the group sends to itself.
    private async Task KeepOwnChannelAsync(RestorePlan plan, CancellationToken cancellation)
    {
        try
        {
            await OperateAsync(plan.WithTargets([group.Id.Name.Value]).ToOperation(), cancellation).ConfigureAwait(false);
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            // The group is below the level of plans, and gives each channel a new id.
        }
    }

    /// <summary>The revision from which the group continues after a restore: the microseconds since 1970. The original group may have used the revisions that follow the backup's.</summary>
    /// <remarks>The first and the last entry of a restore both contain it. Groups at the first level read it from the first entry, all others from the last one.</remarks>
    private static long RevisionAfter(BackupInfo backup)
    {
        var now = TimeProvider.System.GetUtcNow();
        return now >= backup.Time
            ? RevisionJumps.AfterRestore(backup.Index, now)
            : throw new OperationFailedException(Outcome.Failed, $"the clock of this node says {now:u}, and the backup is of {backup.Time:u}: correct the clock first, because it sets the revisions of writes after the restore");
    }

    /// <summary>Asks all replicas to check log and state at one index, and waits for those that can be reached.</summary>
    public async Task<GroupCheck> CheckAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var index = (await OperateAsync(Operation.Check, cancellation).ConfigureAwait(false)).Index;
        for (var start = Time.GetTimestamp(); ; await Time.PauseAsync(Pause, cancellation).ConfigureAwait(false))
        {
            var all = await group.StatusAsync(TimeSpan.FromMilliseconds(500)).ConfigureAwait(false);
            List<ReplicaStatus> replicas = [.. all.Where(r => r.Role is not ReplicaRole.Outside)];
            var isComplete = replicas.SelectMany(r => r.Members.Concat(r.Learners)).All(node => replicas.Any(r => r.Node == node));
            var haveLooked = replicas.All(r => r.Check?.Index >= index || CannotCheck(r, index));
            var elapsed = Time.GetElapsedTime(start);
            if ((haveLooked && (isComplete || elapsed > AbsenceLimit)) || elapsed > timeout)
                return await EndAlarmIfEqualAsync(new GroupCheck(index, replicas), cancellation).ConfigureAwait(false);
        }
    }

    private static bool CannotCheck(ReplicaStatus replica, long index) =>
        replica.Role is ReplicaRole.OutOfService or ReplicaRole.Joining || replica.RecoveredRevision >= index;

    // Running hashes stay different after the keys have been overwritten alike.
    private async Task<GroupCheck> EndAlarmIfEqualAsync(GroupCheck check, CancellationToken cancellation)
    {
        var done = check.Replicas.Where(replica => replica.Check?.Index == check.Index).ToList();
        var nodes = check.Replicas.SelectMany(replica => replica.Nodes.Concat(replica.Members).Concat(replica.Learners));
        var isComplete = !nodes.Except(done.Select(replica => replica.Node)).Any();
        var hasAlarm = done.Exists(replica => replica.Divergence.Length > 0);
        if (hasAlarm && isComplete && check.Agree)
            await OperateAsync(Operation.ResetHash(done[0].Check!.LogHash), cancellation).ConfigureAwait(false);
        return check;
    }

    /// <summary>Appends the steps of a purge, and returns the index of the last one. Each replica then erases its own files.</summary>
    public Task<long> BeginPurgeAsync(CancellationToken cancellation) => BeginPurgeAsync(Operation.Purge, cancellation);

    /// <param name="stepAt">Makes the step for a cursor.</param>
    public async Task<long> BeginPurgeAsync(Func<ReadOnlyMemory<byte>, Operation> stepAt, CancellationToken cancellation)
    {
        var step = default(PurgeStep);
        while (step.Point is null)
        {
            if (step.Waits)
                await Time.PauseAsync(PurgeStep.Pause, cancellation).ConfigureAwait(false);
            var operation = stepAt(step.Next);
            step = PurgeStep.Decode((await OperateAsync(operation, cancellation, AbsenceLimit).ConfigureAwait(false)).Payload);
        }

        return step.Point.Value.Index;
    }

    /// <summary>A revision that no group has reached by this time.</summary>
    public static long RevisionAt(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>Commits a deletion, or the question for one. Returns the revision, or null when the group cannot commit it now.</summary>
    /// <remarks>A refusal is tried again too, because a group that has just begun reaches the level of deletions within moments.</remarks>
    public async Task<long?> DeleteAsync(OperationKind kind, int generation, CancellationToken cancellation)
    {
        var operation = kind is OperationKind.Delete ? Operation.Delete(generation) : Operation.MayDelete(generation);
        for (var start = Time.GetTimestamp(); AbsenceLimit - Time.GetElapsedTime(start) is { Ticks: > 0 } left;)
        {
            var reply = await SubmitAsync(operation, left).ConfigureAwait(false);
            if (reply.Outcome is Outcome.Ok || Applier.Deleted.Matches(reply.Error))
                return reply.Index;
            await Time.PauseAsync(Pause, cancellation).ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>Waits some seconds for a leader, and for the level that a new group reaches within moments.</summary>
    public async Task<StateFacts> DescribeAsync(bool looksForKeys, CancellationToken cancellation)
    {
        var (describe, limit) = (Operation.Describe(looksForKeys), 2 * AbsenceLimit);
        for (var start = Time.GetTimestamp(); ; await Time.PauseAsync(Pause, cancellation).ConfigureAwait(false))
        {
            var reply = await SubmitAsync(describe, limit).WaitAsync(cancellation).ConfigureAwait(false);
            if (reply.Outcome is Outcome.Ok)
                return StateFacts.Of(reply);
            if (Time.GetElapsedTime(start) >= limit)
                throw new OperationFailedException(Outcome.Unavailable, WhyFailed(group.Id, reply.Error));
        }
    }

    /// <summary>One line for a person about an operation that a group has not carried out.</summary>
    public static string WhyFailed(GroupId name, string error) => Applier.UnknownOperation.Matches(error)
        ? $"group '{name}' needs all its nodes up with {VersionNames.Own}"
        : $"group '{name}' is down ({error})";

    public Task<GroupReply> SubmitAsync(Operation operation, TimeSpan? timeout)
    {
        var done = group.NewRequest();
        client(new Submit(operation.Encode(), default, timeout, done.Complete, IsOperation: true));
        return done.Task;
    }

    // A step may be repeated without harm, so a step with an unknown result is sent again.
    public async Task<GroupReply> OperateAsync(Operation operation, CancellationToken cancellation, TimeSpan? patience = null)
    {
        var outcome = Outcome.Unavailable;
        for (var start = Time.GetTimestamp(); ; await Time.PauseAsync(Pause, cancellation).ConfigureAwait(false))
        {
            var reply = await SubmitAsync(operation, null).WaitAsync(cancellation).ConfigureAwait(false);
            if (reply.Outcome is Outcome.Ok)
                return reply;
            outcome = reply.Outcome.After(outcome);
            if (!reply.Outcome.MayRetry(isIdempotent: true) || Time.GetElapsedTime(start) > (patience ?? Patience))
                throw new OperationFailedException(outcome, reply.Error);
        }
    }
}
