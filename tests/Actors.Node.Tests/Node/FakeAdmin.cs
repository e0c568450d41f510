using Actors.Backups;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Tests.NodeTests;

/// <summary>The operations of a node without keyspaces and broadcast groups. The test decides their results.</summary>
internal sealed class FakeAdmin(FakeReplication replication) : IClusterAdmin
{
    public BackupRepository? Backups => null;

    public BackupStatus BackupStatus { get; } = new();

    private IReplication Groups => replication;

    public Task<BackupSummary> BackupAsync(
        BackupRepository target, BackupOptions options, IProgress<BackupProgress>? progress, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<BackupSummary> RestoreAsync(
        BackupRepository source, RestoreOptions options, IProgress<BackupProgress>? progress, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<IReadOnlyList<ReplicaStatus>> StatusAsync(CancellationToken cancellation) => Groups.StatusAsync(TimeSpan.Zero);

    public Task<IReadOnlyList<ReplicaStatus>> StatusAsync(GroupId group, CancellationToken cancellation) =>
        Groups.StatusAsync(group, TimeSpan.Zero);

    public Task<NodeList> NodesAsync(CancellationToken cancellation = default) => throw new NotSupportedException();

    public Task DecommissionAsync(IReadOnlyCollection<NodeId> nodes, bool isDead = false, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public Task<DecommissionProgress> GetDecommissionAsync(NodeId node, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public Task RecommissionAsync(NodeId node, CancellationToken cancellation = default) => throw new NotSupportedException();

    public async Task<ClusterReport> ExamineAsync(GroupId? group, CancellationToken cancellation) => new(
        [new(new NodeId("n1"), NodeState.Active, true), new(new NodeId("n2"), NodeState.Active, true)],
        await (group is { } one ? StatusAsync(one, cancellation) : StatusAsync(cancellation)),
        [],
        []);

    public Task<LossRound> PlanLossesAsync(CancellationToken cancellation) => throw Absent();

    public Task HandOverAsync(GroupId group, NodeId node, CancellationToken cancellation) =>
        RequireAsync(Groups.TransferAsync(group, node, default));

    public Task JoinAsync(GroupId group, NodeId node, CancellationToken cancellation) =>
        RequireAsync(Groups.JoinAsync(group, node, default));

    public Task RemoveAsync(GroupId group, NodeId node, CancellationToken cancellation) =>
        RequireAsync(Groups.RemoveAsync(group, node, default));

    public Task ChangeAsync(GroupId group, ModeChange change, CancellationToken cancellation) =>
        RequireAsync(Groups.ChangeAsync(group, change, default));

    public Task<BackupInfo> BackupAsync(GroupId group, Stream destination, CancellationToken cancellation) =>
        Groups.BackupAsync(group, destination, cancellation);

    public Task<BackupInfo> RestoreAsync(GroupId group, Stream source, CancellationToken cancellation) =>
        Groups.RestoreAsync(group, source, cancellation);

    public Task<GroupCheck> VerifyAsync(GroupId group, CancellationToken cancellation) => Groups.CheckAsync(group, default, cancellation);

    public async Task<LossPlan> PlanLossAsync(GroupId group, NodeId? from, CancellationToken cancellation) =>
        LossPlan.Choose(group, ViewAuthority.Self, await StatusAsync(group, cancellation), from);

    public Task AcceptLossAsync(LossPlan plan, CancellationToken cancellation) =>
        RequireAsync(Groups.AcceptLossAsync(plan.Group, plan.Last));

    public Task<PurgeResult> PurgeAsync(CancellationToken cancellation) => throw Absent();

    public Task JoinBroadcastAsync(GroupId group, NodeId node, CancellationToken cancellation) => throw Absent();

    public Task RemoveFromBroadcastAsync(GroupId group, NodeId node, CancellationToken cancellation) => throw Absent();

    public Task<IReadOnlyList<BacklogItem>> ListBacklogAsync(string name, BacklogList list, int limit, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<long> RunBacklogAsync(string name, BacklogList list, string? id, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<long> DropBacklogAsync(string name, BacklogList list, string? id, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task SplitAsync(GroupId shard, CancellationToken cancellation) => throw Absent();

    public Task MergeAsync(GroupId shard, CancellationToken cancellation) => throw Absent();

    public Task MoveAsync(GroupId shard, NodeId source, NodeId target, CancellationToken cancellation) => throw Absent();

    public Task<string> ExplainAsync(GroupId shard, CancellationToken cancellation) => throw Absent();

    public Task<BalanceStatus> GetBalanceAsync(CancellationToken cancellation) => throw Absent();

    public Task SetBalanceAsync(bool isOn, CancellationToken cancellation) => throw Absent();

    public Task DrainAsync(NodeId node, CancellationToken cancellation) => throw Absent();

    public Task UndrainAsync(NodeId node, CancellationToken cancellation) => throw Absent();

    private static OperationFailedException Absent() => new(Outcome.Failed, "this node cannot do that");

    private static async Task RequireAsync(Task<string> refusal)
    {
        if (await refusal is { Length: > 0 } why)
            throw new OperationFailedException(Outcome.Failed, why);
    }
}
