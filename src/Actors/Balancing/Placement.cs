using Actors.Membership;

namespace Actors.Sharding;

/// <summary>A shard and the nodes that hold it.</summary>
/// <param name="Group">Its group.</param>
/// <param name="Primary">The node that leads it; none when there is none.</param>
/// <param name="Members">The nodes that are members of its view.</param>
/// <param name="Nodes">The nodes that belong to its group. Those that are no members come back by themselves.</param>
/// <param name="IsChanging">True while a node joins the group.</param>
internal sealed record PlacedShard(GroupId Group, NodeId Primary, IReadOnlyList<NodeId> Members, IReadOnlyList<NodeId> Nodes, bool IsChanging)
{
    /// <summary>How many log entries the shard commits per second.</summary>
    public double EntriesPerSecond { get; init; }

    /// <summary>The nodes that fetch its data.</summary>
    public IReadOnlyList<NodeId> Learners { get; init; } = [];
}

/// <summary>What to do with a shard.</summary>
internal enum PlacementAction
{
    /// <summary>The node joins the group.</summary>
    Join,

    /// <summary>The node leaves the group.</summary>
    Remove,

    /// <summary>The node leads the group.</summary>
    Lead,
}

/// <summary>One step towards a better placement.</summary>
internal readonly record struct PlacementStep(GroupId Group, PlacementAction Action, NodeId Node);

/// <summary>Decides which nodes should hold and lead the shards of a keyspace.</summary>
/// <remarks>
/// A copy moves in two steps: another node joins the group, and when the group has one copy too many, one of its nodes leaves. So a group never has fewer copies because of a move. Each move
/// spreads copies over the zones more equally, or makes the numbers of the nodes more equal. So the moves end.
/// </remarks>
/// <param name="copies">The number of nodes that should hold each shard.</param>
/// <param name="up">The nodes that may hold shards and are up.</param>
/// <param name="gone">The nodes that should hold nothing: they have been down for so long that others take their place, are drained, or may not hold shards any more. A node that is neither up nor gone may be restarting.</param>
/// <param name="zoneOf">The zone of a node. The copies of a shard should be in different zones, because the nodes of one zone may fail together.</param>
internal sealed class Placement(int copies, IReadOnlySet<NodeId> up, IReadOnlySet<NodeId> gone, Func<NodeId, string> zoneOf)
{
    /// <summary>As many nodes may join groups at a time, or half of all nodes. The rest of the disks is for requests.</summary>
    public const int MaxJoins = 4;

    private const double BusyEntries = 100;     // per second; the loads of shards with fewer are much the same
    private const double Hysteresis = 1.2;      // loads vary, and a shard should not go to and fro between two nodes

    /// <summary>The next steps, which may be taken together. When they are done, the next call returns further ones, until it returns none.</summary>
    public IReadOnlyList<PlacementStep> Plan(IReadOnlyList<PlacedShard> shards)
    {
        var settled = shards.Where(shard => !shard.IsChanging && !shard.Primary.IsNone).ToList();
        var held = up.ToDictionary(node => node, _ => 0);
        foreach (var node in shards.SelectMany(shard => shard.Members))
            held[node] = held.GetValueOrDefault(node) + 1;

        var joining = shards.Count(shard => shard.IsChanging);
        var steps = Surplus(settled, held).ToList();
        steps.AddRange(Repairs(settled, held).Take(Math.Max(MaxJoins, up.Count / 2) - joining));
        steps = [.. steps.Concat(Absent(shards)).DistinctBy(step => step.Group)];       // a group takes one request at a time
        if (steps.Count > 0 || joining > 0)
            return steps;
        return Moves(settled, held).Take(1).ToList() is { Count: > 0 } move ? move : HandOvers(settled).ToList();
    }

    /// <summary>What happens to a shard next, or what keeps it where it is, in a few words for an operator.</summary>
    public string Why(GroupId group, IReadOnlyList<PlacedShard> shards)
    {
        var (shard, steps) = (shards.First(shard => shard.Group == group), Plan(shards));
        if (steps.FirstOrDefault(step => step.Group == group) is { Node.IsNone: false } step)
            return $"{step.Node} {step.Action switch { PlacementAction.Join => "joins it", PlacementAction.Remove => "leaves it", _ => "leads it" }} next";
        var held = shard.Members.Count(up.Contains);
        return shard.Primary.IsNone ? "it has no primary, so its nodes cannot change"
            : shard.IsChanging ? "a node joins it now"
            : steps.Count > 0 ? "other shards change first"
            : held < copies ? $"it has {held} of {copies} copies: its other nodes may come back, or no node is free"
            : $"it has {held} copies in {Zones(shard.Members)} zones, and no move would spread the shards more equally";
    }

