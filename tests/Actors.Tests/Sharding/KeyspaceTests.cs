using System.Buffers;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using CsCheck;

namespace Actors.Tests.ShardingTests;

/// <summary>A keyspace over groups that answer at once.</summary>
public sealed class KeyspaceTests
{
    private static readonly Gen<string> AnyKey = Gen.Select(Gen.Int[0, 5], Gen.Int[0, 3], Gen.Int[0, 3]).Select((a, b, c) => c == 0 ? $"{a}/{b}" : $"{a}/{b}/{c}");

    private static readonly Gen<(int Shards, int Parts, bool IsSorted, bool HasHomes)> AnyOrder = Gen.Select(Gen.Int[6, 15], Gen.Int[0, 2], Gen.Bool, Gen.Bool);

    private static readonly string[] Prefixes = ["", "1", "1/", "1/2", "1/2/", "none"];

    [Fact]
    public Task A_keyspace_answers_like_one_group() =>
        Gen.Select(AnyOrder, Gen.Select(Gen.Int[0, 3], AnyKey).Array[0, 60], Gen.Int[0, Prefixes.Length - 1].Select(i => Prefixes[i]), Gen.Int[1, 5]).SampleAsync(async (order, steps, prefix, limit) =>
        {
            var (shards, parts, isSorted, hasHomes) = order;
            var (keyspace, group) = (new KeyValueClient(Open(isSorted ? 0 : shards, parts, isSorted: isSorted, hasHomes: hasHomes).Keys), new KeyValueClient(new DirectGroup()));
            foreach (var (step, key) in steps)
            {
                var expected = await StepAsync(group, step, key);
                Assert.Equal(expected, await StepAsync(keyspace, step, key));
            }

            var all = await group.ScanAllAsync(prefix, limit);
            var found = await keyspace.ScanAllAsync(prefix, limit);
            Assert.Equal(all, found.Order(StringComparer.Ordinal));     // each key once, and none too many
            if (isSorted || ShardKey.TryGetCommon(Encoding.UTF8.GetBytes(prefix), parts, out _))
                Assert.Equal(all, found);
        });

    [Fact]
    public async Task A_scan_goes_on_after_many_keys_that_it_does_not_want()
    {
        var keys = new KeyValueClient(Open(shards: 2, parts: 0).Keys);
        for (var i = 0; i < 5_000; i++)
            await keys.TryPutAsync($"other/{i}", "");
        await keys.TryPutAsync("wanted/1", "x");
        Assert.Equal(["wanted/1 x"], await keys.ScanAllAsync("wanted", limit: 10));
    }

