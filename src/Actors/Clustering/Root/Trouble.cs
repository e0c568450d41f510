using Actors.Membership;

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

    /// <summary>The state machine of a group hangs, or keeps failing at one entry. The group continues with corrected code.</summary>
    StateMachine = 9,

    /// <summary>The replicas of a group got different results for the same entries. The group still serves.</summary>
    Diverged = 10,

    /// <summary>A group refuses writes that add data, because disks are full. It still serves reads and deletions.</summary>
    DiskFull = 11,
}

/// <summary>Something that is stuck.</summary>
/// <param name="Group">The group or keyspace. It is the root for a trouble of the whole cluster, and the source for a hand-over.</param>
/// <param name="Kind">The kind.</param>
/// <param name="Line">One line for a person, with the cause and what helps.</param>
public sealed record Trouble(GroupId Group, TroubleKind Kind, string Line)
{
    /// <summary>True when an accepted loss is the last resort.</summary>
    public bool MayNeedLoss => !HasAllWrites && Kind is TroubleKind.NoQuorum or TroubleKind.Lost or TroubleKind.Disputed;

    /// <summary>True for a group without a quorum that can continue without a loss, even if the missing node is gone.</summary>
    internal bool HasAllWrites { get; init; }
}
