using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>All that an operator can do with a cluster. The HTTP API and the commands of <c>actors</c> use this interface.</summary>
/// <remarks>
/// An operation that fails throws an <see cref="OperationFailedException"/> with one line for a person. Its outcome is <c>Failed</c> for a
/// refusal, <c>Unavailable</c> when nothing was done and a later try may work, and <c>Unknown</c> when it may still happen. A group that
/// this node does not know causes a <see cref="KeyNotFoundException"/>. A cancellation ends the waiting, and takes nothing back.
/// </remarks>
public interface IClusterAdmin
{
    /// <summary>The backups in <c>actors.backup.to</c>, to list, check, make and restore them. Null without that setting.</summary>
    BackupRepository? Backups { get; }

    /// <summary>The last good backup, and what runs now. It needs no quorum.</summary>
    BackupStatus BackupStatus { get; }

    /// <summary>The same with its ages, for which the nodes may be asked for their time.</summary>
    internal Task<BackupStatus> BackupStatusWithAgesAsync() => Task.FromResult(BackupStatus);

    /// <summary>The replicas of all groups and shards. Nodes that do not answer within half a second are missing.</summary>
    Task<IReadOnlyList<ReplicaStatus>> StatusAsync(CancellationToken cancellation = default);

    /// <summary>The replicas of one group. It may also be a group of the cluster itself, such as the directory.</summary>
    Task<IReadOnlyList<ReplicaStatus>> StatusAsync(GroupId group, CancellationToken cancellation = default);

    /// <summary>How many more failures each group survives, and what is stuck. It needs no quorum.</summary>
    /// <param name="group">Null for the whole cluster, with the system groups.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    Task<ClusterReport> ExamineAsync(GroupId? group = null, CancellationToken cancellation = default);

    /// <summary>The nodes of the cluster. It needs no quorum.</summary>
    Task<NodeList> NodesAsync(CancellationToken cancellation = default);

    /// <summary>Begins to move all copies away from these nodes for good. The cluster continues by itself, also after restarts.</summary>
    /// <param name="nodes">The nodes. The call is refused when too few would remain, or too few regions. It may be repeated.</param>
    /// <param name="isDead">True for machines that are gone. Their data folders can never come back.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    Task DecommissionAsync(IReadOnlyCollection<NodeId> nodes, bool isDead = false, CancellationToken cancellation = default);

