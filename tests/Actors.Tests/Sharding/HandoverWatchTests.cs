using System.Text;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;

namespace Actors.Tests.ShardingTests;

/// <summary>Clients watch a keyspace while its ranges move between groups.</summary>
public sealed class HandoverWatchTests
{
    [Fact]
    public async Task A_watch_gets_every_change_once_and_in_order_across_hand_overs()
    {
        var orders = new MovingKeyspace();
        var start = await orders.Keyspace.PositionAsync(default);
        var (expected, seen, positions) = (new Dictionary<string, List<string>>(), new Dictionary<string, List<string>>(), new List<string> { start });
        var total = 0;
        var random = new Random(5);
        var writing = Task.Run(async () =>
        {
            for (var i = 0; i < 300; i++)
            {
                var key = $"{random.Next(20)}";
                await orders.Keys.TryPutAsync(key, $"{i}");
                expected.TryAdd(key, []);
                expected[key].Add($"{i}");
                if (i % 25 == 24)
                    await orders.ReshapeAsync(random.Next(3) > 0, random.Next(40));
            }
        });
        while (total < 300)
        {
            // The watch ends now and then, and another one continues from its position.
            using var end = new CancellationTokenSource(Reads.Limit);
            await foreach (var change in orders.Keyspace.WatchAsync(default, positions[^1], end.Token))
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
        var orders = new MovingKeyspace();
        var late = orders.OpenOnOtherNode(id => orders.Groups[id]);
        var shardKey = Enumerable.Range(0, 100).Select(i => $"{i}").First(i => late.Map!.Find(ShardKey.Hash(Encoding.UTF8.GetBytes(i))) == 1);
        var start = await late.PositionAsync(default);
        for (var i = 0; i < 3; i++)
        {
            await orders.Keys.TryPutAsync($"{shardKey}/x", $"{i}");
            await orders.ReshapeAsync(isSplit: i % 2 == 1, i % 2 == 1 ? 0 : 1);
        }

        Assert.Equal(["0", "1", "2"], await late.WatchAsync(isOfOneKey ? Encoding.UTF8.GetBytes($"{shardKey}/") : default, start).Values().TakeAsync(3));
    }

    [Fact]
    public async Task A_position_is_that_of_one_moment_when_a_range_moves_meanwhile()
    {
        var orders = new MovingKeyspace();
        var key = Enumerable.Range(0, 100).Select(i => $"{i}").First(i => orders.Keyspace.Map!.Find(ShardKey.Hash(Encoding.UTF8.GetBytes(i))) == 0);
        var (second, hasMoved) = (orders.Keyspace.Map!.Shards[1].Group, false);
        var other = orders.OpenOnOtherNode(id => id == second ? new LateGroup(orders.Groups[id], Move, TimeProvider.System) : orders.Groups[id]);
        var start = await other.PositionAsync(default);
        Assert.True(hasMoved);
        await orders.Keys.TryPutAsync(key, "2");
        Assert.Equal(["2"], await other.WatchAsync(default, start).Values().TakeAsync(1));

        // The first shard has given its position, and the second has not.
        int Move()
        {
            if (hasMoved)
                return 0;
            hasMoved = true;
            orders.Keys.TryPutAsync(key, "0").GetAwaiter().GetResult();
            orders.ReshapeAsync(isSplit: false, 0).GetAwaiter().GetResult();
            orders.Keys.TryPutAsync(key, "1").GetAwaiter().GetResult();
            return 0;
        }
    }

    [Fact]
    public async Task A_watch_of_one_shard_key_begins_at_a_revision_of_an_earlier_group()
    {
        var orders = new MovingKeyspace();
        var (first, written) = ((await orders.Keys.TryPutAsync("a/0", "0")).Revision, 10);
        for (var i = 1; i <= written; i++)
        {
            await orders.Keys.TryPutAsync($"a/{i % 2}", $"{i}");
            if (i % 3 == 0)
                await orders.SplitAllAsync();
        }

        var changes = await orders.Keys.WatchAsync("a/"u8.ToArray(), first).TakeAsync(written);
        Assert.Equal(Enumerable.Range(1, written).Select(i => $"{i}"), changes.Select(change => change.Value.ToText()));
    }

    [Fact]
    public async Task A_watch_of_one_shard_key_goes_on_when_other_keys_of_its_shard_have_moved()
    {
        var orders = new MovingKeyspace();
        var (start, first) = (await orders.Keyspace.PositionAsync("a/"u8.ToArray()), (await orders.Keys.TryPutAsync("a/0", "0")).Revision);
        for (var i = 0; i < 50; i++)
            await orders.Keys.TryPutAsync($"other{i}", "x");
        for (var i = 0; i < 3; i++)
            await orders.SplitAllAsync();
        await orders.Keys.TryPutAsync("a/1", "1");

        Assert.Equal(["0", "1"], await orders.Keyspace.WatchAsync("a/"u8.ToArray(), start).Values().TakeAsync(2));
        Assert.Equal(["1"], (await orders.Keys.WatchAsync("a/"u8.ToArray(), first).TakeAsync(1)).Select(change => change.Value.ToText()));
    }

    [Fact]
    public async Task After_many_hand_overs_a_watch_begins_with_the_present_and_refuses_a_position_that_is_too_old()
    {
        var orders = new MovingKeyspace();
        var start = await orders.Keyspace.PositionAsync(default);
        await orders.Keys.TryPutAsync("a/0", "0");
        for (var i = 0; i < 80; i++)
            await orders.ReshapeAsync(isSplit: i % 2 == 0, 0);
        await Assert.ThrowsAsync<CompactedException>(() => orders.Keyspace.WatchAsync(default, start).TakeAsync(1));
        var next = orders.Keyspace.WatchAsync("a/"u8.ToArray()).Values().TakeAsync(1);
        await orders.Keys.TryPutAsync("a/0", "1");        // the groups answer at once, so the watch has its position already
        Assert.Equal(["1"], await next);
    }
}