    /// <summary>The copies that are too many. A copy on a node that is gone counts only when there are enough others.</summary>
    private IEnumerable<PlacementStep> Surplus(List<PlacedShard> settled, Dictionary<NodeId, int> held)
    {
        foreach (var shard in settled.Where(shard => shard.Members.Count(up.Contains) > copies || (shard.Members.Count > copies && shard.Members.Any(gone.Contains))))
        {
            var leaving = Leaving(shard.Members, shard.Primary, held);
            held[leaving]--;
            yield return new PlacementStep(shard.Group, PlacementAction.Remove, leaving);
        }
    }

    /// <summary>The nodes that are gone and no members. Such a node would come back by itself, and as a learner it blocks others.</summary>
    private IEnumerable<PlacementStep> Absent(IReadOnlyList<PlacedShard> shards) =>
        from shard in shards
        from node in shard.Nodes.Where(gone.Contains).Except(shard.Members)
        where shard.Learners.Contains(node) || shard.Members.Count >= copies
        select new PlacementStep(shard.Group, PlacementAction.Remove, node);

    /// <summary>The node that should leave a group with these members.</summary>
    private NodeId Leaving(IReadOnlyList<NodeId> members, NodeId primary, Dictionary<NodeId, int> held)
        => members.MaxBy(node => (gone.Contains(node), !up.Contains(node), members.Count(other => zoneOf(other) == zoneOf(node)), held[node], node != primary));

    /// <summary>The shards that lack a copy, those with the fewest first.</summary>
    private IEnumerable<PlacementStep> Repairs(List<PlacedShard> settled, Dictionary<NodeId, int> held)
    {
        foreach (var shard in settled.Where(shard => shard.Nodes.Count(node => !gone.Contains(node)) < copies).OrderBy(shard => shard.Members.Count(up.Contains)))
        {
            var target = up.Except(shard.Nodes).Except(gone).OrderBy(node => (shard.Members.Count(other => !gone.Contains(other) && zoneOf(other) == zoneOf(node)), held[node], node)).FirstOrDefault();
            if (target.IsNone)
                continue;
            held[target]++;
            yield return new PlacementStep(shard.Group, PlacementAction.Join, target);
        }
    }

    /// <summary>Copies that should move to another node. The best move comes first.</summary>
    private IEnumerable<PlacementStep> Moves(List<PlacedShard> settled, Dictionary<NodeId, int> held) =>
        from shard in settled
        where shard.Members.All(up.Contains)
        from target in up.Except(shard.Nodes).Except(gone)
        let leaving = Leaving([.. shard.Members, target], shard.Primary, held)
        where leaving != target
        let spread = Crowding(shard.Members) - Crowding(shard.Members.Where(node => node != leaving).Append(target))
        let gain = held[leaving] - held[target]
        where spread > 0 || (spread == 0 && gain > 1)
        orderby spread descending, gain descending
        select new PlacementStep(shard.Group, PlacementAction.Join, target);

    /// <summary>The more equally the nodes are spread over zones, the less.</summary>
    private int Crowding(IEnumerable<NodeId> nodes) => nodes.CountBy(zoneOf).Sum(zone => zone.Value * zone.Value);

    private int Zones(IEnumerable<NodeId> nodes) => nodes.Select(zoneOf).Distinct().Count();

    /// <summary>Shards that another of their members should lead, because its node leads fewer. Busy shards count more. Each step makes two nodes more equal, so under constant load the steps end.</summary>
    private IEnumerable<PlacementStep> HandOvers(List<PlacedShard> settled)
    {
        var usual = Math.Max(BusyEntries, settled.Select(shard => shard.EntriesPerSecond).DefaultIfEmpty().Average());
        var led = settled.AggregateBy(shard => shard.Primary, 0.0, (sum, shard) => sum + WeightOf(shard)).ToDictionary();
        foreach (var shard in settled.OrderByDescending(shard => led[shard.Primary]))
        {
            var target = shard.Members.Where(node => up.Contains(node) && !gone.Contains(node)).OrderBy(node => led.GetValueOrDefault(node)).FirstOrDefault();
            if (target.IsNone || led[shard.Primary] - led.GetValueOrDefault(target) <= Hysteresis * WeightOf(shard))
                continue;
            led[shard.Primary] -= WeightOf(shard);
            led[target] = led.GetValueOrDefault(target) + WeightOf(shard);
            yield return new PlacementStep(shard.Group, PlacementAction.Lead, target);
        }

        double WeightOf(PlacedShard shard) => 1 + (shard.EntriesPerSecond / usual);
    }
}
