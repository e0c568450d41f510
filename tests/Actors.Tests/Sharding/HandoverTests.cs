using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.TestKit;
using Actors.Tests.KeyValue;
using CsCheck;

namespace Actors.Tests.ShardingTests;

/// <summary>Ranges that move between groups that answer at once.</summary>
public sealed class HandoverTests
{
    private readonly DirectGroup _maps = new();
    private static readonly Gen<PlaceOrder> AnyOrder = Gen.Select(Gen.Bool, Gen.Bool).Select((isSorted, hasHomes) => new PlaceOrder(2, isSorted, hasHomes));
    private static readonly Gen<(int Step, int Key)[]> AnySteps = Gen.Select(Gen.Int[0, 5], Gen.Int[0, 40]).Array[0, 60];

    private readonly Dictionary<GroupId, AppliedGroup> _groups = [];
    private readonly List<string> _log = [];
    private readonly Keyspace _keyspace;
    private readonly ShardMapTable _table;
    private readonly RangeMover _mover;

    public HandoverTests()
        : this(new PlaceOrder(1))
    {
    }

    private HandoverTests(PlaceOrder order, long noteBytes = ChangeNotes.MostBytes)
    {
        NodeId[] nodes = [new("n0"), new("n1"), new("n2")];
        var settings = new KeyspaceSettings
        {
            Name = "orders",
            ShardKeyParts = order.Parts,
            IsSorted = order.IsSorted,
            HasHomes = order.HasHomes,
            Shards = order.IsSorted ? 0 : order.HasHomes ? 3 : 2,
            Copies = 1,
            Nodes = nodes,
            Zones = nodes.ToDictionary(node => node, node => node.Value[1..]),      // the first part of a key is 0, 1 or 2
            StateMachine = () => new KeyValueMachine(),
        }.Validated();
        var founded = ShardMap.Found(settings);
        _keyspace = new Keyspace("orders", order, id => _groups[id] = new AppliedGroup(new ShardMachine(new KeyValueMachine(), founded.FoundingRangeOf(id), order, noteBytes)), TimeSpan.FromSeconds(5));
        _keyspace.Refresh = () => _keyspace.Open(_table!.ReadAsync().GetAwaiter().GetResult());
        _table = new ShardMapTable(_maps, "orders");
        new KeyValueClient(_maps).PutAsync("orders"u8.ToArray(), founded.Encode()).GetAwaiter().GetResult();
        _keyspace.Open(founded);
        _mover = new RangeMover(_table, _keyspace.Group, TimeProvider.System, _log.Add);
    }

    private KeyValueClient Keys => new(_keyspace.Keys);

    [Fact]
    public async Task A_change_that_makes_the_map_too_large_is_refused_and_not_tried_again()
    {
        var tries = 0;
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => _table.ChangeAsync(map =>
        {
            Assert.Equal(1, ++tries);
            var longPlaces = Enumerable.Range(1, 70).Select(i => map.Shards[0] with { From = [(byte)i, .. new byte[1_000]] });
            return map with { Shards = [map.Shards[0], .. longPlaces] };
        }));
        Assert.Contains("the map of keyspace 'orders' would be over its limit of 65536 bytes", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public Task A_keyspace_answers_like_one_group_while_its_shards_are_split_and_merged() =>
        Gen.Select(AnyOrder, AnySteps).SampleAsync(async (order, steps) =>
        {
            var (test, group) = (new HandoverTests(order), new KeyValueClient(new DirectGroup()));
            await test.TakeAsync(steps, group);
            await test.RequireEqualAsync(group);
        });

    [Fact]
    public Task After_its_latest_changes_were_lost_the_map_agrees_with_the_shards_again() =>
        Gen.Select(AnyOrder, AnySteps, Gen.Int[0, 25], Gen.Int[0, 40], Gen.Bool).SampleAsync(async (order, steps, left, choice, isSplit) =>
        {
            var (test, group) = (new HandoverTests(order), new KeyValueClient(new DirectGroup()));
            await test.TakeAsync(steps, group);
            var early = await test._table.ReadAsync();

            // The hand-over stops after some steps, and the map forgets it.
            if (!await test.BeginAsync(isSplit, choice))
                return;
            await new RangeMover(test._table, id => new FailingGroup(test._keyspace.Group(id), () => left-- > 0), TimeProvider.System, _ => { }).RunAsync();
            await test._table.ChangeAsync(_ => early);
            await test._mover.RecoverAsync(loss: 1, test._keyspace.Map!);
            Assert.Equal(1, (await test._table.ReadAsync()).LossAt);
            test._keyspace.Refresh();
            await test.RequireEqualAsync(group);
            await test.TakeAsync(steps, group);
            await test.RequireEqualAsync(group);
        });

    [Fact]
    public async Task A_map_that_lost_a_whole_shard_is_not_made_again()
    {
        var early = await _table.ReadAsync();
        await ReshapeAsync(isSplit: true, 0);
        await _table.ChangeAsync(_ => early);
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => _mover.RecoverAsync(loss: 1, early));
        Assert.Equal("the places from 4000000000000000 on belong to a shard that the map does not know, because the group that holds the map has lost its latest entries", e.Message);
        Assert.Equal(0, (await _table.ReadAsync()).LossAt);
    }