    [Fact]
    public async Task A_key_with_fewer_parts_than_the_shard_key_is_refused_in_one_line()
    {
        var keyspace = Open(shards: 3, parts: 2);
        const string Refusal = "key 'greeting' has fewer parts than the shard key of keyspace 'orders', which has 2: parts are separated by '/'";
        var keys = new KeyValueClient(keyspace.Keys);
        Assert.Equal(
            (Outcome.Failed, Refusal), ((await keys.TryPutAsync("greeting", "x")) is var put ? (put.Outcome, put.Error) : default));
        Assert.Equal((Outcome.Failed, Refusal), ((await keys.TryScanAsync("", after: "greeting")) is var scan ? (scan.Outcome, scan.Error) : default));
        Assert.StartsWith(Refusal, Assert.Throws<ArgumentException>(() => keyspace.Of("greeting"u8.ToArray())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_state_machine_sees_only_the_data_of_one_shard_key()
    {
        var keyspace = Open(shards: 1, parts: 1, () => new CountingMachine());
        var (first, second) = (keyspace.Of("a/1"u8.ToArray()), keyspace.Of("b"u8.ToArray()));
        await first.TrySubmitAsync("x"u8.ToArray());
        await first.TrySubmitAsync("y"u8.ToArray());
        await second.TrySubmitAsync("x"u8.ToArray());
        Assert.Equal("2: x y", await CountAsync(first));
        Assert.Equal("2: x y", await CountAsync(keyspace.Of("a/2"u8.ToArray())));
        Assert.Equal("1: x", await CountAsync(second));
        Assert.Equal("0: ", await CountAsync(keyspace.Of("c"u8.ToArray())));

        Assert.Equal(["x", "y"], (await first.WatchAsync(default, after: 0, default).TakeAsync(2)).Select(change => change.Key.ToText()));

        static async Task<string> CountAsync(IReplicatedGroup group) => Encoding.UTF8.GetString((await group.TryQueryAsync(default)).Payload.Span);
    }

    [Fact]
    public async Task A_watch_of_all_shards_goes_on_from_its_position()
    {
        var keyspace = Open(shards: 5, parts: 0);
        var keys = new KeyValueClient(keyspace.Keys);
        for (var i = 0; i < 20; i++)
            await keys.TryPutAsync($"{(i % 2 == 0 ? "even" : "odd")}/{i}", "x");
        var start = $"orders:0:{string.Join('.', Enumerable.Repeat(0, 5))}";

        var all = await keyspace.WatchAsync(default, start).TakeAsync(20);
        Assert.Equal(20, all.Select(change => change.Change.Key.ToText()).Distinct().Count());
        var rest = await keyspace.WatchAsync(default, all[7].Position).TakeAsync(12);
        Assert.Equal(20, all.Take(8).Concat(rest).Select(change => change.Change.Key.ToText()).Distinct().Count());
        Assert.All(await keyspace.WatchAsync("odd"u8.ToArray(), start).TakeAsync(10), change => Assert.StartsWith("odd/", change.Change.Key.ToText(), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("5")]
    [InlineData("carts:0:0.0.0")]
    [InlineData("orders:0.0.0")]
    [InlineData("orders:0:0.0")]
    [InlineData("orders:0:0.0.x")]
    public async Task A_position_of_another_keyspace_is_refused(string position)
    {
        var e = await Assert.ThrowsAsync<ArgumentException>(() => Open(shards: 3, parts: 0).WatchAsync(default, position).TakeAsync(1));
        Assert.StartsWith($"'{position}' is not a position in keyspace 'orders'", e.Message, StringComparison.Ordinal);
    }

    private static Keyspace Open(int shards, int parts, Func<IStateMachine>? machine = null, bool isSorted = false, bool hasHomes = false)
    {
        var settings = new KeyspaceSettings
        {
            Name = "orders",
            ShardKeyParts = parts,
            IsSorted = isSorted,
            HasHomes = hasHomes,
            Shards = shards,
            Copies = 1,
            Nodes = [.. Enumerable.Range(0, 6).Select(i => new NodeId($"n{i}"))],
            Zones = Enumerable.Range(0, 6).ToDictionary(i => new NodeId($"n{i}"), i => $"{i}"),       // the keys of these tests begin with 0 to 5
            StateMachine = machine ?? (() => new KeyValueMachine()),
        }.Validated();
        var map = ShardMap.Found(settings);
        var keyspace = new Keyspace(settings.Name, settings.Order, id => new AppliedGroup(new ShardMachine(settings.StateMachine, map.FoundingRangeOf(id), settings.Order)), TimeSpan.FromSeconds(1));
        keyspace.Open(map);
        return keyspace;
    }

    private static async Task<string> StepAsync(KeyValueClient client, int step, string key) => step switch
    {
        0 => (await client.TryGetAsync(key)) is var get ? $"{get.Found} {get.Value.ToText()}" : "",
        1 => (await client.TryPutAsync(key, key)) is var put ? $"{put.Changed}" : "",
        2 => (await client.TryDeleteAsync(key)) is var delete ? $"{delete.Changed}" : "",
        _ => (await client.TryPutAsync(key, "new", Precondition.IfMissing)) is var put ? $"{put.Changed} {put.ConditionFailed}" : "",
    };

    /// <summary>Stores each command as a key, and counts its keys.</summary>
    private sealed class CountingMachine : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
        {
            context.State.Put(command.ToArray(), [1]);
            context.Publish(command.ToArray(), []);
        }

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
        {
            var keys = state.Scan([], null).Select(pair => Encoding.UTF8.GetString(pair.Key)).ToList();
            reply.Write(Encoding.UTF8.GetBytes($"{keys.Count}: {string.Join(' ', keys)}"));
        }
    }
}
