using Actors.Membership;

namespace Actors.Balancing;

/// <summary>Chooses the nodes for the groups of one set, during one <see cref="Placement.Plan"/>.</summary>
/// <remarks>
/// Every choice ranks nodes by zones, then by their copies of the set, then by all their copies. With different orders, a node that has
/// just joined could be the one that leaves.
/// </remarks>
/// <param name="total">All copies in the cluster. The planners of all sets update it.</param>
internal sealed class SetPlanner(PlacementSet set, CopiesPerNode total)
{
    private readonly CopiesPerNode _held = new(set.Groups.SelectMany(group => group.Members));
    private readonly List<PlacementStep> _steps = [];

    public PlacementSet Set => set;

    /// <summary>The steps so far, with at most one for each group, because a group takes one request at a time.</summary>
    public IEnumerable<PlacementStep> Steps => _steps.DistinctBy(step => step.Group);

    public bool IsIdle => _steps.Count == 0 && !set.Groups.Any(group => group.IsChanging);

    /// <summary>The planned and running joins that count in the <see cref="JoinBudget"/>.</summary>
    public int Joins => set.IsSystem ? 0 : set.Groups.Count(IsCopying) + _steps.Count(step => step.Action is PlacementAction.Join);

    /// <summary>True when a copy is about to come or go. A group that is stuck does not count.</summary>
    public bool ChangesTotals =>
        set.Groups.Any(group => IsCopying(group) || (!group.HasRefused && _steps.Exists(step => step.Group == group.Id)));

    /// <summary>The groups that lack a copy.</summary>
    public IEnumerable<PlacedGroup> Incomplete => set.Settled.Where(group => group.Nodes.Except(set.Gone).Count() < set.Copies);

    /// <summary>Removes the copies that are too many.</summary>
    public void RemoveSurplus()
    {
        foreach (var group in set.Settled.Where(HasSurplus))
        {
            var leaving = Leaving(group.Members, group.Primary);
            _held.Remove(leaving);
            total.Remove(leaving);
            _steps.Add(new PlacementStep(group.Id, PlacementAction.Remove, leaving));
        }
    }

    /// <summary>Removes nodes that are gone and no members. They would come back by themselves, and a learner blocks others.</summary>
    public void RemoveAbsent() => _steps.AddRange(
        from placed in set.Groups
        from node in placed.Nodes.Where(set.Gone.Contains).Except(placed.Members)
        where placed.Learners.Contains(node) || placed.Members.Count >= set.Copies
        select new PlacementStep(placed.Id, PlacementAction.Remove, node));

    /// <summary>Gives a group a further copy. False when no node is free.</summary>
    public bool Repair(PlacedGroup group)
    {
        var staying = group.Members.Except(set.Gone).ToList();
        var target = FreeFor(group).OrderBy(node => (RankOf(node, staying), node)).FirstOrDefault();
        if (target.IsNone || AwaitsBetterNode())
            return false;
        Join(group, target);
        return true;

        // A copy that is only asked to leave can wait for a node that keeps the promise.
        bool AwaitsBetterNode() => group.Members.All(set.Up.Contains) && set.Breach(group.Members) is null
            && !KeepsPromise(target) && set.Away.Except(group.Nodes).Any(KeepsPromise);

        bool KeepsPromise(NodeId node) => set.Breach([.. staying, node]) is null;
    }

    /// <summary>Begins the best move that improves the zones or the evenness of the set. False when there is none.</summary>
    public bool MoveWithinSet() => BeginBest(Moves().Where(move => move is { ZoneGain: > 0 } or { ZoneGain: 0, SetGap: > 1 }));

    /// <summary>Begins the best move that leaves the set equally even, and improves the totals. False when there is none.</summary>
    public bool MoveForTotals() => BeginBest(Moves().Where(move => move is { ZoneGain: 0, SetGap: 1, TotalGap: > 1 }));

    private bool BeginBest(IEnumerable<Move> moves)
    {
        if (moves.MaxBy(move => (!move.Group.HasRefused, move.ZoneGain, move.SetGap, move.TotalGap)) is not { } best)
            return false;
        Join(best.Group, best.Target);
        return true;
    }

    private void Join(PlacedGroup group, NodeId target)
    {
        _held.Add(target);
        total.Add(target);
        _steps.Add(new PlacementStep(group.Id, PlacementAction.Join, target));
    }

    private IEnumerable<Move> Moves() =>
        from placed in set.Settled
        where placed.Members.All(set.Up.Contains)
        from target in FreeFor(placed)
        let leaving = Leaving([.. placed.Members, target], placed.Primary)
        where leaving != target
        let zoneGain = Crowding(placed.Members) - Crowding(placed.Members.Where(node => node != leaving).Append(target))
        select new Move(placed, target, zoneGain, _held[leaving] - _held[target], total[leaving] - total[target]);

    // A join of a node that is down copies nothing, and must not hold up the repairs of other groups.
    private bool IsCopying(PlacedGroup group) =>
        group.IsChanging && (group.Learners.Count == 0 || group.Learners.Any(set.Up.Contains));

    // A copy on a node that is gone stays until there are enough others.
    private bool HasSurplus(PlacedGroup group) =>
        group.Members.Count(set.Up.Contains) > set.Copies || (group.Members.Count > set.Copies && group.Members.Any(set.Gone.Contains));

    private IEnumerable<NodeId> FreeFor(PlacedGroup group) =>
        set.Up.Where(set.IsUsable).Except(group.Nodes).Except(group.Outdated).Except(set.IsSystem ? [] : group.Full);

    private NodeId Leaving(IReadOnlyList<NodeId> members, NodeId primary) =>
        members.MaxBy(node => (set.Gone.Contains(node), !set.Up.Contains(node), RankOf(node, members), node != primary));

    /// <summary>The lower, the better a node is for a group with these members.</summary>
    private (int InZone, int OfSet, int Total) RankOf(NodeId node, IReadOnlyList<NodeId> members) =>
        (members.Count(other => set.ZoneOf(other) == set.ZoneOf(node)), _held[node], total[node]);

    /// <summary>The more equally the nodes are spread over zones, the less.</summary>
    private int Crowding(IEnumerable<NodeId> nodes) => nodes.CountBy(set.ZoneOf).Sum(zone => zone.Value * zone.Value);

    /// <summary>A possible move. The gaps say how many more copies the leaving node has than the target.</summary>
    private sealed record Move(PlacedGroup Group, NodeId Target, int ZoneGain, int SetGap, int TotalGap);
}
