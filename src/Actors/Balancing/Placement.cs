using Actors.Membership;

namespace Actors.Balancing;

/// <summary>Decides which nodes should hold and lead the groups of some sets.</summary>
/// <remarks>
/// A copy moves in two steps: another node joins the group, and when the group has one copy too many, one of its nodes leaves. So a group
/// never has fewer copies because of a move. Each move improves the zones, the evenness of its set, or the totals of the nodes, and
/// worsens nothing that comes earlier in this list. So the moves end.
/// </remarks>
/// <param name="MaxJoins">This placer's part of the <see cref="JoinBudget"/>.</param>
internal sealed record Placement(IReadOnlyList<PlacementSet> Sets, int MaxJoins)
{
    /// <summary>The copies in the cluster, as far as they are recorded. What <see cref="Sets"/> say of a group is newer.</summary>
    public IReadOnlyList<(GroupId Group, NodeId Node)> Recorded { get; init; } = [];

    /// <summary>True to even out the totals and leaders of the nodes too. Only one placer may, or two would chase each other.</summary>
    public bool BalancesNodes { get; init; }

    /// <summary>The next steps, which may be taken together. Later plans have further ones, until one has none.</summary>
    public IReadOnlyList<PlacementStep> Plan()
    {
        var total = CountCopies();

        // System groups ignore the load, so that they stay together.
        var planners = Sets.Select(set => new SetPlanner(set, set.IsSystem ? new CopiesPerNode([]) : total))
            .OrderBy(planner => planner.Set.Groups.Any(group => group.HasRefused)).ToList();
        planners.ForEach(planner => planner.RemoveSurplus());
        var joinsLeft = MaxJoins - planners.Sum(planner => planner.Joins);
        foreach (var (planner, group) in ByUrgency(planners))
            JoinWithinBudget(planner, () => planner.Repair(group));
        planners.ForEach(planner => planner.RemoveAbsent());

        // A move may copy for hours, and the next repair must not wait for that.
        if (MaxJoins > 1)
            joinsLeft--;
        foreach (var planner in planners.Where(planner => planner.IsIdle))
            JoinWithinBudget(planner, planner.MoveWithinSet);
        if (!BalancesNodes)
            return [.. planners.SelectMany(planner => planner.Steps)];

        if (joinsLeft > 0)
            MoveForTotals(planners);
        var leaders = new LeaderPlanner(Sets);
        return [.. planners.SelectMany(planner => planner.IsIdle ? leaders.HandOvers(planner.Set) : planner.Steps)];

        void JoinWithinBudget(SetPlanner planner, Func<bool> join)
        {
            if (joinsLeft <= 0 && !planner.Set.IsSystem)
                return;
            var hasJoined = join();
            if (hasJoined && !planner.Set.IsSystem)
                joinsLeft--;
        }
    }

    /// <summary>What happens to a shard next, or what keeps it where it is, in a few words for an operator.</summary>
    public string Why(GroupId id)
    {
        var steps = Plan();
        if (steps.FirstOrDefault(step => step.Group == id) is { Node.IsNone: false } next)
            return $"{next.Node} {next.Verb} it next";
        var (set, group) = Sets.SelectMany(each => each.Groups, (each, placed) => (each, placed)).First(pair => pair.placed.Id == id);
        if (!group.IsSettled)
            return group.Primary.IsNone ? "it has no primary, so its nodes cannot change" : "a node joins it now";
        if (steps.Count > 0 || Sets.SelectMany(each => each.Groups).Any(other => other.IsChanging))
            return "other shards change first";
        var held = group.Members.Count(set.Up.Contains);
        if (held < set.Copies)
            return $"it has {held} of {set.Copies} copies: its other nodes may come back, or no node is free";
        if (group.Members.FirstOrDefault(set.Gone.Contains) is { IsNone: false } leaving)
            return $"{leaving} should leave it, but no other node can take the copy";
        if (set.Breach(group.Members) is { } breach)
            return $"it {breach}, and no other node can take a copy";
        var zones = group.Members.Select(set.ZoneOf).Distinct().Count();
        return $"it has {held} copies in {zones} zones, and no move would spread the shards more equally";
    }

    /// <summary>The groups that lack a copy, those with the fewest first. Those that refuse come last, and take turns.</summary>
    private static IEnumerable<(SetPlanner Planner, PlacedGroup Group)> ByUrgency(List<SetPlanner> planners) =>
        from planner in planners
        from placed in planner.Incomplete
        orderby placed.RefusedAt, placed.Members.Count(planner.Set.Up.Contains)
        select (planner, placed);

    // One at a time, because a copy on its way counts on two nodes.
    private static void MoveForTotals(List<SetPlanner> planners)
    {
        if (planners.Exists(planner => planner.ChangesTotals))
            return;
        foreach (var planner in planners.Where(planner => planner.IsIdle))
        {
            if (planner.MoveForTotals())
                return;
        }
    }

    private CopiesPerNode CountCopies()
    {
        var surveyed = Sets.Where(set => !set.IsSystem).SelectMany(set => set.Groups).Where(group => group.Nodes.Count > 0).ToList();
        var ids = surveyed.Select(group => group.Id).ToHashSet();
        var others = Recorded.Where(copy => !ids.Contains(copy.Group)).Select(copy => copy.Node);
        return new CopiesPerNode(surveyed.SelectMany(group => group.Nodes).Concat(others));
    }
}
