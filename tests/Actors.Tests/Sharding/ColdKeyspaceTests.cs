using Actors.Replication.KeyValue;
using Actors.Sharding;
using Actors.Typed;

namespace Actors.Tests.ShardingTests;

/// <summary>The built-in scans of shards that are larger than the memory find their rows prefetched.</summary>
public sealed class ColdKeyspaceTests
{
    [Fact, Gate]
    public async Task Lookups_scans_and_a_split_read_no_row_in_place()
    {
        const int Keys = 300;
        var orders = new MovingKeyspace(new PlaceOrder(1, IsSorted: true), isAtNewestLevel: true);
        for (var key = 0; key < Keys; key++)
            await orders.Keys.TryPutAsync($"k{key:000}", new string('v', 40_000));      // the copy scans several times
        var source = Assert.Single(orders.Groups.Values);
        source.IsCold = true;

        Assert.True((await orders.Keys.TryGetAsync("k007")).Found);
        var afterLookup = source.PrefetchedRows;
        Assert.Equal(Keys, await CountAsync(orders.Keys));
        var afterScan = source.PrefetchedRows;
        await orders.ReshapeAsync(isSplit: true, 0);

        Assert.Equal((1, 0), (afterLookup, source.MissedRows));
        Assert.True(afterScan > Keys && source.PrefetchedRows >= afterScan + Keys + (Keys / 2), $"{afterScan}, {source.PrefetchedRows}");
        Assert.Equal((2, Keys), ((await orders.Table.ReadAsync()).Shards.Count, await CountAsync(orders.Keys)));
    }

    [Fact]
    public async Task The_lists_for_an_operator_read_no_row_in_place()
    {
        var customers = new MovingKeyspace(new PlaceOrder(1, IsSorted: true), isAtNewestLevel: true, machine: () => new Customer());
        foreach (var key in (string[])["ann", "bob", "cy"])
            await new TypedKeyspace<CustomerCommand, long>(customers.Keyspace).Of(key).SubmitAsync(new Buy("tea", 20));
        var shard = Assert.Single(customers.Groups.Values);
        shard.IsCold = true;
        var bob = new StateInspector(customers.Keyspace.Of("bob"u8.ToArray()));

        Assert.Equal(["ann", "bob", "cy"], (await customers.Keyspace.ListShardKeysAsync()).Keys);
        Assert.Equal(4, (await bob.ListCollectionsAsync()).Items.Count);
        Assert.Equal(20, (await bob.ListItemsAsync(CollectionKind.Dictionary, "orders")).Items.Count);

        Assert.Equal(0, shard.MissedRows);
        Assert.True(shard.PrefetchedRows > 20);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_page_reads_a_few_megabytes_at_most_also_when_it_returns_no_values(bool isKeyspace)
    {
        var orders = new MovingKeyspace(new PlaceOrder(1, IsSorted: true));
        var keys = isKeyspace ? orders.Keys : new KeyValueClient(new AppliedGroup(new KeyValueMachine()));
        for (var key = 0; key < 150; key++)
            await keys.TryPutAsync($"k{key:000}", new string('v', 60_000));

        var pages = await keys.ScanPagesAsync("k"u8.ToArray(), keysOnly: true).ToListAsync();

        Assert.Equal([70, 70, 10], pages.Select(page => page.Entries.Count));
    }

    private static async Task<int> CountAsync(KeyValueClient keys) =>
        (await keys.ScanPagesAsync("k"u8.ToArray()).ToListAsync()).Sum(page => page.Entries.Count);
}
