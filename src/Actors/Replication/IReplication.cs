using System.ComponentModel;
using Actors.Membership;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Replication;

/// <summary>The role of a replica in its group.</summary>
public enum ReplicaRole : byte
{
    /// <summary>Not a member: empty, kicked, or waiting to be taken in.</summary>
    Joining = 0,

    /// <summary>Receives the log, and counts in no quorum.</summary>
    Learner = 1,

    /// <summary>A member that follows the primary.</summary>
    Backup = 2,

    /// <summary>A member that asks for votes.</summary>
    Candidate = 3,

    /// <summary>Orders the entries and answers the clients.</summary>
    Primary = 4,

    /// <summary>Taken out after damage or a broken invariant; its data is kept for repair.</summary>
    OutOfService = 5,

    /// <summary>The first member of a chain: orders the entries.</summary>
    Head = 6,

    /// <summary>A member of a chain between head and tail: makes durable and forwards.</summary>
    Middle = 7,

    /// <summary>The last member of a chain: commits, and answers the clients.</summary>
    Tail = 8,

    /// <summary>A member of a view that not all members have joined yet. It serves nothing until they have.</summary>
    Sealed = 9,

    /// <summary>Its node does not belong to the group. An operator can take it in.</summary>
    Outside = 10,
}

/// <summary>The status that one replica reports.</summary>
/// <param name="Group">Its group.</param>
/// <param name="Node">Its node.</param>
/// <param name="Role">Its role.</param>
/// <param name="Epoch">The highest epoch that it has promised.</param>
/// <param name="CommitIndex">The highest index that it knows to be committed.</param>
/// <param name="AppliedIndex">The highest index in its state.</param>
/// <param name="LastIndex">The last index of its log.</param>
/// <param name="Primary">The primary that it follows, or none.</param>
/// <param name="Members">The members of its newest view, in order.</param>
/// <param name="Learners">The learners of its newest view, in order.</param>
/// <param name="Fault">The reason why it is out of service, or that its disk hangs; empty otherwise.</param>
/// <param name="Labels">Texts that the node reports, such as <c>pid</c> and <c>http</c>; see <see cref="ReplicationEnvironment.Labels"/>.</param>
public sealed record ReplicaStatus(
    GroupId Group,
    NodeId Node,
    ReplicaRole Role,
    Epoch Epoch,
    long CommitIndex,
    long AppliedIndex,
    long LastIndex,
    NodeId Primary,
    IReadOnlyList<NodeId> Members,
    IReadOnlyList<NodeId> Learners,
    string Fault,
    IReadOnlyDictionary<string, string> Labels)
{
    /// <summary>A condition that an operator should know about, in one line, such as a restore that is not complete. Empty when there is none.</summary>
    public string Condition { get; init; } = "";

    /// <summary>True while the replica fetches the state of another one, on an operator's order.</summary>
    internal bool IsReplacingState { get; init; }

    /// <summary>True while the log has entries that no later member may apply.</summary>
    internal bool OwesCut { get; init; }

    /// <summary>Names the followers that differ from this replica, with the indexes. Usually empty.</summary>
    /// <remarks>It is no <see cref="Condition"/>, because health checks must not act on it.</remarks>
    internal string Divergence { get; init; } = "";

    /// <summary>The result of the last check of this replica's log and state; null when this run has made none.</summary>
    public ReplicaCheck? Check { get; init; }

    /// <summary>The epoch of the last entry of its log. To see which replica's log is ahead, compare this first and <see cref="LastIndex"/> second.</summary>
    public Epoch LastEpoch { get; init; }

    /// <summary>The positions at which the group went on without lost entries, oldest first. At most the 32 latest are kept.</summary>
    public IReadOnlyList<Loss> Losses { get; init; } = [];

    /// <summary>About how many bytes the group's state takes in this node's store, before compression.</summary>
    public long StateBytes { get; init; }

    /// <summary>How many log entries the replica has committed per second, since an earlier status at least a second ago.</summary>
    public double EntriesPerSecond { get; init; }

    /// <summary>True when answered writes may be lost (see <see cref="GroupSettings.IsLossy"/>).</summary>
    public bool IsLossy { get; init; }

    /// <summary>The nodes that belong to the group. Those that are not in <see cref="Members"/> come back by themselves. Empty from a version that does not report them.</summary>
    public IReadOnlyList<NodeId> Nodes { get; init; } = [];

    /// <summary>The mode in which the replica runs. Null from a node without a working replica, and from a version that does not report it.</summary>
    public GroupMode? Mode { get; init; }

    /// <summary>True when the replica's node is configured with a directory. Reported together with <see cref="Mode"/>.</summary>
    internal bool HasDirectory { get; init; }

    internal ReplicaLoad Load { get; init; }

    internal ReplicaCondition Conditions { get; init; }

    /// <summary>Null from a store without a volume.</summary>
    internal Storage.VolumeSpace? Space { get; init; }

    /// <summary>What a sync of the node's disk takes at present. Null before the first one.</summary>
    internal TimeSpan? SyncTime { get; init; }

    /// <summary>The <see cref="Members"/> that writes do not wait for. They vote, but may lack answered writes.</summary>
    internal IReadOnlyList<NodeId> Trailing { get; init; } = [];

    internal Execution Execution { get; init; }

    /// <summary>How much of another replica's <see cref="StateBytes"/> has arrived. Null without a state transfer.</summary>
    internal long? FetchedBytes { get; init; }

    /// <summary>The revision after the replica's last start or state transfer. It makes no check up to there.</summary>
    internal long RecoveredRevision { get; init; }

    /// <summary>The group's <see cref="GroupLevel"/>. Null without a working replica.</summary>
    internal int? Level { get; init; }

    /// <summary>The highest <see cref="GroupLevel"/> that the node's program knows.</summary>
    internal int HighestLevel { get; init; } = GroupLevel.Newest;

    /// <summary>The node's <see cref="IStateMachine.HighestLevel"/>; null when it does not report it.</summary>
    internal int? HighestMachineLevel { get; init; }

    /// <summary>The level of the state machine in the group. From a node outside the group, the highest level that it knows.</summary>
    internal int MachineLevel { get; init; } = GroupLevel.First;

    /// <summary>Null from a replica that is out of service.</summary>
    internal PurgeStatus? Purge { get; init; }

    /// <summary>The messages and timers that wait. Null when there are none, and from a replica that does not lead.</summary>
    public BacklogStatus? Backlog { get; init; }

    /// <summary>The node's wall clock at this answer. Reported together with <see cref="Purge"/>.</summary>
    internal DateTimeOffset? WallClock { get; init; }

    /// <summary>The time from the question to this answer, at the node that asked.</summary>
    internal TimeSpan RoundTrip { get; init; }

    internal bool HasAny(ReplicaCondition conditions) => (Conditions & conditions) != 0;

    internal static bool Leads(ReplicaStatus replica) => replica.Role is ReplicaRole.Primary or ReplicaRole.Head;

    /// <summary>The primary or head with the highest epoch; null when no replica says that it leads.</summary>
    internal static ReplicaStatus? LeaderIn(IEnumerable<ReplicaStatus> replicas) => replicas.Where(Leads).MaxBy(each => each.Epoch);
}

