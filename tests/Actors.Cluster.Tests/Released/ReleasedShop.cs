using System.Text.Json;
using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>The processes of the shop in the archive of 0.2.0. It reads their state in the form that <c>expected.json</c> has.</summary>
internal sealed class ReleasedShop : IDisposable
{
    private readonly ITestOutputHelper _output;
    private readonly List<(LoggedProcess Process, HttpNode Web)> _nodes = [];
    private readonly HttpNode _api;

    /// <param name="folder">The unpacked archive.</param>
    /// <param name="payments">The URL that the effects call.</param>
    public ReleasedShop(IReadOnlyList<string> program, string folder, int count, string settings, string payments, ITestOutputHelper output)
    {
        _output = output;
        var (ports, apiPorts, webPorts) = (Ports.Free(count), Ports.Free(count), Ports.Free(count));
        var names = Enumerable.Range(1, count).Select(number => $"n{number}").ToList();
        _api = new HttpNode($"http://127.0.0.1:{apiPorts[0]}/v1/", null);
        foreach (var (i, name) in names.Index())
        {
            var file = Path.Combine(folder, $"{name}.conf");
            File.WriteAllText(file, $$"""
                actors {
                  cluster = app, node = {{name}}, address = "127.0.0.1:{{ports[i]}}", http.port = {{apiPorts[i]}}
                  seeds = {{JsonSerializer.Serialize(ports.Select(port => $"127.0.0.1:{port}"))}}
                  initial-nodes = {{JsonSerializer.Serialize(names)}}
                  data-directory = data/shop/{{name}}, backup.to = data/shop/backups
                  {{settings}}
                }
                """);
            var web = new HttpNode($"http://127.0.0.1:{webPorts[i]}/", null);
            var process = new LoggedProcess(program, Path.Combine(folder, $"{name}.log"), folder)
            {
                Variables = { ["ACTORS_CONFIG"] = file, ["ASPNETCORE_URLS"] = web.Url, ["SHOP_PAYMENTS"] = payments },
            };
            _nodes.Add((process, web));
            process.Start();
        }
    }

    public int Count => _nodes.Count;

    public Task HealthyAsync() => Task.WhenAll(_nodes.Select(node => RealCluster.UntilAsync($"{node.Web.Url} is ready", async () =>
        await node.Web.SendAsync(HttpMethod.Get, "healthz") is { Status: 200 } answer ? answer : null)));

    /// <summary>Waits until each node is ready, and has a lease from the roster of fast failover.</summary>
    public async Task ReadyAsync()
    {
        await HealthyAsync();
        foreach (var (_, web) in _nodes)
        {
            await RealCluster.UntilAsync($"{web.Url} has a lease", async () =>
                await web.SendAsync(HttpMethod.Get, "failover") is { Body: "Healthy" } answer ? answer : null);
        }
    }

    /// <summary>A request to the application's own routes.</summary>
    public async Task<JsonNode> WebAsync(string method, string path) => JsonNode.Parse(await SendAsync(_nodes[0].Web, method, path))!;

    public Task<string> CommandAsync(string path, string type, JsonObject fields, string? token = null)
    {
        fields.Insert(0, "$type", type);
        return SendAsync(_nodes[0].Web, "POST", $"{path}?once={token ?? $"{Guid.NewGuid()}"}", fields.ToJsonString());
    }

    public async Task<long> WalletAsync(string type, JsonObject fields) =>
        (long)JsonNode.Parse(await CommandAsync("wallets", type, fields))!["amount"]!;

    public async Task<JsonNode> ReadAsync(string path) => JsonNode.Parse(await SendAsync(_api, "GET", path))!;

