using System.Text;
using Actors.Membership;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Wire;
using CsCheck;

namespace Actors.Tests.ShardingTests;

public sealed class ShardMapTests
{
    private static readonly Gen<KeyspaceSettings> AnySettings =
        from nodes in Gen.Int[1, 9]
        from copies in Gen.Int[1, nodes]
        from shards in Gen.Int[1, 100]
        select Settings(nodes, copies, shards);

    [Fact]
    public void Each_place_is_in_the_last_shard_that_does_not_begin_after_it() =>
        Gen.Select(AnySettings, Gen.Byte.Array[0, 12]).Sample((settings, place) =>
        {
            var map = ShardMap.Found(settings);
            Assert.Equal(map.Shards.Count(shard => shard.From.AsSpan().SequenceCompareTo(place) <= 0) - 1, map.Find(place));
        });

    [Fact]
    public void Each_node_holds_and_leads_equally_many_shards() => AnySettings.Sample(settings =>
    {
        var map = ShardMap.Found(settings);
        Assert.All(map.Shards, shard => Assert.Equal(settings.Copies, shard.Nodes.Distinct().Count()));
        var leads = settings.Nodes.Select(node => map.Shards.Count(shard => shard.Nodes[0] == node)).ToList();
        Assert.True(leads.Max() - leads.Min() <= 1);
        var holds = settings.Nodes.Select(node => map.Shards.Count(shard => shard.Nodes.Contains(node))).ToList();
        Assert.True(holds.Max() - holds.Min() <= settings.Copies);
    });

    [Fact, Gate]
    public void A_map_is_read_back_with_all_its_fields() => AnySettings.Sample(settings =>
    {
        var founded = ShardMap.Found(settings);
        var split = founded.Split(founded.Shards[0].Group, "orders", settings.Nodes);
        var taken = split.Decide(split.Version, isTaken: true, revision: 11, completeAt: 12);
        var map = taken.Split(taken.Shards[1].Group, "orders", settings.Nodes);        // one hand-over is decided, and one is open
        map = map with { Forgotten = 13, LossAt = 14, Shards = [map.Shards[0] with { Forgotten = (15, 16) }, .. map.Shards.Skip(1)] };

        var read = ShardMap.Decode("orders", map.Encode());

        Assert.Equal((map.Order, map.Founding.Count, map.Version, map.Forgotten, map.LossAt), (read.Order, read.Founding.Count, read.Version, read.Forgotten, read.LossAt));
        Assert.Equal(map.Founding.Homes, read.Founding.Homes);
        Assert.Equal(map.Shards.Select(Text), read.Shards.Select(Text));
        Assert.Equal(Text(Assert.Single(map.Spares)), Text(Assert.Single(read.Spares)));
        Assert.Equal(map.Moves, read.Moves);
        Assert.Throws<MalformedException>(() => ShardMap.Decode("orders", map.Encode().AsMemory()[..^1]));
    });

    [Fact]
    public void A_map_with_a_gap_at_its_beginning_or_in_the_wrong_order_is_refused()
    {
        var map = ShardMap.Found(Settings(3, 3, 4));
        Assert.Throws<MalformedException>(() => ShardMap.Decode("orders", (map with { Shards = [.. map.Shards.Skip(1)] }).Encode()));
        Assert.Throws<MalformedException>(() => ShardMap.Decode("orders", (map with { Shards = [map.Shards[0], .. map.Shards.Skip(1).Reverse()] }).Encode()));
    }

    [Fact]
    public void A_shard_in_a_hand_over_cannot_begin_another()
    {
        var map = ShardMap.Found(Settings(3, 1, 2));
        var first = map.Shards[0].Group;
        var split = map.Split(first, "orders", map.Shards[0].Nodes);
        Assert.Equal("places of orders.s1 are being handed over: wait until that has ended", Assert.Throws<OperationFailedException>(() => split.Merge(first)).Message);
        Assert.Equal("orders.s9 holds no places", Assert.Throws<OperationFailedException>(() => map.Merge(new GroupId("orders.s9"))).Message);
    }