/// <summary>The work of one run of a replica so far: answered reads, bytes of applied entries, and its syncs with their whole time.</summary>
internal readonly record struct ReplicaLoad(long Reads, long EntryBytes, long Syncs, TimeSpan SyncTime);

/// <summary>What a node says about deleted data of one group.</summary>
/// <param name="Index">The index of the group's last purge, once this node has completed it; otherwise 0.</param>
/// <param name="Failure">The reason why this node could not complete it; otherwise empty.</param>
/// <param name="HasData">False for a node that has never held the group.</param>
/// <param name="Aside">The number of entries that the replica has put aside after an accepted loss.</param>
internal sealed record PurgeStatus(long Index, string Failure, bool HasData, long Aside);

/// <summary>A group went on without entries that were in its log, because an operator accepted the loss. A lossy group also does so after a failover or a start of all its nodes.</summary>
/// <param name="At">The entry with which the group went on.</param>
/// <param name="AtLeast">The number of entries of a lossy group that are known to be lost: answered writes and opened sessions. There may be more.</param>
public readonly record struct Loss(LogPosition At, long AtLeast);

/// <summary>The replicated groups of this node, for applications.</summary>
/// <remarks><see cref="Clustering.IClusterAdmin"/> has all operations of an operator.</remarks>
public interface IReplication
{
    /// <summary>This node's name.</summary>
    NodeId Node { get; }

    /// <summary>The groups of the configuration and those that were created later, by name.</summary>
    IReadOnlyCollection<GroupId> Groups { get; }

    /// <summary>The client of a group. Every call returns the same object, which refuses all requests after a deletion.</summary>
    /// <exception cref="KeyNotFoundException">No such group is known.</exception>
    IReplicatedGroup Group(GroupId id);

    /// <summary>The names of the keyspaces of the configuration, and of those that were created later.</summary>
    IReadOnlyCollection<string> Keyspaces => [];

    /// <summary>The client of a keyspace. Every call returns the same object, which refuses all requests after a deletion.</summary>
    /// <exception cref="KeyNotFoundException">No such keyspace is known.</exception>
    IKeyspace Keyspace(string name) => throw new KeyNotFoundException($"no keyspace '{name}' is known on {Node}");

    /// <summary>The map of a group or keyspace with the state machine <c>key-value</c>.</summary>
    /// <exception cref="KeyNotFoundException">No such map is known. A client node says so in the results of the requests.</exception>
    KeyValueClient KeyValue(string name) => new(Keyspaces.Contains(name) ? Keyspace(name).Keys : Group(new GroupId(name)));

