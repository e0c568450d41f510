using Actors.Membership;

namespace Actors.Balancing;

/// <summary>Finds the groups that another of their members should lead, because its node leads fewer. Busy groups count more.</summary>
/// <remarks>Each step makes a set more even, or leaves it as even and improves the totals. So the steps end under constant load.</remarks>
internal sealed class LeaderPlanner
{
    private const double BusyEntries = 100;     // per second; the loads of groups with fewer are much the same
    private const double Hysteresis = 1.2;      // loads vary, and a group should not go to and fro between two nodes
    private const double Rounding = 1e-9;

    private readonly double _usual;
    private readonly Dictionary<NodeId, double> _total;

    public LeaderPlanner(IReadOnlyList<PlacementSet> sets)
    {
        var averages = sets.Select(set => set.Settled.Select(group => group.EntriesPerSecond).DefaultIfEmpty().Average());
        _usual = averages.Append(BusyEntries).Max();
        _total = LoadOf(sets.SelectMany(set => set.Settled));
    }

    public IEnumerable<PlacementStep> HandOvers(PlacementSet set)
    {
        var led = LoadOf(set.Settled);
        foreach (var group in set.Settled.OrderByDescending(group => led[group.Primary]))
        {
            var target = group.Members.Except([.. group.Full, .. group.Trailing])
                .Where(node => set.IsUsable(node) && Improves(group, node, led))
                .OrderBy(node => (led.GetValueOrDefault(node), _total.GetValueOrDefault(node))).FirstOrDefault();
            if (target.IsNone)
                continue;
            Shift(led, group, target);
            Shift(_total, group, target);
            yield return new PlacementStep(group.Id, PlacementAction.Lead, target);
        }
    }

    private bool Improves(PlacedGroup group, NodeId target, Dictionary<NodeId, double> led)
    {
        var setGap = (led[group.Primary] - led.GetValueOrDefault(target)) / WeightOf(group);
        var totalGap = (_total[group.Primary] - _total.GetValueOrDefault(target)) / WeightOf(group);
        var keepsSetEven = setGap >= 1 - Rounding;
        return setGap > Hysteresis || (keepsSetEven && totalGap > Hysteresis);
    }

    private void Shift(Dictionary<NodeId, double> load, PlacedGroup group, NodeId target)
    {
        load[group.Primary] -= WeightOf(group);
        load[target] = load.GetValueOrDefault(target) + WeightOf(group);
    }

    private Dictionary<NodeId, double> LoadOf(IEnumerable<PlacedGroup> groups) =>
        groups.AggregateBy(group => group.Primary, 0.0, (sum, group) => sum + WeightOf(group)).ToDictionary();

    private double WeightOf(PlacedGroup group) => 1 + (group.EntriesPerSecond / _usual);
}
