using System.Globalization;
using Actors.Balancing;
using Actors.Membership;
using CsCheck;

namespace Actors.Tests.BalancingTests;

public sealed class PlacementTests
{
    private static readonly Gen<World> AnyWorld =
        from nodes in Gen.Int[1, 8]
        from copies in Gen.Int[1, nodes]
        from shards in Gen.Int[1, 40]
        from zones in Gen.Int[1, nodes]
        from seed in Gen.Int
        select World.Random(nodes, copies, shards, zones, new Random(seed));

    [Fact]
    public void An_operator_learns_why_a_shard_stays()
    {
        NodeId[] nodes = [new("n1"), new("n2"), new("n3"), new("n4")];
        var placement = new OneSet(2, nodes.ToHashSet(), new HashSet<NodeId>(), node => node.Value);
        PlacedGroup[] even = [Shard(1, "n1", "n2"), Shard(2, "n3", "n4")];
        Assert.Equal("it has 2 copies in 2 zones, and no move would spread the shards more equally", placement.Why(new GroupId("s1"), even));
        PlacedGroup[] uneven = [Shard(1, "n1"), Shard(2, "n3", "n4")];
        Assert.Equal("n2 joins it next", placement.Why(new GroupId("s1"), uneven));
        Assert.Equal("other shards change first", placement.Why(new GroupId("s2"), uneven));

        static PlacedGroup Shard(int number, params string[] members)
        {
            NodeId[] held = [.. members.Select(member => new NodeId(member))];
            return new PlacedGroup(new GroupId($"s{number}"), held[0], held, held, IsChanging: false);
        }
    }

    [Fact]
    public void Balancing_ends_and_each_shard_has_its_copies_on_nodes_that_are_up() => AnyWorld.Sample(world =>
    {
        world.Settle();
        var copies = Math.Min(world.Copies, world.Up.Count);
        Assert.All(world.Shards, shard => Assert.Equal(copies, shard.Members.Count(world.Up.Contains)));
        if (world.Up.Count >= world.Copies)
            Assert.All(world.Shards, shard => Assert.DoesNotContain(shard.Members, world.Gone.Contains));
        var zones = Math.Min(copies, world.Up.Select(world.ZoneOf).Distinct().Count());
        Assert.All(world.Shards, shard => Assert.Equal(zones, shard.Members.Where(world.Up.Contains).Select(world.ZoneOf).Distinct().Count()));
        var held = world.Up.Select(node => world.Shards.Count(shard => shard.Members.Contains(node))).ToList();
        if (zones == 1)
            Assert.True(held.Max() - held.Min() <= 1, $"the nodes hold {string.Join(", ", held)} copies");
        Assert.All(world.Shards, shard => Assert.All(shard.Members.Where(world.Up.Contains), node => Assert.True(world.LedBy(shard.Primary) - world.LedBy(node) <= 1)));
    });

    [Fact, Gate]
    public void A_group_never_loses_a_copy_that_is_up_before_it_has_another() => AnyWorld.Sample(world =>
    {
        var fewest = world.Shards.ToDictionary(shard => shard.Id, shard => Math.Min(world.Copies, shard.Members.Count(world.Up.Contains)));
        world.Settle(() => Assert.All(world.Shards, shard => Assert.True(shard.Members.Count(world.Up.Contains) >= fewest[shard.Id])));
    });

    [Fact]
    public void Nothing_moves_while_a_node_may_be_restarting()
    {
        var (up, gone) = (Nodes(1, 2, 4), new HashSet<NodeId>());
        var shard = new PlacedGroup(new GroupId("s1"), Node(1), [Node(1), Node(2)], [Node(1), Node(2), Node(3)], IsChanging: false);
        Assert.Empty(new OneSet(3, up, gone, _ => "").Plan([shard]));
        Assert.Equal([new PlacementStep(shard.Id, PlacementAction.Join, Node(4))], new OneSet(3, up, Nodes(3), _ => "").Plan([shard]));
    }

    [Fact]
    public void A_drained_node_keeps_its_copy_until_another_node_has_one()
    {
        var placement = new OneSet(3, Nodes(1, 2, 3, 4), Nodes(3), _ => "");
        var shard = new PlacedGroup(new GroupId("s1"), Node(3), [Node(1), Node(2), Node(3)], [Node(1), Node(2), Node(3)], IsChanging: false);
        Assert.Equal([new PlacementStep(shard.Id, PlacementAction.Join, Node(4))], placement.Plan([shard]));
        IReadOnlyList<NodeId> members = [.. shard.Members, Node(4)];
        Assert.Equal([new PlacementStep(shard.Id, PlacementAction.Remove, Node(3))], placement.Plan([shard with { Members = members, Nodes = members }]));
    }

    [Fact]
    public void A_shard_that_only_its_drained_node_can_lead_does_not_keep_other_shards_from_moving()
    {
        var placement = new OneSet(2, Nodes(1, 2, 3), Nodes(3), _ => "");
        var stuck = Led("s1", 3, 4);       // nodes 4 and 5 may be restarting
        Assert.Contains(new PlacementStep(new GroupId("s2"), PlacementAction.Lead, Node(2)), placement.Plan([stuck with { Nodes = [Node(3), Node(4), Node(5)] }, Led("s2", 1, 2), Led("s3", 1, 2)]));

        static PlacedGroup Led(string name, int primary, int backup) => new(new GroupId(name), Node(primary), [Node(primary), Node(backup)], [Node(primary), Node(backup)], IsChanging: false);
    }