    /// <summary>The status of the replicas on all reachable nodes, also of those that hold shards. Nodes that do not answer within <paramref name="timeout"/> are missing.</summary>
    Task<IReadOnlyList<ReplicaStatus>> StatusAsync(TimeSpan timeout);

    /// <summary>The status of one group. It may also be a group that the project keeps for itself, such as <see cref="GroupSettings.Directory"/>.</summary>
    /// <exception cref="KeyNotFoundException">No such group is known.</exception>
    Task<IReadOnlyList<ReplicaStatus>> StatusAsync(GroupId id, TimeSpan timeout);

    /// <summary>Asks the group's primary to hand over to <paramref name="target"/>. Returns an empty text when the primary does so, or else the reason.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<string> TransferAsync(GroupId id, NodeId target, TimeSpan timeout);

    /// <summary>
    /// Takes a node into the group. The node becomes a member when it runs and has caught up. Returns an empty text, or the reason why the node cannot join.
    /// A node that was kicked comes back by itself. This call is for a node that never was a member, or that was removed.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<string> JoinAsync(GroupId id, NodeId node, TimeSpan timeout);

    /// <summary>Removes a node from the group until an operator takes it in again. Returns an empty text when the removal is certain, or the reason why it was refused.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<string> RemoveAsync(GroupId id, NodeId node, TimeSpan timeout);

    /// <summary>Changes the protocol, commit rule, authority or reads of a group while it serves. The cluster needs a directory, and every member must be up.</summary>
    /// <returns>An empty text when the group has the new mode, or else the reason.</returns>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<string> ChangeAsync(GroupId id, ModeChange change, TimeSpan timeout) => Task.FromResult($"{GetType().Name} cannot change a group");

    /// <summary>Writes a backup: the state of the group at one index, with every write that was answered before the call. The group serves clients meanwhile.</summary>
    /// <param name="id">The group.</param>
    /// <param name="to">The stream, which is written from its present position on. After an exception its content is no backup.</param>
    /// <param name="cancellation">Stops the backup.</param>
    /// <exception cref="OperationFailedException">The group or this node's replica did not answer.</exception>
    Task<BackupInfo> BackupAsync(GroupId id, Stream to, CancellationToken cancellation);

    /// <summary>
    /// Puts a backup, perhaps of another cluster, into an empty group. The group serves nothing until the restore is complete, and its status says so. When the same restore is started
    /// again, it continues.
    /// </summary>
    /// <param name="id">The group.</param>
    /// <param name="from">The stream, which is read twice from its present position to its end, so it must be able to seek. Nothing changes before the whole backup is checked.</param>
    /// <param name="cancellation">Stops the restore, and leaves the group partly restored.</param>
    /// <exception cref="InvalidDataException">The stream is no backup, or the backup is cut or altered. Nothing was changed.</exception>
    /// <exception cref="OperationFailedException">With the outcome Failed, the group is not empty or has another state machine, and nothing was changed. With any other outcome, the group did not answer, or stopped answering.</exception>
    Task<BackupInfo> RestoreAsync(GroupId id, Stream from, CancellationToken cancellation);

    /// <summary>Asks every replica to check its log and hash its state, all at one index, and collects the results. In the log, the hash of each entry must follow from the entry before.</summary>
    /// <param name="id">The group.</param>
    /// <param name="timeout">How long the replicas may take. A replica that finds damage leaves service at once.</param>
    /// <param name="cancellation">Stops the waiting.</param>
    /// <exception cref="OperationFailedException">The group did not answer.</exception>
    Task<GroupCheck> CheckAsync(GroupId id, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>
    /// Removes all data that was deleted or overwritten before the call from the files of every member of every group, shard and journal.
    /// The groups serve clients meanwhile. Backups that were made earlier keep their data.
    /// </summary>
    /// <param name="timeout">How long the members may take. Each writes its whole store again.</param>
    /// <param name="cancellation">Stops the waiting. Members that know of the purge complete it.</param>
    /// <exception cref="OperationFailedException">A member has not completed the purge. The message names each one.</exception>
    Task<PurgeResult> PurgeAsync(TimeSpan timeout, CancellationToken cancellation) =>
        throw new NotSupportedException($"{GetType().Name} cannot purge");

    /// <summary>
    /// Lets a group that has lost its quorum for good go on from this node's replica alone. Entries that only other replicas hold are lost. The other replicas come back as new members.
    /// The loss stays on record in <see cref="ReplicaStatus.Losses"/>.
    /// </summary>
    /// <param name="id">The group.</param>
    /// <param name="last">The end of this node's log, as its status showed it. The call is refused when the log has changed since.</param>
    /// <returns>An empty text when the decision is durable, or the reason why it was refused.</returns>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<string> AcceptLossAsync(GroupId id, LogPosition last);
}
