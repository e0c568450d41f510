using Actors.Balancing;
using Actors.Membership;
using Actors.Swarms;
using CsCheck;

namespace Actors.Tests.BalancingTests;

public sealed class SeveralSetsTests
{
    private static readonly NodeId[] Nodes = SimSettings.Names(6);

    [Fact, Gate]
    public void Each_set_and_the_totals_become_even_within_the_budget_and_the_steps_end() =>
        Gen.Select(Gen.Int[1, 4], Gen.Int.Select(Shuffled).Array[1, 5]).Array[1, 10].Sample(drawn =>
        {
            var sets = drawn.Select((set, i) => Set(set.Item1, [.. set.Item2.Select((nodes, j) => Group($"k{i}.s{j}", nodes[..2]))]));
            var placement = new Placement([.. sets], MaxJoins: 3) { BalancesNodes = true };
            for (var round = 0; placement.Plan() is { Count: > 0 } steps; round++)
            {
                Assert.True(round < 1_000, "balancing does not end");
                Assert.InRange(steps.Count(step => step.Action is PlacementAction.Join), 0, 3);
                placement = After(placement, steps);
            }

            Assert.All(placement.Sets, set => Assert.InRange(Gap(set.Groups), 0, 1));
            Assert.InRange(Gap([.. placement.Sets.SelectMany(set => set.Groups)]), 0, 1);
        });

    [Fact]
    public void A_copy_leaves_a_node_with_many_other_groups_but_only_one_placer_does_that()
    {
        var placement = new Placement([Set(1, Group("a", Nodes[0]))], 4) { Recorded = [(new("b"), Nodes[0]), (new("c"), Nodes[1])] };
        Assert.Empty(placement.Plan());

        placement = placement with { BalancesNodes = true };
        Assert.Equal([new PlacementStep(new("a"), PlacementAction.Join, Nodes[2])], placement.Plan());
        Assert.Equal([new PlacementStep(new("a"), PlacementAction.Remove, Nodes[0])], After(placement, placement.Plan()).Plan());
    }

    [Fact]
    public void Sets_of_one_group_get_different_leaders()
    {
        var placement = new Placement([.. Nodes.Select((_, i) => Set(6, Group($"k{i}", Nodes)))], 4) { BalancesNodes = true };

        Assert.Equal(Nodes, After(placement, placement.Plan()).Sets.Select(set => set.Groups[0].Primary).Order());
    }

    [Fact]
    public void The_budget_goes_to_the_group_with_the_fewest_copies_that_is_not_stuck_and_system_groups_need_none()
    {
        PlacementSet[] sets =
        [
            Set(3, Group("refuses", Nodes[0]) with { RefusedAt = 1 }),
            Set(3, Group("dead-learner", Nodes[0]) with { IsChanging = true, Learners = [new("n9")] }),
            Set(3, Group("two", Nodes[..2])),
            Set(3, Group("one", Nodes[0])),
            Set(3, Group("system", Nodes[..2])) with { IsSystem = true },
        ];

        Assert.Equal(["one", "system"], new Placement(sets, MaxJoins: 1).Plan().Select(step => step.Group.Value));
    }

    [Fact]
    public void Groups_that_refuse_take_turns()
    {
        var set = Set(3, Group("always", Nodes[0]) with { RefusedAt = 2 }, Group("once", Nodes[..2]) with { RefusedAt = 1 });

        Assert.Equal("once", new Placement([set], MaxJoins: 1).Plan().Single().Group.Value);
    }

    [Fact]
    public void Moves_for_balance_leave_one_join_for_a_repair()
    {
        var uneven = Enumerable.Range(0, 8).Select(i => Set(1, Group($"a{i}", Nodes[0]), Group($"b{i}", Nodes[0])));

        Assert.Equal(3, new Placement([.. uneven], MaxJoins: 4).Plan().Count);
    }

    [Fact]
    public void The_two_placers_share_one_budget() =>
        Gen.Select(Gen.Int[1, 200], Gen.Int[1, 5_000], Gen.Int[1, 5_000]).Sample((nodes, shards, groups) =>
            JoinBudget.Of(nodes, shards, groups) is { Shards: > 0, Groups: > 0 } joins
            && joins.Shards + joins.Groups == Math.Max(4, nodes / 2));

    private static NodeId[] Shuffled(int seed)
    {
        NodeId[] nodes = [.. Nodes];
        new Random(seed).Shuffle(nodes);
        return nodes;
    }

    private static PlacedGroup Group(string name, params NodeId[] nodes) => new(new(name), nodes[0], nodes, nodes, IsChanging: false);

    private static PlacementSet Set(int copies, params PlacedGroup[] groups) =>
        new(copies, Nodes.ToHashSet(), new HashSet<NodeId>(), node => node.Value, groups);

    private static int Gap(IReadOnlyList<PlacedGroup> groups)
    {
        var held = Nodes.Select(node => groups.Count(group => group.Members.Contains(node))).ToList();
        return held.Max() - held.Min();
    }

    private static Placement After(Placement placement, IReadOnlyList<PlacementStep> steps) => placement with
    {
        Sets = [.. placement.Sets.Select(set => set with { Groups = [.. set.Groups.Select(group => steps.Aggregate(group, After))] })],
    };

    private static PlacedGroup After(PlacedGroup group, PlacementStep step) => step.Action switch
    {
        _ when step.Group != group.Id => group,
        PlacementAction.Join => Group(group.Id.Value, [.. group.Members, step.Node]),
        PlacementAction.Remove => Group(group.Id.Value, [.. group.Members.Except([step.Node])]),
        _ => Group(group.Id.Value, [step.Node, .. group.Members.Except([step.Node])]),
    };
}