    public Task<string> PostAsync(string path) => SendAsync(_api, "POST", path);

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
            ["events with declared names"] = await RecordsAsync("events"),
            ["snapshots with declared names"] = await RecordsAsync("snapshots"),
            ["ordered keys"] = await WebAsync("GET", "tickets/9.5"),
            ["shard keys, without the deleted one"] = shardKeys.Select(each => $"{each["key"]}").Order(StringComparer.Ordinal),
        };
        foreach (var group in (string[])["demand", "deposits", "recent", "tickets", "visits"])
            state[$"state of {group}"] = await CollectionsAsync($"groups/{group}");
        foreach (var list in (string[])["messages", "timers", "parked"])
            state[$"backlog: {list}"] = await BacklogAsync("orders", list);
        return state;

        Task<long> BalanceAsync(string wallet) => WalletAsync("get-balance", new() { ["id"] = wallet });

        async Task<object> RecordsAsync(string kind)
        {
            var records = new Dictionary<string, object>();
            foreach (var id in ids.Select(each => $"{each["id"]}"))
            {
                var rows = await ListAsync($"journals/persistence/{kind}?id={id}&", kind);
                records[id] = Columns(rows, "sequenceNr", "time", "serializer", "manifest", "payload");
            }

            return records;
        }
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

    public async Task<Dictionary<string, object?>> CollectionsAsync(string place, string query = "")
    {
        var found = new Dictionary<string, object?>();
        foreach (var each in await ListAsync($"{place}/state?{query}", "collections"))
        {
            var (kind, name) = ($"{each["kind"]}", $"{each["name"]}");
            found[name] = kind == "counter" ? each["count"] : await ItemsAsync(kind, name);
        }

        return found;

        async Task<object> ItemsAsync(string kind, string name) =>
            from item in await ListAsync($"{place}/state/items?{query}kind={kind}&name={name}&", "items")
            select new object?[] { item["key"], ArchivedCluster.Shortened($"{item["value"]}") };
    }

    public async Task<IEnumerable<JsonNode>> ReceiptsAsync(string order) =>
        from item in await ListAsync($"keyspaces/orders/state/items?key={order}&kind=list&name=receipts&", "items")
        select JsonNode.Parse($"{item["value"]}");

    public async Task<IEnumerable<JsonNode?>> SlicesAsync(string projection, string field) =>
        from each in (await ReadAsync("projections"))["projections"]!.AsArray()
        where (string?)each["name"] == projection
        from slice in each["slices"]!.AsArray()
        select slice[field];

    public void Dispose()
    {
        _api.Dispose();
        foreach (var (process, web) in _nodes)
        {
            process.Dispose();
            web.Dispose();
            _output.WriteLine($"---- {web.Url}\n{process.Log}");
        }
    }

    private static IEnumerable<JsonNode?[]> Columns(IEnumerable<JsonNode> rows, params string[] names) =>
        rows.Select(row => Array.ConvertAll(names, name => row[name]));

    /// <summary>Waits while a group has no leader. Each request of the tests may be repeated.</summary>
    private static async Task<string> SendAsync(HttpNode node, string method, string path, string? body = null)
    {
        var answer = await RealCluster.UntilAsync($"an answer to {method} {path}", async () =>
        {
            var tried = await node.SendAsync(new(method), path, body, ("Content-Type", "application/json"));
            return tried.Status is 503 or 504 ? null : tried;
        });
        Assert.True(answer.Status is 200 or 202 or 204, $"{method} {path}: {answer}");
        return answer.Body;
    }

    private async Task<object> BacklogAsync(string keyspace, string list)
    {
        var items = await ListAsync($"keyspaces/{keyspace}/backlog?list={list}&", "items");
        return Columns(items.OrderBy(item => $"{item["id"]}", StringComparer.Ordinal), "id", "time");
    }

    private async Task<List<JsonNode>> ListAsync(string path, string name)
    {
        var found = new List<JsonNode>();
        for (var from = ""; ;)
        {
            var page = await ReadAsync($"{path}limit=1000{from}");
            found.AddRange(page[name]!.AsArray()!);
            if ($"{page["continueWith"]}" is not [_, ..] next)
                return found;
            from = $"&from={Uri.EscapeDataString(next)}";
        }
    }
}
