using System.Buffers;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Swarms;
using Actors.Typed;
using CsCheck;

namespace Actors.Tests.ShardingTests;

public sealed class ShardKeyListTests
{
    private static readonly Gen<PlaceOrder> AnyOrder =
        Gen.Select(Gen.Bool, Gen.Bool).Select((isSorted, hasHomes) => new PlaceOrder(2, isSorted, hasHomes));

    private static readonly Gen<string[]> AnyKeys = Gen.Select(Gen.Int[0, 2], Gen.String[Gen.Char["ab\0ÿ"], 0, 3])
        .Select((home, rest) => $"{home}/{rest}").ArrayUnique[0, 30];

    [Fact, Gate]
    public Task Each_key_comes_once_although_shards_split_and_merge_between_the_pages() =>
        Gen.Select(AnyOrder, AnyKeys, Gen.Int[1, 7], Gen.Select(Gen.Bool, Gen.Int[0, 40]).Array[30]).SampleAsync(
            async (order, keys, limit, changes) =>
            {
                var orders = new MovingKeyspace(order, machine: () => new Customer());
                foreach (var key in keys)
                    await new TypedKeyspace<CustomerCommand, long>(orders.Keyspace).Of(key).SubmitAsync(new Buy("tea"));
                var other = orders.OpenOnOtherNode(orders.Keyspace.Group);      // its map is outdated at each page

                List<string> listed = [];
                string? from = null;
                foreach (var (isSplit, choice) in changes)
                {
                    var page = await other.ListShardKeysAsync(from, limit);
                    listed.AddRange(page.Keys);
                    from = page.ContinueWith;
                    if (from is null || listed.Count > keys.Length)
                        break;
                    Assert.Equal(limit, page.Keys.Count);
                    await orders.ReshapeAsync(isSplit, choice);
                    orders.Keyspace.Refresh();      // the other node asks this one for the map
                }

                var inOrder = order.IsSorted ? listed : [.. listed.Order(StringComparer.Ordinal)];
                Assert.Equal(keys.Order(StringComparer.Ordinal), inOrder);
            });

    [Fact, Gate]
    public void Each_list_is_whole_while_a_cluster_splits_a_shard_and_loses_a_node()
    {
        var settings = SimSettings.Of(3).WithKeyspace("customers", 2);
        var customers = settings.Keyspaces[0] with { StateMachine = () => new Customer() };
        using var cluster = new SimCluster(1, settings with { Keyspaces = [customers] }).Begin();
        cluster.Settle();
        var keyspace = cluster["n1"].Node.Replication.Keyspace("customers");
        string[] keys = [.. Enumerable.Range(100, 60).Select(number => $"c{number}")];
        foreach (var key in keys)
            cluster.Await(new TypedKeyspace<CustomerCommand, long>(keyspace).Of(key).SubmitAsync(new Buy("tea", 20)));

        var split = keyspace.SplitAsync(keyspace.Shards[0]);
        var lists = 0;
        for (; !split.IsCompleted; lists++)
            Assert.Equal(keys, ListAll());
        cluster.Await(split);
        cluster["n2"].Machine.Crash();

        Assert.Equal(keys, ListAll());
        Assert.Equal(3, keyspace.Shards.Count);
        Assert.InRange(lists, 2, int.MaxValue);

        IEnumerable<string> ListAll()
        {
            List<ShardKeyPage> pages = [cluster.Await(keyspace.ListShardKeysAsync(limit: 25))];
            while (pages[^1].ContinueWith is { } from)
                pages.Add(cluster.Await(keyspace.ListShardKeysAsync(from, 25)));
            return pages.SelectMany(page => page.Keys).Order(StringComparer.Ordinal);
        }
    }

    [Fact]
    public async Task A_page_reads_one_row_of_each_key_and_writes_no_entry()
    {
        var orders = new MovingKeyspace(new PlaceOrder(1, IsSorted: true), machine: () => new Customer());
        for (var i = 0; i < 20; i++)
            await new TypedKeyspace<CustomerCommand, long>(orders.Keyspace).Of($"c{i}").SubmitAsync(new Buy("tea", 500));
        var shard = Assert.Single(orders.Groups.Values);
        var state = new CountingReader(new Rows([.. shard.State]));

        new ShardKeyScan([], Limit: 10).Answer(state, orders.Keyspace.Order, PlaceRange.All);

        Assert.Equal(11, state.ScannedRows);
        Assert.Equal(20, (await orders.Keyspace.ListShardKeysAsync()).Keys.Count);
        Assert.Equal(20, shard.Commands.Count);
    }

    [Fact]
    public async Task A_full_page_of_the_longest_keys_takes_several_answers()
    {
        var orders = new MovingKeyspace(new PlaceOrder(1, IsSorted: true), machine: () => new Customer());
        string[] keys = [.. Enumerable.Range(1_000, 200).Select(number => $"{number}".PadRight(1_024, 'x'))];
        foreach (var key in keys)
            await new TypedKeyspace<CustomerCommand, long>(orders.Keyspace).Of(key).SubmitAsync(new Buy("tea"));

        var page = await orders.Keyspace.ListShardKeysAsync(limit: 200);

        Assert.Equal(keys, page.Keys);
        Assert.Null(page.ContinueWith);
    }

    [Fact]
    public async Task A_wrong_request_is_refused_with_what_would_be_right()
    {
        var keyspace = new MovingKeyspace().Keyspace;

        var ofKeys = await Assert.ThrowsAsync<OperationFailedException>(() => keyspace.ListShardKeysAsync());

        Assert.EndsWith("the keyspace holds keys and values: scan IKeyspace.Keys for them", ofKeys.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>("from", () => keyspace.ListShardKeysAsync("no cursor!"));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("limit", () => keyspace.ListShardKeysAsync(limit: 1_001));
    }

    [Fact]
    public async Task An_older_node_is_named_as_the_cause()
    {
        var keyspace = new MovingKeyspace().OpenOnOtherNode(_ => new AppliedGroup(new OlderShard()));

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => keyspace.ListShardKeysAsync());

        Assert.Equal(
            "keyspace 'orders' cannot list its shard keys: "
            + "the shard does not know the request kind 132; its node may have an older program",
            refusal.Message);
    }

    private sealed class Rows(KeyValuePair<byte[], byte[]>[] rows) : IStateReader
    {
        public byte[]? Get(ReadOnlySpan<byte> key) => throw new NotSupportedException();

        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to) =>
            rows.Where(row => new PlaceRange(from, to).Contains(row.Key));
    }

    /// <summary>Refuses as the released shards do.</summary>
    private sealed class OlderShard : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) =>
            throw ShardRequest.Unknown(command[0]);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => throw ShardRequest.Unknown(query[0]);
    }
}