    [Fact]
    public void The_load_of_the_led_shards_becomes_equal_and_the_steps_end() => Gen.Select(Gen.Int[2, 6], Gen.Double[0, 5_000].Array[1, 40]).Sample((nodes, loads) =>
    {
        List<NodeId> all = [.. Enumerable.Range(1, nodes).Select(Node)];
        var shards = loads.Select((load, i) => new PlacedGroup(new GroupId($"s{i}"), Node(1), all, all, IsChanging: false) { EntriesPerSecond = load }).ToList();
        var placement = new OneSet(nodes, all.ToHashSet(), new HashSet<NodeId>(), _ => "");
        for (var left = 10 * loads.Length * nodes; placement.Plan(shards) is { Count: > 0 } steps; left--)
        {
            Assert.True(left > 0, "balancing does not end");
            foreach (var step in steps)
                shards = [.. shards.Select(shard => shard.Id == step.Group ? shard with { Primary = step.Node } : shard)];
        }

        // A shard with the usual load counts as much as two idle ones.
        var usual = Math.Max(100, loads.Average());
        var led = all.Select(node => shards.Where(shard => shard.Primary == node).Sum(shard => 1 + (shard.EntriesPerSecond / usual))).ToList();
        Assert.True(led.Max() - led.Min() <= 1.2 * (1 + (loads.Max() / usual)), $"{string.Join(", ", led)}");
    });

    [Fact]
    public void Only_a_few_nodes_join_at_a_time()
    {
        var shards = Enumerable.Range(1, 20).Select(i => new PlacedGroup(new GroupId($"s{i}"), Node(1), [Node(1)], [Node(1)], IsChanging: i <= 3)).ToList();
        Assert.Single(new OneSet(2, Nodes(1, 2), new HashSet<NodeId>(), _ => "").Plan(shards));
    }

    private static NodeId Node(int number) => new($"n{number}");

    private static HashSet<NodeId> Nodes(params int[] numbers) => [.. numbers.Select(Node)];

    private sealed class OneSet(int copies, HashSet<NodeId> up, HashSet<NodeId> gone, Func<NodeId, string> zoneOf)
    {
        public IReadOnlyList<PlacementStep> Plan(IReadOnlyList<PlacedGroup> shards) => Of(shards).Plan();

        public string Why(GroupId shard, IReadOnlyList<PlacedGroup> shards) => Of(shards).Why(shard);

        private Placement Of(IReadOnlyList<PlacedGroup> shards) =>
            new([new PlacementSet(copies, up, gone, zoneOf, shards)], MaxJoins: 4) { BalancesNodes = true };
    }

    /// <summary>Carries out the steps at once.</summary>
    private sealed class World(int copies, int zones, HashSet<NodeId> up, HashSet<NodeId> gone, List<PlacedGroup> shards)
    {
        public int Copies => copies;

        public HashSet<NodeId> Up => up;

        public HashSet<NodeId> Gone => gone;

        public IReadOnlyList<PlacedGroup> Shards => shards;

        public static World Random(int count, int copies, int shards, int zones, Random random)
        {
            var nodes = Enumerable.Range(1, count).Select(Node).ToArray();
            HashSet<NodeId> up = [nodes[0], .. nodes.Where(_ => random.Next(4) > 0)];
            return new World(copies, zones, up, [.. nodes.Except(up)], [.. Enumerable.Range(1, shards).Select(i =>
            {
                random.Shuffle(nodes);
                List<NodeId> members = [.. nodes.Take(random.Next(1, count + 1)).Union([up.First()])];
                return new PlacedGroup(new GroupId($"s{i}"), members.First(up.Contains), members, members, IsChanging: false);
            })]);
        }

        public string ZoneOf(NodeId node) => $"{int.Parse(node.Value.AsSpan(1), CultureInfo.InvariantCulture) % zones}";

        public int LedBy(NodeId node) => shards.Count(shard => shard.Primary == node);

        public void Settle(Action? afterEachStep = null)
        {
            var limit = 20 * shards.Count * (up.Count + gone.Count);
            while (new OneSet(copies, up, gone, ZoneOf).Plan(shards) is { Count: > 0 } steps)
            {
                foreach (var step in steps)
                {
                    var at = shards.FindIndex(shard => shard.Id == step.Group);
                    shards[at] = Done(shards[at], step);
                    afterEachStep?.Invoke();
                }

                Assert.True(limit-- > 0, "balancing does not end");
            }
        }

        private PlacedGroup Done(PlacedGroup shard, PlacementStep step)
        {
            List<NodeId> members = step.Action switch
            {
                PlacementAction.Join => [.. shard.Members, step.Node],
                PlacementAction.Remove => [.. shard.Members.Where(node => node != step.Node)],
                _ => [.. shard.Members],
            };
            Assert.Equal(members.Count, members.Distinct().Count());
            return shard with { Members = members, Nodes = members, Primary = step.Action is PlacementAction.Lead ? step.Node : members.Contains(shard.Primary) ? shard.Primary : members.First(up.Contains) };
        }
    }
}
