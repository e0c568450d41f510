using Actors.Membership;

namespace Actors.Balancing;

/// <summary>A group and the nodes that hold it.</summary>
/// <param name="Primary">The node that leads it; none when there is none.</param>
/// <param name="Members">The nodes that are members of its view.</param>
/// <param name="Nodes">The nodes that belong to it. Those that are no members come back by themselves.</param>
/// <param name="IsChanging">True while a node joins the group.</param>
internal sealed record PlacedGroup(GroupId Id, NodeId Primary, IReadOnlyList<NodeId> Members, IReadOnlyList<NodeId> Nodes, bool IsChanging)
{
    /// <summary>How many log entries the group commits per second.</summary>
    public double EntriesPerSecond { get; init; }

    /// <summary>The nodes that fetch its data, or were just asked to.</summary>
    public IReadOnlyList<NodeId> Learners { get; init; } = [];

    /// <summary>The members that should not lead, because their disks are slow.</summary>
    public IReadOnlyList<NodeId> Trailing { get; init; } = [];

    /// <summary>The nodes that run a program too old for the levels of the group.</summary>
    public IReadOnlyList<NodeId> Outdated { get; init; } = [];

    /// <summary>The nodes with a full disk. They get no new copy, and are not made leaders.</summary>
    public IReadOnlyList<NodeId> Full { get; init; } = [];

    /// <summary>When the group refused its last change of members; usually null. Other groups then go first.</summary>
    public long? RefusedAt { get; init; }

    public bool HasRefused => RefusedAt is not null;

    /// <summary>True when the group can take a step.</summary>
    public bool IsSettled => !IsChanging && !Primary.IsNone;
}

/// <summary>Groups with equal rules, which share their nodes evenly. A node that is neither up nor gone may be restarting.</summary>
/// <param name="Copies">The number of nodes that should hold each group.</param>
/// <param name="Up">The nodes that may hold the groups and are up.</param>
/// <param name="Gone">The nodes that should hold none: they have been down for too long, are drained, or are no longer allowed.</param>
/// <param name="ZoneOf">The copies of a group should be in different zones, because the nodes of one zone may fail together.</param>
internal sealed record PlacementSet(
    int Copies, IReadOnlySet<NodeId> Up, IReadOnlySet<NodeId> Gone, Func<NodeId, string> ZoneOf, IReadOnlyList<PlacedGroup> Groups)
{
    /// <summary>True for system groups. They are small and urgent, so they count neither as load nor among the joins.</summary>
    public bool IsSystem { get; init; }

    /// <summary>How a group on these nodes would break the promise of its keyspace; null when it would keep it.</summary>
    public Func<IReadOnlyCollection<NodeId>, string?> Breach { get; init; } = _ => null;

    /// <summary>The nodes that may hold the groups, and are neither up nor gone.</summary>
    public IReadOnlyList<NodeId> Away { get; init; } = [];

    public IEnumerable<PlacedGroup> Settled => Groups.Where(group => group.IsSettled);

    /// <summary>True for a node that may get a further copy, or lead.</summary>
    public bool IsUsable(NodeId node) => Up.Contains(node) && !Gone.Contains(node);
}