    [Fact]
    public void Keys_with_a_home_are_in_shards_of_their_region() => Gen.Select(Gen.Int[2, 40], Gen.Bool, Gen.Int[0, 2], Gen.Byte.Array[0, 8]).Sample((shards, isSorted, home, rest) =>
    {
        var settings = (Settings(9, 2, isSorted ? 0 : Math.Max(shards, 3)) with { HasHomes = true, IsSorted = isSorted, ShardKeyParts = 0, Zones = Enumerable.Range(1, 9).ToDictionary(i => new NodeId($"n{i}"), i => $"r{i % 3}/z{i}") }).Validated();
        var map = ShardMap.Found(settings);
        var shard = map.Shards[map.Find(map.Order.PlaceOf([.. Encoding.UTF8.GetBytes($"r{home}/"), .. rest]))];
        Assert.Equal($"r{home}", shard.Home);
        Assert.All(shard.Nodes, node => Assert.StartsWith($"r{home}/", settings.Zones[node], StringComparison.Ordinal));
        Assert.Equal(map.RangeOf(shard.Group), map.FoundingRangeOf(shard.Group));
        Assert.Equal(map.Shards.Select(Text), ShardMap.Decode("orders", map.Encode()).Shards.Select(Text));
    });

    [Fact, Gate]
    public void A_map_can_name_more_nodes_than_a_group_can_have()
    {
        var map = ShardMap.Decode("orders", ShardMap.Found(Settings(100, 3, 1_000).Validated()).Encode());

        Assert.Equal(100, map.Shards.SelectMany(shard => shard.Nodes).Distinct().Count());
    }

    [Theory]
    [InlineData("by = range, shards = 4", "shards = 4 does not go with by = range: such a keyspace begins with one shard, and is split as it grows")]
    [InlineData("home = key, no regions", "home = key needs the region of each node, and n1 is in none: add it to actors.regions")]
    [InlineData("home = key, copies = 4", "copies must be from 1 to the number of nodes that may hold the shards of a region (3), is 4")]
    [InlineData("home = key, shards = 2", "shards must be at least the number of regions (3), is 2")]
    [InlineData("home = key, survive = region", "home = key keeps all copies of a key in one region, so it does not go with survive = region")]
    [InlineData("survive = region, 2 regions", "survive = region needs so many copies and regions that most copies are left when a region is lost: use copies = 3 in three regions, or more; there are 3 copies and 2 regions")]
    [InlineData("survive = region, copies = 4", "survive = region needs so many copies and regions that most copies are left when a region is lost: use copies = 3 in three regions, or more; there are 4 copies and 3 regions")]
    public void Settings_that_contradict_each_other_are_refused_in_one_line(string given, string refusal)
    {
        var regions = given.Contains("2 regions", StringComparison.Ordinal) ? 2 : 3;
        var settings = Settings(9, 3, 9) with { Zones = given.Contains("no regions", StringComparison.Ordinal) ? new Dictionary<NodeId, string>() : Enumerable.Range(1, 9).ToDictionary(i => new NodeId($"n{i}"), i => $"r{i % regions}/z{i}") };
        settings = settings with
        {
            IsSorted = given.Contains("by = range", StringComparison.Ordinal),
            HasHomes = given.Contains("home = key", StringComparison.Ordinal),
            SurvivesRegion = given.Contains("survive", StringComparison.Ordinal),
            Shards = given.Contains("shards = ", StringComparison.Ordinal) ? given[^1] - '0' : 9,
            Copies = given.Contains("copies = ", StringComparison.Ordinal) ? given[^1] - '0' : 3,
        };
        Assert.Equal($"keyspace 'orders': {refusal}", Assert.Throws<ArgumentException>(settings.Validated).Message);
    }

    [Fact]
    public void The_copies_survive_the_loss_of_any_region() => Gen.Select(Gen.Int[3, 9], Gen.Int[2, 5], Gen.Int[1, 9]).Sample((nodes, regions, copies) =>
    {
        var settings = Settings(nodes, 1, 5) with { SurvivesRegion = true, Copies = Math.Min(copies, nodes), Zones = Enumerable.Range(1, nodes).ToDictionary(i => new NodeId($"n{i}"), i => $"r{i % regions}") };
        try
        {
            settings = settings.Validated();
        }
        catch (ArgumentException) when (settings.Copies != 3 || regions < 3)        // three copies in three regions must be accepted
        {
            return;
        }

        Assert.All(ShardMap.Found(settings).Shards, shard => Assert.All(shard.Nodes.GroupBy(settings.ZoneOf), region => Assert.True(2 * (shard.Nodes.Count - region.Count()) > shard.Nodes.Count)));
    });

    private static string Text(Shard shard) => $"{Convert.ToHexString(shard.From)} {shard.Group} {string.Join(' ', shard.Nodes)} {shard.Home} {shard.Forgotten}";

    private static KeyspaceSettings Settings(int nodes, int copies, int shards) => new KeyspaceSettings
    {
        Name = "orders",
        ShardKeyParts = 2,
        Shards = shards,
        Copies = copies,
        Nodes = [.. Enumerable.Range(1, nodes).Select(i => new NodeId($"n{i}"))],
        StateMachine = () => new KeyValueMachine(),
    }.Validated();
}
