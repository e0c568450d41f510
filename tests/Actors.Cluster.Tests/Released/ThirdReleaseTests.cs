using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>A cluster with a root, its backups and the sample bank, as <c>kill -9</c> of the third release left them.</summary>
/// <remarks>It is not among the <see cref="MostlyWaiting"/>, so that both lanes take about the same time.</remarks>
public sealed class ThirdReleaseTests(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const string Leases = "groups/leases/leases";

    private static readonly string[] Stores = ["groups/default", "groups/ledger", "groups/made", "keyspaces/orders", "keyspaces/words"];

    private readonly Scratch _scratch = new();
    private readonly int _port = Ports.FreeInARow(8);
    private readonly List<(LoggedProcess Process, HttpNode Http)> _nodes = [];
    private string _folder = "";
    private JsonNode _expected = null!;

    public async Task InitializeAsync()
    {
        _folder = await ReleasedArchive.UnpackAsync(ReleasedArchive.Third, _scratch);
        _expected = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(_folder, "expected.json")))!;
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        foreach (var (process, http) in _nodes)
        {
            process.Dispose();
            http.Dispose();
            output.WriteLine($"---- {http.Url}\n{process.Log}");
        }

        _scratch.Dispose();
    }

    [Fact]
    public async Task The_nodes_open_all_their_data_at_new_addresses_and_take_new_writes()
    {
        var state = _expected["state"]!;
        foreach (var name in (string[])["n2", "n3", "n4"])
            StartNode(name, $"cluster-id = \"{state["id of the cluster"]}\"", seeds: 3);
        await Task.WhenAll(_nodes.Select(node => node.Http.ReadyAsync()));

        await RequireKeysAsync("groups/yesterday", state);
        foreach (var store in Stores)
        {
            await RealCluster.UntilAsync($"the overdue key of {store} expires", async () =>
                await SendAsync("GET", $"{store}/keys/orders/overdue") is { Status: 404 } answer ? answer : null);
            await RequireKeysAsync(store, state);
            Assert.Equal("1", (await SendAsync("POST", $"{store}/keys/orders/count?op=incr", idempotencyKey: "counted")).Body.Trim());
            Assert.Equal(204, (await SendAsync("PUT", $"{store}/keys/orders/new/line")).Status);
        }

        await RequireMetadataAsync(state);
        Assert.Equal(409, (await SendAsync("POST", $"{Leases}/held?ttl-ms=1000&owner=other")).Status);
        Assert.Equal("web-1", (await SendAsync("PUT", $"{Leases}/held?fencing-token={_expected["held"]}")).Member("owner"));
        await RequireNewFencingTokenAsync("released");
        Assert.Equal(204, (await SendAsync("PUT", "keyspaces/orders/keys/a/b", token: "shop")).Status);
        Assert.Equal(403, (await SendAsync("PUT", "keyspaces/orders/keys/a/b", token: "reader")).Status);
        Assert.Equal(401, (await SendAsync("GET", "status", token: "revoked")).Status);
        await RealCluster.UntilAsync("a broadcast", async () => await SendAsync("POST", "broadcast/chat") is { Status: 200 } ? "" : null);
        await RequireAdoptedBackupAsync();

        var decommissioned = StartNode("n1", "", seeds: 3);
        Assert.Equal(2, await decommissioned.EndAsync(TimeSpan.FromMinutes(1)));
        Assert.Contains("decommissioned", decommissioned.Log);
    }

    [Theory]
    [InlineData("restore-from = backups/plain")]
    [InlineData("restore-from = backups/encrypted, backup.key-file = backup.key")]
    public async Task A_new_cluster_restores_the_backup(string settings)
    {
        StartNode("n5", $"initial-nodes = [n5], {settings}", seeds: 1);
        await _nodes[0].Http.ReadyAsync();

        foreach (var store in Stores)
            await RequireKeysAsync(store, _expected["backup"]!);
        await RequireNewFencingTokenAsync("held");
    }

    [Fact]
    public Task The_bank_has_its_sums_and_takes_a_transfer() => RequireBankAsync();

    [LongFact]
    public async Task The_bank_is_restored_from_its_backup()
    {
        foreach (var folder in Directory.GetDirectories(Path.Combine(_folder, "data", "bank"), "n?"))
            Directory.Delete(folder, recursive: true);
        await RequireBankAsync("--restore");
    }

    private static IEnumerable<string> Texts(JsonNode? array) => array!.AsArray().Select(item => $"{item}");

    private async Task RequireBankAsync(params string[] options)
    {
        for (var n = 1; n <= 3; n++)
            Start([.. Program.CommandLine, "bank", $"n{n}", "data/bank", $"{_port}", .. options], httpPort: _port + 2 + n);
        var (teller, sums) = (_nodes[0].Http, _expected["bank"]!);

        await AuditAsync("the saved sums", audit => JsonNode.DeepEquals(audit, sums));
        await RealCluster.UntilAsync("a transfer", async () =>
            await teller.SendAsync(HttpMethod.Post, "/transfers/1/501/1") is { Status: 200 } answer ? answer : null);
        await AuditAsync("the transfer is sent", audit => (long)audit["sent"]! > (long)sums["sent"]!);

        Task AuditAsync(string what, Func<JsonNode, bool> holds) => RealCluster.UntilAsync(what, async () =>
        {
            var answer = await teller.SendAsync(HttpMethod.Get, "/audit");
            return answer.Status == 200 && holds(JsonNode.Parse(answer.Body)!) ? answer : null;
        });
    }

    private async Task RequireKeysAsync(string store, JsonNode expected)
    {
        var lines = new List<string>();
        for (var next = $"/v1/{store}/keys?limit=1000&values=true"; next is not null;)
        {
            var page = await ReadAsync(next["/v1/".Length..]);
            foreach (var entry in page["entries"]!.AsArray())
                lines.Add($"{entry!["key"]} {entry["revision"]} {entry["value"] ?? entry["valueBase64"]}");
            next = (string?)page["next"];
        }

        Assert.Equal(Texts(expected[store]!["keys"]), lines.Order(StringComparer.Ordinal));
        Assert.Equal((string?)expected[store]!["expires"], (await SendAsync("GET", $"{store}/keys/orders/lasting?expiry=true")).Expires);
    }

    private async Task RequireMetadataAsync(JsonNode state)
    {
        var status = await ReadAsync("status");
        var shards = status["groups"]!.AsArray().Where(group => group!["keyspace"] is not null);
        var active = (await ReadAsync("nodes"))["nodes"]!.AsArray().Where(node => (string?)node!["state"] == "active");
        var paused = (await ReadAsync("groups/yesterday/backlog?list=paused"))["items"]!.AsArray();
        Assert.Equal(Texts(state["shards"]), shards.Select(shard => $"{shard!["name"]}").Order(StringComparer.Ordinal));
        Assert.Equal(Texts(state["active nodes"]), active.Select(node => $"{node!["name"]}"));
        Assert.Equal(Texts(state["paused expiries"]), paused.Select(item => $"{item!["id"]}"));
        Assert.Equal($"{state["last good backup"]}", $"{status["backup"]!["lastGoodId"]}");
        Assert.Equal($"{state["settings of made"]}", $"{(await ReadAsync("groups/made"))["settings"]}");
        Assert.Equal($"{state["generation of made"]}", $"{(await ReadAsync("groups/made/deletion"))["generation"]}");
    }

    private async Task RequireNewFencingTokenAsync(string lease)
    {
        var taken = JsonNode.Parse((await SendAsync("POST", $"{Leases}/{lease}?ttl-ms=1000&owner=other")).Body)!;
        Assert.InRange((long)taken["fencingToken"]!, (long)_expected["released"]! + 1, long.MaxValue);
    }

    // The cluster takes the release's backup for its own, so it removes it when it has expired.
    private async Task RequireAdoptedBackupAsync()
    {
        var target = Path.Combine(_folder, "backups", "plain");
        string[] node = ["--at", _nodes[0].Http.Url, $"--token={_expected["tokens"]!["admin"]}"];
        await NodeProgram.RunAsync([.. NodeProgram.Built, "backup", "--all", "--to", target, "--keep", "1s", .. node], _folder)
            .SucceedsAsync();
        Assert.Single(Directory.GetFiles(target, "*.json", SearchOption.AllDirectories));
    }

    private async Task<JsonNode> ReadAsync(string path) => JsonNode.Parse((await SendAsync("GET", path)).Body)!;

    /// <summary>Waits while the group has no leader.</summary>
    private Task<Answer> SendAsync(string method, string path, string token = "admin", string? idempotencyKey = null)
    {
        List<(string, string)> headers = [("Authorization", $"Bearer {_expected["tokens"]![token]}")];
        if (idempotencyKey is not null)
            headers.Add(("Idempotency-Key", idempotencyKey));
        return RealCluster.UntilAsync($"an answer to {method} {path}", async () =>
            await _nodes[0].Http.SendAsync(new(method), $"/v1/{path}", null, [.. headers]) is { Status: not 503 } answer ? answer : null);
    }

    private LoggedProcess StartNode(string name, string settings, int seeds)
    {
        var port = _port + _nodes.Count;
        File.WriteAllText(Path.Combine(_folder, $"{name}.conf"), $$"""
            include "cluster.conf"
            actors {
              node = {{name}}, address = "127.0.0.1:{{port}}", data-directory = data/{{name}}
              seeds = [{{string.Join(", ", Enumerable.Range(_port, seeds).Select(seed => $"\"127.0.0.1:{seed}\""))}}]
              http { port = {{port + 4}}, tokens = tokens }
              {{settings}}
            }
            """);
        return Start([.. NodeProgram.Built, "node", "--config", $"{name}.conf"], httpPort: port + 4);
    }

    private LoggedProcess Start(string[] command, int httpPort)
    {
        var process = new LoggedProcess(command, _scratch.File($"{httpPort}.log"), _folder);
        _nodes.Add((process, new HttpNode($"http://127.0.0.1:{httpPort}", null)));
        process.Start();
        return process;
    }
}
