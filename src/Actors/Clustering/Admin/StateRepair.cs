using System.IO.Hashing;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Timing;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>Saves the state of the replica on one node, and replaces it by that of another replica.</summary>
internal sealed class StateRepair(ILocalGroups self, IClusterAdmin admin, GroupId group, NodeId target, CancellationToken stop)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>How long the target may be silent. It answers nothing while it applies the log to the new state.</summary>
    private static readonly TimeSpan SilenceLimit = TimeSpan.FromMinutes(1);

    /// <summary>A replica cuts its log only when it has stored its state.</summary>
    private static readonly TimeSpan TrimLimit = TimeSpan.FromMinutes(2);

    private GroupOperations Operations => self.Replication.Find(group).Operations;

    public async Task<BackupInfo> BackupAsync(string cluster, BackupClients? clients, Stream destination)
    {
        var replicas = await admin.StatusAsync(group, stop).ConfigureAwait(false);
        var isAlone = !replicas.Any(ReplicaStatus.Leads) && replicas.Any(replica => replica.Node == target && HasWholeState(replica));
        var nodes = isAlone ? [target] : await RequireReplicasAsync(target).ConfigureAwait(false);
        if (clients is null || self.SettingsOf(group) is not { } settings)
            throw Refused("this node has no copy of the cluster's metadata: ask a node with a data folder");
        var facts = isAlone ? null : await RequireNoRestoreAsync().ConfigureAwait(false);
        var id = XxHash128.HashToUInt128(Encoding.UTF8.GetBytes(settings.Id.Value), facts?.Revision ?? self.Time.GetUtcNow().UtcTicks);
        var frozen = new FrozenReplicas(self, clients, settings.Id, id, nodes, stop);
        StateCursor? next = FrozenReplicas.Start;
        try
        {
            var (machine, revision) = facts is null
                ? await frozen.FreezeAloneAsync(target).ConfigureAwait(false)
                : (facts.StateMachine, await frozen.FreezeAsync().ConfigureAwait(false));
            var time = DateTimeOffset.FromUnixTimeMilliseconds(self.Time.GetUtcNow().ToUnixTimeMilliseconds());
            var info = new BackupInfo(cluster, group.Name, machine, revision, time, 0, 0, 0);
            return await BackupFile.WriteAsync(info, NextChunkAsync, destination, stop).ConfigureAwait(false);
        }
        finally
        {
            await frozen.DropAsync().ConfigureAwait(false);
        }

        async Task<IReadOnlyList<StatePiece>> NextChunkAsync()
        {
            if (next is not { } from)
                return [];
            (var pieces, next) = await frozen.ReadPageAsync(target, from).ConfigureAwait(false);
            return pieces;
        }
    }

    public async Task<GroupCheck> ReplaceAsync(NodeId source)
    {
        if (source == target)
            throw Misuse($"{target} cannot take its own state: name two different nodes");
        await RequireReplicasAsync(target, source).ConfigureAwait(false);
        await RequireNoRestoreAsync().ConfigureAwait(false);
        await RequireRoomAsync(source).ConfigureAwait(false);
        var index = await AppendAsync(Operation.ReplaceState(new ReplacementOrder(target, source))).ConfigureAwait(false);
        await AwaitTargetAsync(index).ConfigureAwait(false);

        var check = await admin.VerifyAsync(group, stop).ConfigureAwait(false);
        if (StateHashOf(target, check) != StateHashOf(source, check))
            throw Incomplete($"{target} still differs from {source}, because the copy broke off or their code gives different results");

        // A replica that is behind a cut gets the state of any other one. So the logs stay while a wrong state is known.
        if (check.Agree)
            await TrimLogsAsync().ConfigureAwait(false);
        return check;
    }

    private static bool HasWholeState(ReplicaStatus replica) => replica.LastIndex > 0 && !replica.HasAny(ReplicaCondition.Restoring);

    private static bool Serves(ReplicaStatus replica) =>
        replica.Role is not (ReplicaRole.Outside or ReplicaRole.OutOfService or ReplicaRole.Joining);

    private static OperationFailedException Incomplete(string reason) =>
        new(Outcome.Unknown, $"{reason}: see the logs of the nodes, and replace the state again");

    private static UInt128 StateHashOf(NodeId node, GroupCheck check) =>
        check.Replicas.FirstOrDefault(replica => replica.Node == node && replica.Check?.Index == check.Index)?.Check!.StateHash
        ?? throw Incomplete($"{node} has not checked its state after the copy");

    private async Task<List<ReplicaStatus>> ServingAsync() =>
        [.. (await admin.StatusAsync(group, stop).ConfigureAwait(false)).Where(Serves)];

    /// <summary>Returns all nodes whose replicas serve.</summary>
    private async Task<List<NodeId>> RequireReplicasAsync(params NodeId[] needed)
    {
        for (var start = self.Time.GetTimestamp(); ; await self.Time.PauseAsync(Pause, stop).ConfigureAwait(false))
        {
            var nodes = (await ServingAsync().ConfigureAwait(false)).ConvertAll(replica => replica.Node);
            if (needed.Except(nodes).ToList() is not [var missing, ..])
                return nodes;
            if (self.Time.GetElapsedTime(start) > GroupOperations.AbsenceLimit)
                throw Refused($"{missing} has no replica of group '{group}' in service: see 'actors status'");
        }
    }

    private async Task<StateFacts> RequireNoRestoreAsync()
    {
        var facts = await Operations.DescribeAsync(looksForKeys: false, stop).ConfigureAwait(false);
        return facts.Restoring is { } restore ? throw Refused(restore.Line) : facts;
    }

    // The size is an estimate. So the target also watches its disk during the copy.
    private async Task RequireRoomAsync(NodeId source)
    {
        if (self.SettingsOf(group) is { } settings && SpaceRule.IsExempt(settings))
            return;
        var replicas = await ServingAsync().ConfigureAwait(false);
        if (replicas.Find(replica => replica.Node == target)?.Space is not { } space)
            return;
        if (replicas.Find(replica => replica.Node == source) is not { } original)
            return;

        // The size of a state is that before compression, so it may be more than its whole volume holds.
        var usedAtSource = original.Space?.Total - original.Space?.Free;
        var needed = Math.Min(original.StateBytes, usedAtSource ?? long.MaxValue);
        if (needed > space.Free - space.Reserve)
        {
            throw Refused(
                $"{target} has no room for a second copy of group '{group}' (about {(needed >> 20) + 1} MiB): {space.Free >> 20} MiB are "
                + $"free, and actors.disk-reserve is {space.Reserve >> 20} MiB; delete data, or enlarge the volume");
        }
    }

    /// <summary>Returns the index of the entry, which may be below its revision.</summary>
    private async Task<long> AppendAsync(Operation operation) =>
        Operation.ReadNumber((await Operations.OperateAsync(operation, stop).ConfigureAwait(false)).Payload);

    private async Task AwaitTargetAsync(long index)
    {
        for (var heardAt = self.Time.GetTimestamp(); ; await self.Time.PauseAsync(Pause, stop).ConfigureAwait(false))
        {
            var status = (await ServingAsync().ConfigureAwait(false)).Find(replica => replica.Node == target);
            if (status is { IsReplacingState: true })
                heardAt = self.Time.GetTimestamp();
            else if (status?.AppliedIndex >= index)
                return;
            if (self.Time.GetElapsedTime(heardAt) > SilenceLimit)
                throw Incomplete($"{target} is down or behind, and has either its old or its new state");
        }
    }

    private async Task TrimLogsAsync()
    {
        var index = await AppendAsync(Operation.TrimLog).ConfigureAwait(false);
        for (var start = self.Time.GetTimestamp(); ; await self.Time.PauseAsync(Pause, stop).ConfigureAwait(false))
        {
            var replicas = await ServingAsync().ConfigureAwait(false);
            if (replicas.Find(replica => replica.AppliedIndex < index || replica.OwesCut) is not { } late)
                return;
            if (self.Time.GetElapsedTime(start) > TrimLimit)
                throw Incomplete($"{target} has its new state, but {late.Node} has not trimmed its log");
        }
    }
}