    [Fact]
    public async Task A_split_of_a_sorted_shard_halves_its_data()
    {
        var test = new HandoverTests(new PlaceOrder(1, IsSorted: true));
        Assert.False(await test.BeginAsync(isSplit: true, 0));
        for (var i = 0; i < 100; i++)
            await test.Keys.PutAsync($"customer{i:D2}/name", "x");
        await test.ReshapeAsync(isSplit: true, 0);
        Assert.Equal([50, 50], (await test._table.ReadAsync()).Shards.Select(shard => test._groups[shard.Group].Places.Count));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_middle_of_the_writes_divides_the_busy_keys(bool isSorted)
    {
        var test = new HandoverTests(new PlaceOrder(1, isSorted));
        var map = test._keyspace.Map!;
        var busy = Enumerable.Range(0, 100).Select(i => $"z{i}").Where(key => map.Find(PlaceOf(key)) == 0).Take(8).ToList();
        for (var i = 0; i < 4_000; i++)
            await test.Keys.PutAsync(i < 1_000 ? $"quiet{i}" : busy[i % busy.Count], "x");
        var middle = await test._groups[map.Shards[0].Group].QueryAsync(new[] { ShardRequest.MiddleOfWrites });
        Assert.Equal(4, busy.Count(key => PlaceOf(key).AsSpan().SequenceCompareTo(middle.Payload.Span) < 0));

        byte[] PlaceOf(string key) => map.Order.PlaceOf(Encoding.UTF8.GetBytes(key));
    }

    [Theory, InlineData("one/"), InlineData("growing")]
    public async Task Writes_to_one_shard_key_or_to_the_end_of_the_keys_split_no_shard(string prefix)
    {
        var test = new HandoverTests(new PlaceOrder(1, IsSorted: true));
        for (var i = 0; i < 3_000; i++)
            await test.Keys.PutAsync($"{prefix}{i:D4}", "x");
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => test._keyspace.SplitWritesAsync(test._keyspace.Shards[0]));
        Assert.StartsWith("no split would divide the writes of orders.s1", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_range_that_changes_faster_than_its_source_can_note_stays_there_with_all_its_keys()
    {
        var (test, written) = (new HandoverTests(new PlaceOrder(1), noteBytes: 500), 0);
        var mover = new RangeMover(test._table, id => new LateGroup(test._keyspace.Group(id), Write, TimeProvider.System), TimeProvider.System, test._log.Add);
        await test.BeginAsync(isSplit: false, 1);
        for (var i = 0; i < 4; i++)
            await mover.RunAsync();
        Assert.Equal(3, test._log.Count(line => line.EndsWith("too many of its keys have changed during the copy", StringComparison.Ordinal)));
        Assert.EndsWith("stay in orders.s2", test._log[^1], StringComparison.Ordinal);
        Assert.Equal(written, (await AllAsync(test.Keys)).Count);

        int Write()
        {
            for (var i = 0; i < 10; i++)
                test.Keys.PutAsync($"{written++}", "x").GetAwaiter().GetResult();
            return 0;
        }
    }

    [Fact]
    public async Task A_region_that_is_new_gets_a_shard_of_its_own()
    {
        foreach (var region in (string[])["0", "1", "2", "00", "3", "15"])
        {
            var test = new HandoverTests(new PlaceOrder(0, HasHomes: true));
            await test.Keys.PutAsync("0/a", "0");
            await test.Keys.PutAsync("1/a", "1");
            await test.Keys.PutAsync("2/a", "2");
            NodeId added = new("new");
            var settings = new KeyspaceSettings { Name = "orders", HasHomes = true, Copies = 1, Nodes = [added], Zones = new Dictionary<NodeId, string> { [added] = region }, StateMachine = () => new KeyValueMachine() };
            var isNew = region.Length > 1 || region == "3";
            if (isNew)
                Assert.Equal($"a key of keyspace 'orders' must begin with one of its regions, not with '{region}': 0, 1, 2", (await test.Keys.PutAsync($"{region}/a", "x")).Error);

            test._keyspace.Open(await test._table.ChangeAsync(map => map.Extend(region, settings)));
            await test._mover.RunAsync();
            test._keyspace.Refresh();
            await test.Keys.PutAsync($"{region}/a", region);
            var map = await test._table.ReadAsync();
            Assert.Equal(isNew ? 4 : 3, map.Shards.Count);
            Assert.All(map.Shards, shard => Assert.Equal([shard.Home], test._groups[shard.Group].Places.Select(place => map.Order.RegionOf(place))));
        }
    }

    [Fact]
    public async Task An_idempotency_token_counts_after_its_key_has_moved()
    {
        var first = await Keys.IncrementAsync("count"u8.ToArray(), token: "t"u8.ToArray());
        for (var i = 0; i < 5; i++)
        {
            await SplitAllAsync();
            Assert.Equal(first.Number, (await Keys.IncrementAsync("count"u8.ToArray(), token: "t"u8.ToArray())).Number);
        }

        Assert.Equal("1", (await Keys.GetAsync("count")).Value.ToText());
        Assert.Equal(Outcome.TokenReused, (await Keys.IncrementAsync("count"u8.ToArray(), 2, "t"u8.ToArray())).Outcome);
    }

    [Fact]
    public async Task Revisions_of_a_key_grow_across_hand_overs()
    {
        for (var (i, last) = (0, 0L); i < 6; i++)
        {
            var written = await Keys.PutAsync("a", $"{i}");
            Assert.True(written.Revision > last, $"{written.Revision} after {last}");
            last = written.Revision;
            Assert.Equal(last, (await Keys.GetAsync("a")).Revision);
            await SplitAllAsync();
            Assert.Equal(last, (await Keys.GetAsync("a")).Revision);
        }
    }

    [Fact]
    public async Task A_watch_gets_every_change_once_and_in_order_across_hand_overs()
    {
        var start = await _keyspace.PositionAsync(default);
        var (expected, seen, positions) = (new Dictionary<string, List<string>>(), new Dictionary<string, List<string>>(), new List<string> { start });
        var total = 0;
        var random = new Random(5);
        var writing = Task.Run(async () =>
        {
            for (var i = 0; i < 300; i++)
            {
                var key = $"{random.Next(20)}";
                await Keys.PutAsync(key, $"{i}");
                expected.TryAdd(key, []);
                expected[key].Add($"{i}");
                if (i % 25 == 24)
                    await ReshapeAsync(random.Next(3) > 0, random.Next(40));
            }
        });
        while (total < 300)
        {
            // The watch ends now and then, and another one continues from its position.
            using var end = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            await foreach (var change in _keyspace.WatchAsync(default, positions[^1], end.Token))
            {
                positions.Add(change.Position);
                if (change.Change.IsPosition)
                    continue;
                seen.TryAdd(change.Change.Key.ToText(), []);
                seen[change.Change.Key.ToText()].Add(change.Change.Value.ToText());
                if (++total % 70 == 0 || total == 300)
                    break;
            }
        }

        await writing;
        Assert.Equal(expected.OrderBy(pair => pair.Key).Select(Text), seen.OrderBy(pair => pair.Key).Select(Text));

        static string Text(KeyValuePair<string, List<string>> pair) => $"{pair.Key}: {string.Join(' ', pair.Value)}";
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_watch_gets_the_changes_of_a_range_that_went_away_and_came_back_before_its_node_knew(bool isOfOneKey)
    {
        var late = new Keyspace("orders", _keyspace.Order, id => _groups[id], TimeSpan.FromSeconds(5));
        late.Refresh = () => late.Open(_keyspace.Map!);
        late.Open(_keyspace.Map!);
        var shardKey = Enumerable.Range(0, 100).Select(i => $"{i}").First(i => late.Map!.Find(ShardKey.Hash(Encoding.UTF8.GetBytes(i))) == 1);
        var start = await late.PositionAsync(default);
        for (var i = 0; i < 3; i++)
        {
            await Keys.PutAsync($"{shardKey}/x", $"{i}");
            await ReshapeAsync(isSplit: i % 2 == 1, i % 2 == 1 ? 0 : 1);
        }

        var values = new List<string>();
        await foreach (var change in late.WatchAsync(isOfOneKey ? Encoding.UTF8.GetBytes($"{shardKey}/") : default, start))
        {
            if (!change.Change.IsPosition)
                values.Add(change.Change.Value.ToText());
            if (values.Count == 3)
                break;
        }

        Assert.Equal(["0", "1", "2"], values);
    }

    [Fact]
    public async Task A_position_is_that_of_one_moment_when_a_range_moves_meanwhile()
    {
        var key = Enumerable.Range(0, 100).Select(i => $"{i}").First(i => _keyspace.Map!.Find(ShardKey.Hash(Encoding.UTF8.GetBytes(i))) == 0);
        var (second, hasMoved) = (_keyspace.Map!.Shards[1].Group, false);
        var other = new Keyspace("orders", _keyspace.Order, id => id == second ? new LateGroup(_groups[id], Move, TimeProvider.System) : _groups[id], TimeSpan.FromSeconds(5));
        other.Refresh = () => other.Open(_keyspace.Map!);
        other.Open(_keyspace.Map!);
        var start = await other.PositionAsync(default);
        await Keys.PutAsync(key, "2");
        await foreach (var change in other.WatchAsync(default, start))
        {
            if (change.Change.IsPosition)
                continue;
            Assert.Equal("2", change.Change.Value.ToText());
            break;
        }

        // The first shard has given its position, and the second has not.
        int Move()
        {
            if (hasMoved)
                return 0;
            hasMoved = true;
            Keys.PutAsync(key, "0").GetAwaiter().GetResult();
            ReshapeAsync(isSplit: false, 0).GetAwaiter().GetResult();
            Keys.PutAsync(key, "1").GetAwaiter().GetResult();
            return 0;
        }
    }

    [Fact]
    public async Task A_watch_of_one_shard_key_begins_at_a_revision_of_an_earlier_group()
    {
        var (first, written) = ((await Keys.PutAsync("a/0", "0")).Revision, 10);
        for (var i = 1; i <= written; i++)
        {
            await Keys.PutAsync($"a/{i % 2}", $"{i}");
            if (i % 3 == 0)
                await SplitAllAsync();
        }

        var values = new List<string>();
        await foreach (var change in Keys.WatchAsync("a/"u8.ToArray(), first))
        {
            values.Add(change.Value.ToText());
            if (values.Count == written)
                break;
        }

        Assert.Equal(Enumerable.Range(1, written).Select(i => $"{i}"), values);
    }

    [Fact]
    public async Task A_watch_of_one_shard_key_goes_on_when_other_keys_of_its_shard_have_moved()
    {
        var (start, first) = (await _keyspace.PositionAsync("a/"u8.ToArray()), (await Keys.PutAsync("a/0", "0")).Revision);
        for (var i = 0; i < 50; i++)
            await Keys.PutAsync($"other{i}", "x");
        for (var i = 0; i < 3; i++)
            await SplitAllAsync();
        await Keys.PutAsync("a/1", "1");

        var (all, later) = (new List<string>(), new List<string>());
        await foreach (var change in _keyspace.WatchAsync("a/"u8.ToArray(), start))
        {
            if (!change.Change.IsPosition)
                all.Add(change.Change.Value.ToText());
            if (all.Count == 2)
                break;
        }

        await foreach (var change in Keys.WatchAsync("a/"u8.ToArray(), first))
        {
            later.Add(change.Value.ToText());
            break;
        }

        Assert.Equal(["0", "1"], all);
        Assert.Equal(["1"], later);
    }

    [Fact]
    public async Task After_many_hand_overs_a_watch_begins_with_the_present_and_refuses_a_position_that_is_too_old()
    {
        var start = await _keyspace.PositionAsync(default);
        await Keys.PutAsync("a/0", "0");
        for (var i = 0; i < 80; i++)
            await ReshapeAsync(isSplit: i % 2 == 0, 0);
        await Assert.ThrowsAsync<CompactedException>(async () =>
        {
            await foreach (var _ in _keyspace.WatchAsync(default, start))
                break;
        });
        var next = _keyspace.WatchAsync("a/"u8.ToArray()).GetAsyncEnumerator();
        var moved = next.MoveNextAsync();
        for (var i = 1; !moved.IsCompleted; i++)
            await Keys.PutAsync("a/0", $"{i}");
        Assert.True(await moved);
        await next.DisposeAsync();
    }

    [Fact]
    public async Task A_shard_that_lost_a_part_of_its_log_serves_nothing_until_the_map_has_confirmed_its_range()
    {
        await Keys.PutAsync("a", "1");
        var (map, place) = (await _table.ReadAsync(), ShardKey.Hash("a"u8));
        var group = map.Shards[map.Find(place)].Group;
        _groups[group].AcceptLoss();
        Assert.Equal(Outcome.Unavailable, (await Keys.GetAsync("a"u8.ToArray(), timeout: TimeSpan.FromMilliseconds(50))).Outcome);
        await _mover.ConfirmAsync(group);
        Assert.Equal("1", (await Keys.GetAsync("a")).Value.ToText());
    }

    [Fact]
    public async Task A_large_range_moves_in_many_chunks_and_nothing_of_it_stays_behind()
    {
        var value = new string('x', 300);
        for (var i = 0; i < 5_000; i++)
            await Keys.PutAsync($"{i}", value);
        await Keys.PutAsync("long"u8.ToArray(), new byte[KeyValueLimits.MaxValueBytes]);        // longer than a chunk
        for (var i = 0; i < 3; i++)
            await SplitAllAsync();
        await ReshapeAsync(isSplit: false, 5);
        Assert.Equal(5_001, (await AllAsync(Keys)).Distinct().Count());
        Assert.Equal(KeyValueLimits.MaxValueBytes, (await Keys.GetAsync("long")).Value.Length);
        foreach (var shard in (await _table.ReadAsync()).Groups)
            Assert.All(_groups[shard.Group].Places, place => Assert.True(_keyspace.Map!.RangeOf(shard.Group)?.Contains(place)));
    }

    [Fact]
    public async Task A_shard_in_a_hand_over_cannot_begin_another()
    {
        var map = await _table.ReadAsync();
        var first = map.Shards[0].Group;
        var split = map.Split(first, "orders", map.Shards[0].Nodes);
        Assert.Equal("places of orders.s1 are being handed over: wait until that has ended", Assert.Throws<OperationFailedException>(() => split.Merge(first)).Message);
        Assert.Equal("orders.s9 holds no places", Assert.Throws<OperationFailedException>(() => map.Merge(new GroupId("orders.s9"))).Message);
    }

    private async Task<RangeOwner> OwnerOfAsync(GroupId group)
        => RangeOwner.Decode((await _keyspace.Group(group).QueryAsync(new RangeRead(RangeReadKind.Owner, 0, 0, Replication.StateTransfer.StateCursor.Start).Encode())).Payload);

    private async Task TakeAsync((int Step, int Key)[] steps, KeyValueClient group)
    {
        foreach (var (step, key) in steps)
        {
            if (step >= 4)
                await ReshapeAsync(step == 4, key);
            else
                Assert.Equal(await StepAsync(group, step, $"{key % 3}/{key}"), await StepAsync(Keys, step, $"{key % 3}/{key}"));
        }
    }

    /// <summary>The keyspace has the keys of <paramref name="group"/>, and its shards own what the map says.</summary>
    private async Task RequireEqualAsync(KeyValueClient group)
    {
        Assert.Equal(await AllAsync(group), (await AllAsync(Keys)).Order(StringComparer.Ordinal));
        var map = await _table.ReadAsync();
        foreach (var shard in map.Groups)
            Assert.Equal(map.RangeOf(shard.Group), (await OwnerOfAsync(shard.Group)).Served);
    }

    /// <summary>False when the shard is the only one, or has only one shard key.</summary>
    private async Task<bool> BeginAsync(bool isSplit, int choice)
    {
        var shards = (await _table.ReadAsync()).Shards;
        var shard = shards[choice % shards.Count];
        var middle = isSplit ? await _keyspace.MiddleOfAsync(shard.Group) : null;
        try
        {
            _keyspace.Open(await _table.ChangeAsync(map => isSplit ? map.Split(shard.Group, "orders", shard.Nodes, middle) : map.Merge(shard.Group)));
            return true;
        }
        catch (OperationFailedException e)
        {
            Assert.Contains("only", e.Message, StringComparison.Ordinal);
            return false;
        }
    }

    private async Task ReshapeAsync(bool isSplit, int choice)
    {
        await BeginAsync(isSplit, choice);
        await _mover.RunAsync();
        Assert.DoesNotContain(_log, line => line.Contains("interrupted", StringComparison.Ordinal));
    }

    private async Task SplitAllAsync()
    {
        for (var i = (await _table.ReadAsync()).Shards.Count - 1; i >= 0; i--)
            await ReshapeAsync(isSplit: true, i);
    }

    private static async Task<string> StepAsync(KeyValueClient client, int step, string key) => step switch
    {
        0 => (await client.GetAsync(key)) is var get ? $"{get.Found} {get.Value.ToText()}" : "",
        1 => (await client.PutAsync(key, key)) is var put ? $"{put.Changed}" : "",
        2 => (await client.DeleteAsync(key)) is var delete ? $"{delete.Changed}" : "",
        _ => (await client.IncrementAsync(key)) is var sum ? $"{sum.Number}" : "",
    };

    private static async Task<List<string>> AllAsync(KeyValueClient client)
    {
        var keys = new List<string>();
        await foreach (var page in client.ScanPagesAsync("", limit: 7))
            keys.AddRange(page.Entries.Select(entry => entry.Key.ToText()));
        return keys;
    }

    /// <summary>A group that stops to answer.</summary>
    private sealed class FailingGroup(IReplicatedGroup group, Func<bool> answers) : IReplicatedGroup
    {
        private static readonly GroupReply None = new(Outcome.Unavailable, default, 0, default, "stopped");

        public GroupId Id => group.Id;

        public Task<GroupReply> SubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) => answers() ? group.SubmitAsync(command, token, timeout) : Task.FromResult(None);

        public Task<GroupReply> QueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) => answers() ? group.QueryAsync(query, mode, timeout) : Task.FromResult(None);

        public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => group.WatchAsync(prefix, after, cancellation);

        public IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => group.WatchWithPositionsAsync(prefix, after, cancellation);
    }
}
