using System.ComponentModel;
using Actors.Membership;

namespace Actors.Replication;

/// <summary>The environment of a node's replicas. A simulation supplies another one than production.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
internal sealed record ReplicationEnvironment
{
    /// <summary>The cluster's name. Nodes of different clusters refuse each other.</summary>
    public required string Cluster { get; init; }

    /// <summary>This node.</summary>
    public required NodeId Node { get; init; }

    /// <summary>The incarnation of this node's data folder.</summary>
    public required Incarnation Incarnation { get; init; }

    /// <summary>The number of this start of the node, see <see cref="Storage.NodeStart"/>; 0 when none is kept, and the wall clock is used instead.</summary>
    internal long Start { get; init; }

    /// <summary>The run of one replica on this node. Each start of the actor or process gets another number, and everything outside the store is forgotten with the run.</summary>
    internal long Run { get; init; }

    /// <summary>The highest group level that this program knows. A simulation also runs older programs.</summary>
    internal int LevelKnown { get; init; } = GroupLevel.Newest;

    /// <inheritdoc cref="ClientSettings.Gate"/>
    internal ContractGate? Gate { get; init; }

    /// <summary>Called before a group stores anything of a level above the first. Older programs must not open the store then.</summary>
    internal Action<int>? LevelBegins { get; init; }

    /// <summary>Removes deleted rows from the files of <see cref="Store"/>; null for a store without files.</summary>
    internal Storage.IReclaimer? Reclaimer { get; init; }

    /// <summary>Null for a store without files.</summary>
    internal DamageRecord? Damage { get; init; }

    private ReplicaCondition DamageCondition => Damage?.Reason is null ? ReplicaCondition.None : ReplicaCondition.DiskDamaged;

    /// <summary>The volume of <see cref="Store"/>; null for a store without files.</summary>
    internal Storage.Volume? Volume { get; init; }

    /// <summary>The memory of the node; null when only the settings of the groups limit it.</summary>
    internal Storage.MemoryBudget? Memory { get; init; }

    /// <summary>Null when only the settings of the groups limit the requests.</summary>
    internal RequestBudget? RequestBudget { get; init; }

    /// <summary>For one replica: its part of <see cref="Memory"/> at its start.</summary>
    internal Storage.GroupMemory MemoryShare { get; init; } = Storage.GroupMemory.Unlimited;

    /// <summary>This node's store.</summary>
    public required Storage.IStore Store { get; init; }

    internal Storage.SyncTimes Syncs { get; init; } = new();

    internal StateTransfer.Downloads Downloads { get; init; } = new();

    /// <summary>Null where no other node would take this one's copies.</summary>
    internal Storage.DiskWatch? DiskWatch { get; init; }

    /// <summary>For <see cref="ReplicaStatus.Fault"/>; usually empty.</summary>
    internal string DiskFault => DiskWatch is { IsStuck: true } ? Storage.DiskWatch.Stuck : "";

    internal ReplicaCondition DiskCondition =>
        DamageCondition | (DiskWatch is { IsStuck: true } ? ReplicaCondition.DiskStuck : ReplicaCondition.None)
        | (Volume?.Level >= Storage.SpaceLevel.Full ? ReplicaCondition.DiskFull : ReplicaCondition.None);

    /// <summary>The longest call of a state machine that runs once.</summary>
    internal TimeSpan CallTimeout { get; init; } = RunningCalls.DefaultTimeout;

    /// <summary>Null for a node without a process of its own.</summary>
    internal RunningCalls? RunningCalls { get; init; }

    /// <summary>Logs what the state machines throw. <see cref="ReplicationNode"/> sets it.</summary>
    internal ExceptionLog? Exceptions { get; init; }

    /// <summary>The references to the other nodes.</summary>
    public required IPeers Peers { get; init; }

    /// <summary>This node's clocks.</summary>
    public required Timing.IClock Clock { get; init; }

    /// <summary>The seed of this node's random delays.</summary>
    public required int Seed { get; init; }

    /// <summary>Texts that the node adds to the status of its replicas, such as <c>pid</c> and <c>http</c>. At most 16 texts of at most 256 characters each.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>All nodes that can hold replicas, including this one.</summary>
    public required IReadOnlyList<NodeId> Nodes { get => Root?.Nodes ?? field; init; }

    /// <summary>Null where the nodes are fixed and groups found themselves, as in a simulation of one group.</summary>
    internal IRoot? Root { get; init; }

    /// <summary>True when there are too many nodes to ask all of them about each group.</summary>
    internal bool IsLarge => Root is { BeginsGroups: true, Nodes.Count: > ViewRecord.MaxMembers };

    /// <summary>Makes the view authority for groups that do not decide on views themselves. The argument passes a message to this node's client of the group <see cref="GroupSettings.Directory"/>.</summary>
    internal Func<Action<object>, IViewAuthority>? ViewAuthority { get; init; }

    /// <summary>
    /// True when the root has recorded another incarnation for the member's node, and no accepted loss of the group after the epoch.
    /// A node that was declared dead counts like that. Null means never.
    /// </summary>
    /// <remarks>
    /// That incarnation must be a later one. A member that this node's copy of the root does not know yet is not replaced, and a replaced
    /// one never counts again. Otherwise each member of a view of two could continue without the other.
    /// </remarks>
    internal Func<GroupId, MemberId, Epoch, bool>? IsReplaced { get; init; }

    /// <summary>Finds the group that takes a message of a state machine.</summary>
    internal Func<Backlog.Envelope, Backlog.Destination> FindDestination { get; init; } =
        _ => Backlog.Destination.Unknown("this node is not part of a cluster");

    /// <summary>Finds this node's handler for the effects of a group or keyspace.</summary>
    internal Func<string, Backlog.EffectWorker?> FindEffectWorker { get; init; } = _ => null;

    /// <summary>Called when a replica starts with a stored mode.</summary>
    internal Action<GroupId, GroupMode>? ModeFound { get; init; }

    /// <summary>Called when a replica of this node has another role.</summary>
    internal Action<GroupId, ReplicaRole>? RoleFound { get; init; }

    /// <summary>Shows a simulation each state of a replica or of its look-ahead, with the hash of the log's entry at that point.</summary>
    internal Action<Applier, UInt128>? StateReached { get; init; }

    /// <summary>For one replica: where it shows the calls of its state machine to the node.</summary>
    internal CallMonitor? Calls { get; init; }

    /// <summary>For one replica: the directory; null when the cluster has none.</summary>
    internal IViewAuthority? Directory { get; init; }

    /// <summary>For one replica: the stored change of its group's mode; null when there is none.</summary>
    internal ModeRecord? Changed { get; init; }

    /// <summary>For one replica: true when the run before it has just stored <see cref="Changed"/>, so that no run has acted in this mode.</summary>
    internal bool IsFirstRunOfMode { get; init; }
}
