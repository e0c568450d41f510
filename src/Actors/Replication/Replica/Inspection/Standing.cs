using Actors.Membership;

namespace Actors.Replication;

/// <summary>The role of a replica, and the view that it knows. Recordings of nodes and of simulated runs learn of each change.</summary>
/// <param name="Group">The group.</param>
/// <param name="Node">The node of the replica.</param>
/// <param name="Role">Its role.</param>
/// <param name="Epoch">The highest epoch that it has seen.</param>
/// <param name="Leader">The primary or head; none when it knows of none.</param>
/// <param name="Members">The members of the view; empty before the first one.</param>
internal sealed record Standing(GroupId Group, NodeId Node, ReplicaRole Role, Epoch Epoch, NodeId Leader, IReadOnlyList<NodeId> Members)
{
    /// <summary>Called on the thread of the replica. The replicas of all nodes in this process share it.</summary>
    public static event Action<Standing>? Changed;

    /// <summary>As <see cref="Changed"/>, when a replica learns that a view in its log is committed.</summary>
    public static event Action<Standing>? Committed;

    /// <summary>True when a call of <see cref="Report"/> reaches anybody.</summary>
    public static bool IsWatched => Changed is not null;

    /// <summary>True for a primary that the previous primary has asked to take over.</summary>
    public bool IsHandedOver { get; init; }

    /// <summary>The members of the last view that is known to be committed. A primary that is cut off commits none of its views.</summary>
    public IReadOnlyList<NodeId> CommittedMembers { get; init; } = Members;

    public void Report() => Changed?.Invoke(this);

    public void ReportCommit() => Committed?.Invoke(this);
}
