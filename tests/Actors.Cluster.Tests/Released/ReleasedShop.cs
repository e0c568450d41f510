using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>The processes of the shop in the archive of 0.2.0. It reads their state in the form that <c>expected.json</c> has.</summary>
/// <param name="folder">The unpacked archive.</param>
/// <param name="payments">The URL that the effects call.</param>
internal sealed class ReleasedShop(
    IReadOnlyList<string> program, string folder, int count, string settings, string payments, ITestOutputHelper output)
    : ArchivedApplication(
        program, folder, "data/shop", [.. Enumerable.Range(1, count).Select(number => $"n{number}")], $"cluster = app\n{settings}", output,
        clock: null, ("SHOP_PAYMENTS", payments))
{
    /// <summary>Waits until each node is ready, and has a lease from the roster of fast failover.</summary>
    public async Task ReadyAsync()
    {
        await HealthyAsync();
        foreach (var web in Servers)
        {
            await RealCluster.UntilAsync($"{web.Url} has a lease", async () =>
                await web.SendAsync(HttpMethod.Get, "failover") is { Body: "Healthy" } answer ? answer : null);
        }
    }

    public Task<string> CommandAsync(string path, string type, JsonObject fields, string? token = null)
    {
        fields.Insert(0, "$type", type);
        return SendAsync(Servers[0], "POST", $"{path}?once={token ?? $"{Guid.NewGuid()}"}", fields.ToJsonString());
    }

    public async Task<long> WalletAsync(string type, JsonObject fields) =>
        (long)JsonNode.Parse(await CommandAsync("wallets", type, fields))!["amount"]!;

    /// <summary>All that both the data folders and the backup have.</summary>
    public async Task<Dictionary<string, object>> StateAsync()
    {
        var ids = await ListAsync("journals/persistence/ids?", "ids");
        var shardKeys = await ListAsync("keyspaces/orders/shard-keys?", "keys");
        var carts = await Task.WhenAll(Enumerable.Range(0, 6).Select(cart => WebAsync("GET", $"carts/{cart}")));
        var state = new Dictionary<string, object>
        {
            ["carts"] = carts.Select(cart => cart["items"]),
            ["wallets"] = await Task.WhenAll(BalanceAsync("ann"), BalanceAsync("bob")),
            ["persistence ids"] = Columns(ids, "id", "highest", "deletedTo"),
            ["events with declared names"] = await RecordsAsync("events", ids, payload => payload),
            ["snapshots with declared names"] = await RecordsAsync("snapshots", ids, payload => payload),
            ["ordered keys"] = await WebAsync("GET", "tickets/9.5"),
            ["shard keys, without the deleted one"] = shardKeys.Select(each => $"{each["key"]}").Order(StringComparer.Ordinal),
        };
        foreach (var group in (string[])["demand", "deposits", "recent", "tickets", "visits"])
            state[$"state of {group}"] = await CollectionsAsync($"groups/{group}");
        foreach (var list in (string[])["messages", "timers", "parked"])
            state[$"backlog: {list}"] = await BacklogAsync("orders", list);
        return state;

        Task<long> BalanceAsync(string wallet) => WalletAsync("get-balance", new() { ["id"] = wallet });
    }

    /// <summary>What the backup does not have.</summary>
    public async Task<Dictionary<string, object?>> StateOfNodesAsync()
    {
        var status = await ReadAsync("status");
        return new()
        {
            ["the retired group"] = status["retired"]?.AsArray().Select(each => each!["name"]),
            ["the restored copy"] = await CollectionsAsync("keyspaces/yesterday", "key=done&"),
            ["its paused effects, messages and timers"] = await BacklogAsync("yesterday", "paused"),
            ["the last good backup"] = status["backup"]?["lastGoodId"],
        };
    }

    public async Task<IEnumerable<JsonNode>> ReceiptsAsync(string order) =>
        from item in await ListAsync($"keyspaces/orders/state/items?key={order}&kind=list&name=receipts&", "items")
        select JsonNode.Parse($"{item["value"]}");

    private async Task<object> BacklogAsync(string keyspace, string list)
    {
        var items = await ListAsync($"keyspaces/{keyspace}/backlog?list={list}&", "items");
        return Columns(items.OrderBy(item => $"{item["id"]}", StringComparer.Ordinal), "id", "time");
    }
}
