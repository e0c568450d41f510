using System.Buffers;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using CsCheck;

namespace Actors.Tests.ShardingTests;

/// <summary>The rules for regions in maps, shards and settings. A <see cref="MovingKeyspace"/> has the regions 0, 1 and 2.</summary>
public sealed class RegionTests
{
    private static readonly PlaceOrder WithHomes = new(0, HasHomes: true);

    [Fact]
    public async Task A_write_at_any_moment_of_a_closing_is_refused_or_keeps_the_region_open()
    {
        for (var (moment, wasSealed) = (0, false); !wasSealed; moment++)
        {
            var orders = new MovingKeyspace(WithHomes);
            var (source, neighbour) = (orders.Groups[new("orders.s2")], orders.Groups[new("orders.s1")]);
            var (left, time) = (moment, TimeProvider.System);
            var put = KeyValueCodec.WriteCommand(new KeyValueCommand { Op = KeyValueOp.Put, Key = "1/bob"u8, Value = "x"u8 });
            await orders.Table.ChangeAsync(map => map.Close("1", "orders").Merge(new GroupId("orders.s2")));

            await new RangeMover(orders.Table, id => new LateGroup(orders.Groups[id], Write, time), time, orders.Log.Add).RunAsync();

            var map = await orders.Table.ReadAsync();
            Assert.Equal((!wasSealed, wasSealed ? 0 : 1), (map.HasShardIn("1"), source.Places.Count));
            Assert.DoesNotContain(map.Moves, move => move.IsUnderWay);
            Assert.DoesNotContain(neighbour.Commands, command => command[0] == (byte)RangeStepKind.Add);

            int Write()
            {
                if (left-- == 0)
                    wasSealed = source.TrySubmitAsync(ShardRequest.In(WithHomes.PlaceOf("1/bob"u8), put)).Result.Outcome
                        is Outcome.Elsewhere;
                return 0;
            }
        }
    }

    [Fact]
    public async Task A_scan_passes_a_closed_region()
    {
        var orders = new MovingKeyspace(WithHomes);
        await orders.Keys.TryPutAsync("2/a", "x");
        await orders.Table.ChangeAsync(map => map.Close("1", "orders").Merge(new GroupId("orders.s2")));
        await orders.Mover.RunAsync();
        orders.Keyspace.Refresh();

        Assert.Equal("2/a", (await orders.Keys.TryScanAsync("")).Entries.Single().Key.ToText());
        Assert.Equal(Outcome.Ok, (await orders.Keys.TryScanAsync("1/")).Outcome);
    }

    [Fact]
    public async Task From_the_level_of_regions_on_a_key_without_a_region_can_be_changed_but_not_added()
    {
        var orders = new MovingKeyspace(WithHomes with { Parts = 1 });      // both keys have the same shard key
        var first = orders.Groups[new("orders.s1")];
        first.RaiseLevel(1, GroupLevel.Regions - 1);
        Assert.Equal(Outcome.Ok, (await orders.Keys.TryPutAsync("/ann", "1")).Outcome);

        first.RaiseLevel(1, GroupLevel.Regions);

        Assert.StartsWith("a new key must begin with its region", (await orders.Keys.TryPutAsync("/bob", "1")).Error);
        Assert.Equal(Outcome.Failed, (await orders.Keys.TryIncrementAsync("/bob"u8.ToArray())).Outcome);
        Assert.False((await orders.Keys.TryGetAsync("/bob")).Found);
        Assert.Equal(2, (await orders.Keys.TryIncrementAsync("/ann"u8.ToArray())).Number);
        Assert.Equal("2", (await orders.Keys.TryGetAsync("/ann")).Value.ToText());
        Assert.True((await orders.Keys.TryDeleteAsync("/ann")).Changed);
        Assert.Equal(Outcome.Failed, (await orders.Keys.TryPutAsync("/ann", "1")).Outcome);
        Assert.Equal(3, first.Changes.Count);
    }

    [Fact]
    public async Task A_state_machine_keeps_its_shard_keys_without_a_region_and_gets_no_new_one()
    {
        var orders = new MovingKeyspace(WithHomes, machine: () => new Rows());
        Assert.Equal(Outcome.Ok, await AddAsync("/ann", row: 1));

        orders.Groups[new("orders.s1")].RaiseLevel(1, GroupLevel.Regions);

        Assert.Equal(Outcome.Ok, await AddAsync("/ann", row: 2));
        Assert.Equal(Outcome.Failed, await AddAsync("/bob", row: 1));
        Assert.Equal(Outcome.Ok, await AddAsync("0/bob", row: 1));

        async Task<Outcome> AddAsync(string key, byte row) =>
            (await orders.Keyspace.Of(System.Text.Encoding.UTF8.GetBytes(key)).TrySubmitAsync(new[] { row })).Outcome;
    }

    [Fact]
    public void The_closed_regions_follow_the_fields_that_released_versions_read()
    {
        var map = ShardMap.Found(Settings("eu", "us", "ap") with { HasHomes = true });
        var closed = (map with { Closed = ["us", "ap"] }).Encode();

        Assert.Equal([.. map.Encode(), 0x0A, 2, .. "us"u8, 0x0A, 2, .. "ap"u8], closed);
        Assert.Equal(["us", "ap"], ShardMap.Decode("orders", closed).Closed);
    }

    [Fact]
    public void Copies_keep_the_promise_to_survive_exactly_when_each_region_holds_a_minority() =>
        Gen.Int[1, 4].Select(number => $"r{number}").Array[1, 7].Sample(regions =>
        {
            var settings = Settings(regions) with { SurvivesRegion = true, Copies = regions.Length };
            var survives = regions.CountBy(region => region).All(region => 2 * region.Value < regions.Length);
            Assert.Equal(survives, KeyspacePromise.Breach(settings, "", settings.Nodes) is null);
        });

    [Fact]
    public void A_listed_region_with_one_node_takes_no_copy_from_the_other_regions()
    {
        var settings = (Settings("eu", "eu", "eu", "au") with { HasHomes = true }).Validated();

        Assert.Equal((3, 1), (settings.CopiesIn("eu"), settings.CopiesIn("au")));
        Assert.Equal("has 2 of 3 copies", KeyspacePromise.Breach(settings, "eu", [.. settings.Nodes.Take(2)]));
    }

    [Fact]
    public void The_home_region_in_code_chooses_the_nodes()
    {
        var settings = Settings("eu", "us", "eu") with { HomeRegion = "eu" };

        Assert.Equal("n1 n3", string.Join(' ', settings.Validated().Nodes));
        Assert.StartsWith(
            "keyspace 'orders': home = uss, but no node is in that region: set home to one of eu, us",
            Assert.Throws<ArgumentException>((settings with { HomeRegion = "uss" }).Validated).Message);
        Assert.Contains("not both", Assert.Throws<ArgumentException>((settings with { HasHomes = true }).Validated).Message);
    }

    private static KeyspaceSettings Settings(params string[] regions)
    {
        var zones = regions.Index().ToDictionary(node => new NodeId($"n{node.Index + 1}"), node => node.Item);
        return new KeyspaceSettings { Name = "orders", Nodes = [.. zones.Keys], Zones = zones, StateMachine = () => new KeyValueMachine() };
    }

    private sealed class Rows : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) =>
            context.State.Put([.. command], []);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => reply.Write(state.Get(query));
    }
}
