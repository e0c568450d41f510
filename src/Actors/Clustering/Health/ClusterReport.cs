using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>The ways in which a part of the cluster can be stuck.</summary>
public enum TroubleKind
{
    /// <summary>The cluster waits for nodes: at its first start, in an upgrade, or after an accepted loss of the root.</summary>
    Cluster = 0,

    /// <summary>Too few members of a group answer. It continues when they are back, or after an accepted loss.</summary>
    NoQuorum = 1,

    /// <summary>A group takes no writes now, and no loss has to be accepted for it.</summary>
    Waiting = 2,

    /// <summary>A group or keyspace has never begun.</summary>
    NotBegun = 3,

    /// <summary>No node that answers has a copy of a group.</summary>
    Lost = 4,

    /// <summary>A group has two histories, and an operator must choose one.</summary>
    Disputed = 5,

    /// <summary>The hand-over of a range of keys waits for a stuck group.</summary>
    HandOver = 6,

    /// <summary>A decommission cannot end, usually because it needs a new node.</summary>
    Decommission = 7,

    /// <summary>The restore of a group or keyspace under another name still runs, or was interrupted.</summary>
    Restore = 8,
}

/// <summary>Something that is stuck.</summary>
/// <param name="Group">The group or keyspace. It is the root for a trouble of the whole cluster, and the source for a hand-over.</param>
/// <param name="Kind">The kind.</param>
/// <param name="Line">One line for a person, with the cause and what helps.</param>
public sealed record Trouble(GroupId Group, TroubleKind Kind, string Line)
{
    /// <summary>True when an accepted loss is the last resort.</summary>
    public bool MayNeedLoss => Kind is TroubleKind.NoQuorum or TroubleKind.Lost or TroubleKind.Disputed;
}

/// <summary>How safe a group is.</summary>
/// <param name="Group">The group.</param>
/// <param name="Survives">How many more members may fail at once while it still takes writes; -1 when it takes none now.</param>
/// <param name="Copies">How many copies the cluster keeps by itself; 0 when an operator names the members.</param>
public sealed record GroupHealth(GroupId Group, int Survives, int Copies);

/// <summary>The cluster at about one moment, as one node sees it.</summary>
/// <param name="Nodes">The present nodes.</param>
/// <param name="Replicas">The replicas that have answered, with those of the system groups.</param>
/// <param name="Groups">The groups that have begun, without the copies whose restore is not complete.</param>
/// <param name="Troubles">What is stuck. What others depend on comes first.</param>
public sealed record ClusterReport(
    IReadOnlyList<NodeStatus> Nodes, IReadOnlyList<ReplicaStatus> Replicas, IReadOnlyList<GroupHealth> Groups,
    IReadOnlyList<Trouble> Troubles)
{
    /// <summary>The groups and keyspaces that the programs of their nodes no longer have. Empty in the report of one group.</summary>
    public IReadOnlyList<RetiredGroup> Retired { get; init; } = [];

    /// <summary>The levels that cannot rise yet. That is usual during an upgrade, so they are no troubles.</summary>
    public IReadOnlyList<LevelWait> LevelWaits => LevelWait.In(Replicas);

    /// <summary>The group that survives the fewest failures; null while none has begun. Among equals, system groups come last.</summary>
    public GroupHealth? Weakest => Groups.MinBy(group => (group.Survives, ReservedGroups.Contains(group.Group), group.Group));
}
