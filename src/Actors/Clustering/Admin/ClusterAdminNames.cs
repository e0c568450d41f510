using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>The operations of <see cref="IClusterAdmin"/>, with the names of groups and nodes as strings.</summary>
public static class ClusterAdminNames
{
    /// <inheritdoc cref="IClusterAdmin.StatusAsync(GroupId, CancellationToken)"/>
    public static Task<IReadOnlyList<ReplicaStatus>> StatusAsync(
        this IClusterAdmin admin, string group, CancellationToken cancellation = default) =>
        admin.StatusAsync(new GroupId(group), cancellation);

    /// <inheritdoc cref="IClusterAdmin.ExamineAsync"/>
    public static Task<ClusterReport> ExamineAsync(this IClusterAdmin admin, string group, CancellationToken cancellation = default) =>
        admin.ExamineAsync(new GroupId(group), cancellation);

    /// <inheritdoc cref="IClusterAdmin.DecommissionAsync"/>
    public static Task DecommissionAsync(
        this IClusterAdmin admin, IEnumerable<string> nodes, bool isDead = false, CancellationToken cancellation = default) =>
        admin.DecommissionAsync([.. nodes.Select(node => new NodeId(node))], isDead, cancellation);

    /// <inheritdoc cref="IClusterAdmin.GetDecommissionAsync"/>
    public static Task<DecommissionProgress> GetDecommissionAsync(
        this IClusterAdmin admin, string node, CancellationToken cancellation = default) =>
        admin.GetDecommissionAsync(new NodeId(node), cancellation);

    /// <inheritdoc cref="IClusterAdmin.RecommissionAsync"/>
    public static Task RecommissionAsync(this IClusterAdmin admin, string node, CancellationToken cancellation = default) =>
        admin.RecommissionAsync(new NodeId(node), cancellation);

    /// <inheritdoc cref="IClusterAdmin.HandOverAsync"/>
    public static Task HandOverAsync(this IClusterAdmin admin, string group, string node, CancellationToken cancellation = default) =>
        admin.HandOverAsync(new GroupId(group), new NodeId(node), cancellation);

    /// <inheritdoc cref="IClusterAdmin.JoinAsync"/>
    public static Task JoinAsync(this IClusterAdmin admin, string group, string node, CancellationToken cancellation = default) =>
        admin.JoinAsync(new GroupId(group), new NodeId(node), cancellation);

    /// <inheritdoc cref="IClusterAdmin.RemoveAsync"/>
    public static Task RemoveAsync(this IClusterAdmin admin, string group, string node, CancellationToken cancellation = default) =>
        admin.RemoveAsync(new GroupId(group), new NodeId(node), cancellation);

    /// <inheritdoc cref="IClusterAdmin.JoinBroadcastAsync"/>
    public static Task JoinBroadcastAsync(this IClusterAdmin admin, string group, string node, CancellationToken cancellation = default) =>
        admin.JoinBroadcastAsync(new GroupId(group), new NodeId(node), cancellation);

    /// <inheritdoc cref="IClusterAdmin.RemoveFromBroadcastAsync"/>
    public static Task RemoveFromBroadcastAsync(
        this IClusterAdmin admin, string group, string node, CancellationToken cancellation = default) =>
        admin.RemoveFromBroadcastAsync(new GroupId(group), new NodeId(node), cancellation);

    /// <inheritdoc cref="IClusterAdmin.ChangeAsync"/>
    public static Task ChangeAsync(this IClusterAdmin admin, string group, ModeChange change, CancellationToken cancellation = default) =>
        admin.ChangeAsync(new GroupId(group), change, cancellation);

    /// <inheritdoc cref="IClusterAdmin.BackupAsync(GroupId, Stream, CancellationToken)"/>
    public static Task<BackupInfo> BackupAsync(
        this IClusterAdmin admin, string group, Stream destination, CancellationToken cancellation = default) =>
        admin.BackupAsync(new GroupId(group), destination, cancellation);

    /// <inheritdoc cref="IClusterAdmin.RestoreAsync(GroupId, Stream, CancellationToken)"/>
    public static Task<BackupInfo> RestoreAsync(
        this IClusterAdmin admin, string group, Stream source, CancellationToken cancellation = default) =>
        admin.RestoreAsync(new GroupId(group), source, cancellation);

    /// <inheritdoc cref="IClusterAdmin.BackupReplicaAsync"/>
    public static Task<BackupInfo> BackupReplicaAsync(
        this IClusterAdmin admin, string group, string node, Stream destination, CancellationToken cancellation = default) =>
        admin.BackupReplicaAsync(new GroupId(group), new NodeId(node), destination, cancellation);

    /// <inheritdoc cref="IClusterAdmin.ReplaceStateAsync"/>
    public static Task<GroupCheck> ReplaceStateAsync(
        this IClusterAdmin admin, string group, string node, string source, CancellationToken cancellation = default) =>
        admin.ReplaceStateAsync(new GroupId(group), new NodeId(node), new NodeId(source), cancellation);

    /// <inheritdoc cref="IClusterAdmin.VerifyAsync"/>
    public static Task<GroupCheck> VerifyAsync(this IClusterAdmin admin, string group, CancellationToken cancellation = default) =>
        admin.VerifyAsync(new GroupId(group), cancellation);

    /// <inheritdoc cref="IClusterAdmin.SplitAsync"/>
    public static Task SplitAsync(this IClusterAdmin admin, string shard, CancellationToken cancellation = default) =>
        admin.SplitAsync(new GroupId(shard), cancellation);

    /// <inheritdoc cref="IClusterAdmin.MergeAsync"/>
    public static Task MergeAsync(this IClusterAdmin admin, string shard, CancellationToken cancellation = default) =>
        admin.MergeAsync(new GroupId(shard), cancellation);

    /// <inheritdoc cref="IClusterAdmin.MoveAsync"/>
    public static Task MoveAsync(
        this IClusterAdmin admin, string shard, string source, string target, CancellationToken cancellation = default) =>
        admin.MoveAsync(new GroupId(shard), new NodeId(source), new NodeId(target), cancellation);

    /// <inheritdoc cref="IClusterAdmin.ExplainAsync"/>
    public static Task<string> ExplainAsync(this IClusterAdmin admin, string shard, CancellationToken cancellation = default) =>
        admin.ExplainAsync(new GroupId(shard), cancellation);

    /// <inheritdoc cref="IClusterAdmin.DrainAsync"/>
    public static Task DrainAsync(this IClusterAdmin admin, string node, CancellationToken cancellation = default) =>
        admin.DrainAsync(new NodeId(node), cancellation);

    /// <inheritdoc cref="IClusterAdmin.UndrainAsync"/>
    public static Task UndrainAsync(this IClusterAdmin admin, string node, CancellationToken cancellation = default) =>
        admin.UndrainAsync(new NodeId(node), cancellation);

    /// <inheritdoc cref="IClusterAdmin.PlanLossAsync"/>
    public static Task<LossPlan> PlanLossAsync(
        this IClusterAdmin admin, string group, string? from = null, CancellationToken cancellation = default) =>
        admin.PlanLossAsync(new GroupId(group), from is null ? null : new NodeId(from), cancellation);
}
