using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using CsCheck;

namespace Actors.Tests.ShardingTests;

/// <summary>Ranges that move between groups that answer at once.</summary>
public sealed class HandoverTests
{
    private static readonly Gen<PlaceOrder> AnyOrder = Gen.Select(Gen.Bool, Gen.Bool).Select((isSorted, hasHomes) => new PlaceOrder(2, isSorted, hasHomes));
    private static readonly Gen<(int Step, int Key)[]> AnySteps = Gen.Select(Gen.Int[0, 5], Gen.Int[0, 40]).Array[0, 60];

    [Fact]
    public async Task A_change_that_makes_the_map_too_large_is_refused_and_not_tried_again()
    {
        var orders = new MovingKeyspace();
        var tries = 0;
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => orders.Table.ChangeAsync(map =>
        {
            Assert.Equal(1, ++tries);
            var longPlaces = Enumerable.Range(1, 70).Select(i => map.Shards[0] with { From = [(byte)i, .. new byte[1_000]] });
            return map with { Shards = [map.Shards[0], .. longPlaces] };
        }));
        Assert.Contains("the map of keyspace 'orders' would be over its limit of 65536 bytes", refusal.Message, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public Task A_keyspace_answers_like_one_group_while_its_shards_are_split_and_merged() =>
        Gen.Select(AnyOrder, AnySteps).SampleAsync(async (order, steps) =>
        {
            var (orders, group) = (new MovingKeyspace(order), new KeyValueClient(new DirectGroup()));
            await RunStepsAsync(orders, steps, group);
            await RequireEqualAsync(orders, group);
        });

    [Fact, Gate]
    public Task After_its_latest_changes_were_lost_the_map_agrees_with_the_shards_again() =>
        Gen.Select(AnyOrder, AnySteps, Gen.Int[0, 25], Gen.Int[0, 40], Gen.Bool).SampleAsync(async (order, steps, left, choice, isSplit) =>
        {
            var (orders, group) = (new MovingKeyspace(order), new KeyValueClient(new DirectGroup()));
            await RunStepsAsync(orders, steps, group);
            var early = await orders.Table.ReadAsync();

            // The hand-over stops after some steps, and the map forgets it.
            if (!await orders.BeginAsync(isSplit, choice))
                return;
            await new RangeMover(orders.Table, id => new FailingGroup(orders.Keyspace.Group(id), () => left-- > 0), TimeProvider.System, _ => { }).RunAsync();
            await orders.Table.ChangeAsync(_ => early);
            await orders.Mover.RecoverAsync(loss: 1, orders.Keyspace.Map!);
            Assert.Equal(1, (await orders.Table.ReadAsync()).LossAt);
            orders.Keyspace.Refresh();
            await RequireEqualAsync(orders, group);
            await RunStepsAsync(orders, steps, group);
            await RequireEqualAsync(orders, group);
        });

    [Fact]
    public async Task A_map_that_lost_a_whole_shard_is_not_made_again()
    {
        var orders = new MovingKeyspace();
        var early = await orders.Table.ReadAsync();
        await orders.ReshapeAsync(isSplit: true, 0);
        await orders.Table.ChangeAsync(_ => early);
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => orders.Mover.RecoverAsync(loss: 1, early));
        Assert.Equal(
            "the range from 4000000000000000 on belongs to a shard that the map does not know, "
            + "because the group that holds the map has lost its latest entries", e.Message);
        Assert.Equal(0, (await orders.Table.ReadAsync()).LossAt);
    }