    /// <summary>Begins to decommission living nodes, even if a keyspace then cannot keep its promise <c>survive = region</c>.</summary>
    Task ForceDecommissionAsync(IReadOnlyCollection<NodeId> nodes, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot force a decommission");

    /// <summary>The regions with their nodes, shards and promises, in the order of their names. It needs no quorum.</summary>
    Task<IReadOnlyList<RegionStatus>> RegionsAsync(CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot list regions");

    /// <summary>Takes its shards from a region, so that its nodes can leave. Its keys are refused until it is opened.</summary>
    /// <remarks>The call is refused when the region has keys, also one that is written meanwhile. It may be repeated.</remarks>
    Task CloseRegionAsync(string region, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot close a region");

    /// <summary>Lets a closed region get shards again when it has enough nodes. It does not wait for that.</summary>
    Task OpenRegionAsync(string region, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot open a region");

    /// <summary>How far a decommission has come. The machine may be turned off only when it is done.</summary>
    Task<DecommissionProgress> GetDecommissionAsync(NodeId node, CancellationToken cancellation = default);

    /// <summary>Takes back a decommission that has not ended. Groups with named members that have moved stay where they are.</summary>
    Task RecommissionAsync(NodeId node, CancellationToken cancellation = default);

    /// <summary>Makes a member the primary, and waits until it serves.</summary>
    Task HandOverAsync(GroupId group, NodeId node, CancellationToken cancellation = default);

    /// <summary>Takes a node into a group. The node becomes a member when it runs and has caught up.</summary>
    Task JoinAsync(GroupId group, NodeId node, CancellationToken cancellation = default);

    /// <summary>Removes a node from a group, until an operator takes it in again.</summary>
    Task RemoveAsync(GroupId group, NodeId node, CancellationToken cancellation = default);

    /// <summary>Takes a node into a broadcast group with agreed views.</summary>
    Task JoinBroadcastAsync(GroupId group, NodeId node, CancellationToken cancellation = default);

    /// <summary>Removes a member from a broadcast group with agreed views.</summary>
    Task RemoveFromBroadcastAsync(GroupId group, NodeId node, CancellationToken cancellation = default);

    /// <summary>Changes the protocol, commit rule, authority or reads of a group while it serves. Every member must be up.</summary>
    Task ChangeAsync(GroupId group, ModeChange change, CancellationToken cancellation = default);

    /// <summary>Writes the state of a group, with every write that was answered before the call. This node needs a replica.</summary>
    Task<BackupInfo> BackupAsync(GroupId group, Stream destination, CancellationToken cancellation = default);

    /// <summary>Puts a backup into an empty group. The stream must be able to seek. A restore that was interrupted continues.</summary>
    /// <exception cref="InvalidDataException">The stream is no backup, or the backup is cut or altered. Nothing was changed.</exception>
    Task<BackupInfo> RestoreAsync(GroupId group, Stream source, CancellationToken cancellation = default);

    /// <summary>Saves groups and keyspaces as they are at one moment. This node writes the files. A cancellation stops it.</summary>
    Task<BackupSummary> BackupAsync(
        BackupRepository target, BackupOptions options, IProgress<BackupProgress>? progress = null,
            CancellationToken cancellation = default);

    /// <summary>Checks a backup, and puts it into empty groups and keyspaces. It creates those that the cluster lacks.</summary>
    /// <remarks>After an interruption they serve nothing, until the same call has completed the restore.</remarks>
    Task<BackupSummary> RestoreAsync(
        BackupRepository source, RestoreOptions options, IProgress<BackupProgress>? progress = null,
            CancellationToken cancellation = default);

    /// <summary>Lets every replica check its log and hash its state, all at one index. Waits at most ten minutes.</summary>
    /// <remarks>If the replicas differ, it then reads their states up to the first <see cref="GroupCheck.Differences"/>.</remarks>
    Task<GroupCheck> VerifyAsync(GroupId group, CancellationToken cancellation = default);

    /// <summary>Writes a backup file with the state of the replica on <paramref name="node"/>, which may differ from the others.</summary>
    /// <remarks>While the group has no leader, it is the state from which an accepted loss would continue.</remarks>
    Task<BackupInfo> BackupReplicaAsync(GroupId group, NodeId node, Stream destination, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot back up a replica");

    /// <summary>Gives the replica on <paramref name="node"/> the state of the one on <paramref name="source"/>. Its log stays.</summary>
    /// <remarks>The old state is lost, so save it first with <see cref="BackupReplicaAsync"/>.</remarks>
    /// <returns>A check in which these two agree. Other replicas may still differ.</returns>
    Task<GroupCheck> ReplaceStateAsync(GroupId group, NodeId node, NodeId source, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot replace a state");

    /// <summary>Removes all deleted and overwritten data from the files of all members. Waits at most an hour.</summary>
    /// <exception cref="OperationFailedException">A node or a projection has not confirmed. The message names each one.</exception>
    Task<PurgeResult> PurgeAsync(CancellationToken cancellation = default);

    /// <summary>Deletes all messages that a topic keeps, or another broadcast group that a log orders.</summary>
    /// <remarks>A listener that lacks some of them gets a gap.</remarks>
    Task EmptyTopicAsync(string name, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot empty a topic");

    /// <summary>Deletes a group or keyspace of <see cref="ClusterReport.Retired"/> with all its data. It takes no other.</summary>
    Task DeleteRetiredAsync(string name, bool isKeyspace = false, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot delete");

    /// <summary>The oldest items in one list of the backlog of a group or keyspace.</summary>
    Task<IReadOnlyList<BacklogItem>> ListBacklogAsync(
        string name, BacklogList list, int limit = 100, CancellationToken cancellation = default);

    /// <summary>Lets all paused, parked or failed items of a group or keyspace run, or the one with an id. Returns their number.</summary>
    Task<long> RunBacklogAsync(string name, BacklogList list, string? id = null, CancellationToken cancellation = default);

    /// <summary>Gives up all paused or parked items, all effects, or the item with an id in any list. Returns their number.</summary>
    Task<long> DropBacklogAsync(string name, BacklogList list, string? id = null, CancellationToken cancellation = default);

    /// <summary>Returns the messages for one group or keyspace to their senders, as if it had refused them. Gives their number.</summary>
    /// <remarks>A target that could be reached may have applied some of them already.</remarks>
    Task<long> ReturnMessagesAsync(
        string name, string target, BacklogList list = BacklogList.Messages, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot return messages");

    /// <summary>Gives up the messages for one group or keyspace, and tells no sender. Returns their number.</summary>
    Task<long> DropMessagesAsync(
        string name, string target, BacklogList list = BacklogList.Messages, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot drop messages");

    /// <summary>Hands the upper half of a shard's places to another shard, and waits for that.</summary>
    Task SplitAsync(GroupId shard, CancellationToken cancellation = default);

    /// <summary>Hands all places of a shard to the shard before it, and waits for that.</summary>
    Task MergeAsync(GroupId shard, CancellationToken cancellation = default);

    /// <summary>Moves a copy of a shard to another node. The old copy leaves when the new one is a member. Balancing must be off.</summary>
    Task MoveAsync(GroupId shard, NodeId source, NodeId target, CancellationToken cancellation = default);

    /// <summary>One line about what happens to the copies of a shard next, or what keeps them where they are.</summary>
    Task<string> ExplainAsync(GroupId shard, CancellationToken cancellation = default);

    /// <summary>Whether the copies of shards move by themselves, and which nodes are drained.</summary>
    Task<BalanceStatus> GetBalanceAsync(CancellationToken cancellation = default);

    /// <summary>Lets the copies of shards move by themselves, or keeps them where they are.</summary>
    Task SetBalanceAsync(bool isOn, CancellationToken cancellation = default);

    /// <summary>Lets the balancer move all copies of shards away from a node. It does not wait for that.</summary>
    Task DrainAsync(NodeId node, CancellationToken cancellation = default);

    /// <summary>Lets a drained node hold shards again.</summary>
    Task UndrainAsync(NodeId node, CancellationToken cancellation = default);

    /// <summary>Chooses how a group that has lost its quorum can continue. Changes nothing.</summary>
    /// <param name="group">The group. The call is refused while a replica of it serves.</param>
    /// <param name="from">Null for the most up-to-date replica. Needed when the group has two histories.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    Task<LossPlan> PlanLossAsync(GroupId group, NodeId? from = null, CancellationToken cancellation = default);

    /// <summary>Plans for the stuck groups that are next: the root, then the directory and the maps, and then all others.</summary>
    /// <remarks>It watches the groups for some seconds. Accept the plans, and call it again until there are none.</remarks>
    Task<LossRound> PlanLossesAsync(CancellationToken cancellation = default);

    /// <summary>Carries out a plan, and waits for a leader. <see cref="LossPlan.Warning"/> says what is lost.</summary>
    /// <remarks>The call is refused when the log of that replica has changed since the plan was made.</remarks>
    Task AcceptLossAsync(LossPlan plan, CancellationToken cancellation = default);
}

/// <summary>The operator's wishes for the copies of shards.</summary>
/// <param name="IsOn">True when the copies move by themselves.</param>
/// <param name="Drained">The nodes that should hold none.</param>
public sealed record BalanceStatus(bool IsOn, IReadOnlyList<NodeId> Drained)
{
    /// <summary>For each drained node, the groups that stay on it: those that are no shards, and shards without another node.</summary>
    public IReadOnlyDictionary<NodeId, IReadOnlyList<GroupId>> Staying { get; init; } = new Dictionary<NodeId, IReadOnlyList<GroupId>>();

    /// <summary>For each drained node, the shards that it still has and that another node can take.</summary>
    public IReadOnlyDictionary<NodeId, IReadOnlyList<GroupId>> Moving { get; init; } = new Dictionary<NodeId, IReadOnlyList<GroupId>>();

    /// <summary>For each drained node, the shards that no running node can take. They are among <see cref="Staying"/>.</summary>
    public IReadOnlyDictionary<NodeId, IReadOnlyList<GroupId>> Blocked { get; init; } = new Dictionary<NodeId, IReadOnlyList<GroupId>>();
}