    [Fact]
    public async Task A_split_of_a_sorted_shard_halves_its_data()
    {
        var orders = new MovingKeyspace(new PlaceOrder(1, IsSorted: true));
        Assert.False(await orders.BeginAsync(isSplit: true, 0));
        for (var i = 0; i < 100; i++)
            await orders.Keys.TryPutAsync($"customer{i:D2}/name", "x");
        await orders.ReshapeAsync(isSplit: true, 0);
        Assert.Equal([50, 50], (await orders.Table.ReadAsync()).Shards.Select(shard => orders.Groups[shard.Group].Places.Count));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_middle_of_the_writes_divides_the_busy_keys(bool isSorted)
    {
        var orders = new MovingKeyspace(new PlaceOrder(1, isSorted));
        var map = orders.Keyspace.Map!;
        var busy = Enumerable.Range(0, 100).Select(i => $"z{i}").Where(key => map.Find(PlaceOf(key)) == 0).Take(8).ToList();
        for (var i = 0; i < 4_000; i++)
            await orders.Keys.TryPutAsync(i < 1_000 ? $"quiet{i}" : busy[i % busy.Count], "x");
        var middle = await orders.Groups[map.Shards[0].Group].TryQueryAsync(new[] { ShardRequest.MiddleOfWrites });
        Assert.Equal(4, busy.Count(key => PlaceOf(key).AsSpan().SequenceCompareTo(middle.Payload.Span) < 0));

        byte[] PlaceOf(string key) => map.Order.PlaceOf(Encoding.UTF8.GetBytes(key));
    }

    [Theory, InlineData("one/"), InlineData("growing")]
    public async Task Writes_to_one_shard_key_or_to_the_end_of_the_keys_split_no_shard(string prefix)
    {
        var orders = new MovingKeyspace(new PlaceOrder(1, IsSorted: true));
        for (var i = 0; i < 3_000; i++)
            await orders.Keys.TryPutAsync($"{prefix}{i:D4}", "x");
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => orders.Keyspace.SplitWritesAsync(orders.Keyspace.Shards[0]));
        Assert.StartsWith("no split would divide the writes of orders.s1", e.Message, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_range_that_changes_faster_than_its_source_can_note_stays_there_with_all_its_keys()
    {
        var (orders, written) = (new MovingKeyspace(new PlaceOrder(1), noteBytes: 500), 0);
        var mover = new RangeMover(orders.Table, id => new LateGroup(orders.Keyspace.Group(id), Write, TimeProvider.System), TimeProvider.System, orders.Log.Add);
        await orders.BeginAsync(isSplit: false, 1);
        for (var i = 0; i < 4; i++)
            await mover.RunAsync();
        Assert.Equal(3, orders.Log.Count(line => line.EndsWith("too many of its keys have changed during the copy", StringComparison.Ordinal)));
        Assert.EndsWith("stay in orders.s2", orders.Log[^1], StringComparison.Ordinal);
        Assert.Equal(written, (await orders.Keys.ScanAllAsync()).Count);

        int Write()
        {
            for (var i = 0; i < 10; i++)
                orders.Keys.TryPutAsync($"{written++}", "x").GetAwaiter().GetResult();
            return 0;
        }
    }

    [Theory]
    [InlineData("0", false), InlineData("1", false), InlineData("2", false)]
    [InlineData("00", true), InlineData("3", true), InlineData("15", true)]
    public async Task A_region_that_is_new_gets_a_shard_of_its_own(string region, bool isNew)
    {
        var orders = new MovingKeyspace(new PlaceOrder(0, HasHomes: true));
        await orders.Keys.TryPutAsync("0/a", "0");
        await orders.Keys.TryPutAsync("1/a", "1");
        await orders.Keys.TryPutAsync("2/a", "2");
        NodeId added = new("new");
        var settings = new KeyspaceSettings { Name = "orders", HasHomes = true, Copies = 1, Nodes = [added], Zones = new Dictionary<NodeId, string> { [added] = region }, StateMachine = () => new KeyValueMachine() };
        if (isNew)
            Assert.Equal($"a key of keyspace 'orders' must begin with one of its regions, not with '{region}': 0, 1, 2", (await orders.Keys.TryPutAsync($"{region}/a", "x")).Error);

        orders.Keyspace.Open(await orders.Table.ChangeAsync(map => map.Extend(region, settings)));
        await orders.Mover.RunAsync();
        orders.Keyspace.Refresh();
        await orders.Keys.TryPutAsync($"{region}/a", region);
        var map = await orders.Table.ReadAsync();
        Assert.Equal(isNew ? 4 : 3, map.Shards.Count);
        Assert.All(map.Shards, shard => Assert.Equal([shard.Home], orders.Groups[shard.Group].Places.Select(place => map.Order.RegionOf(place))));
    }

    [Fact]
    public async Task An_idempotency_token_counts_after_its_key_has_moved()
    {
        var orders = new MovingKeyspace();
        var first = await orders.Keys.TryIncrementAsync("count"u8.ToArray(), token: "t"u8.ToArray());
        for (var i = 0; i < 5; i++)
        {
            await orders.SplitAllAsync();
            Assert.Equal(first.Number, (await orders.Keys.TryIncrementAsync("count"u8.ToArray(), token: "t"u8.ToArray())).Number);
        }

        Assert.Equal("1", (await orders.Keys.TryGetAsync("count")).Value.ToText());
        Assert.Equal(Outcome.TokenReused, (await orders.Keys.TryIncrementAsync("count"u8.ToArray(), 2, "t"u8.ToArray())).Outcome);
    }

    [Fact, Gate]
    public async Task Revisions_of_a_key_grow_across_hand_overs()
    {
        var orders = new MovingKeyspace();
        for (var (i, last) = (0, 0L); i < 6; i++)
        {
            var written = await orders.Keys.TryPutAsync("a", $"{i}");
            Assert.True(written.Revision > last, $"{written.Revision} after {last}");
            last = written.Revision;
            Assert.Equal(last, (await orders.Keys.TryGetAsync("a")).Revision);
            await orders.SplitAllAsync();
            Assert.Equal(last, (await orders.Keys.TryGetAsync("a")).Revision);
        }
    }

    [Fact]
    public async Task A_shard_that_lost_a_part_of_its_log_serves_nothing_until_the_map_has_confirmed_its_range()
    {
        var orders = new MovingKeyspace();
        await orders.Keys.TryPutAsync("a", "1");
        var (map, place) = (await orders.Table.ReadAsync(), ShardKey.Hash("a"u8));
        var group = map.Shards[map.Find(place)].Group;
        orders.Groups[group].AcceptLoss();
        Assert.Equal(Outcome.Unavailable, (await orders.Keys.TryGetAsync("a"u8.ToArray(), timeout: TimeSpan.FromMilliseconds(50))).Outcome);
        await orders.Mover.ConfirmAsync(group);
        Assert.Equal("1", (await orders.Keys.TryGetAsync("a")).Value.ToText());
    }

    [Fact, Gate]
    public async Task A_large_range_moves_in_many_chunks_and_nothing_of_it_stays_behind()
    {
        var orders = new MovingKeyspace();
        var value = new string('x', 300);
        for (var i = 0; i < 5_000; i++)
            await orders.Keys.TryPutAsync($"{i}", value);
        await orders.Keys.TryPutAsync("long"u8.ToArray(), new byte[KeyValueLimits.MaxValueBytes]);        // longer than a chunk
        for (var i = 0; i < 3; i++)
            await orders.SplitAllAsync();
        await orders.ReshapeAsync(isSplit: false, 5);
        Assert.Equal(5_001, (await orders.Keys.ScanAllAsync()).Distinct().Count());
        Assert.Equal(KeyValueLimits.MaxValueBytes, (await orders.Keys.TryGetAsync("long")).Value.Length);
        foreach (var shard in (await orders.Table.ReadAsync()).Groups)
            Assert.All(orders.Groups[shard.Group].Places, place => Assert.True(orders.Keyspace.Map!.RangeOf(shard.Group)?.Contains(place)));
    }

    private static async Task RunStepsAsync(MovingKeyspace orders, (int Step, int Key)[] steps, KeyValueClient group)
    {
        foreach (var (step, key) in steps)
        {
            if (step >= 4)
                await orders.ReshapeAsync(step == 4, key);
            else
                Assert.Equal(await StepAsync(group, step, $"{key % 3}/{key}"), await StepAsync(orders.Keys, step, $"{key % 3}/{key}"));
        }
    }

    /// <summary>The keyspace has the keys and values of <paramref name="group"/>. Each shard serves the range that the map gives it.</summary>
    private static async Task RequireEqualAsync(MovingKeyspace orders, KeyValueClient group)
    {
        Assert.Equal(await group.ScanAllAsync(), (await orders.Keys.ScanAllAsync()).Order(StringComparer.Ordinal));
        var map = await orders.Table.ReadAsync();
        foreach (var shard in map.Groups)
            Assert.Equal(map.RangeOf(shard.Group), (await RangeRead.OwnerAsync(orders.Keyspace.Group(shard.Group))).Owner.Served);
    }

    private static async Task<string> StepAsync(KeyValueClient client, int step, string key) => step switch
    {
        0 => (await client.TryGetAsync(key)) is var get ? $"{get.Found} {get.Value.ToText()}" : "",
        1 => (await client.TryPutAsync(key, key)) is var put ? $"{put.Changed}" : "",
        2 => (await client.TryDeleteAsync(key)) is var delete ? $"{delete.Changed}" : "",
        _ => (await client.TryIncrementAsync(key)) is var sum ? $"{sum.Number}" : "",
    };

    /// <summary>A group that stops to answer.</summary>
    private sealed class FailingGroup(IReplicatedGroup group, Func<bool> answers) : IReplicatedGroup
    {
        private static readonly GroupReply None = new(Outcome.Unavailable, default, 0, default, "stopped");

        public GroupId Id => group.Id;

        public Task<GroupReply> TrySubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) => answers() ? group.TrySubmitAsync(command, token, timeout) : Task.FromResult(None);

        public Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) => answers() ? group.TryQueryAsync(query, mode, timeout) : Task.FromResult(None);

        public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => group.WatchAsync(prefix, after, cancellation);

        public IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => group.WatchWithPositionsAsync(prefix, after, cancellation);
    }
}
