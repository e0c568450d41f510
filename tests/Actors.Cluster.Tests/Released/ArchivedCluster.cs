using System.Text.Json.Nodes;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>The base of tests that start a cluster with a root from the archive of a release, or from the backups in it.</summary>
public abstract class ArchivedCluster(string archive, ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    protected const string PlainBackup = "restore-from = backups/plain";
    protected const string EncryptedBackup = "restore-from = backups/encrypted, backup.key-file = backup.key";

    private const int MaxNodes = 4;
    private const string Leases = "groups/leases/leases";

    private static readonly string[] Stores = ["groups/default", "groups/ledger", "groups/made", "keyspaces/orders", "keyspaces/words"];

    private readonly Scratch _scratch = new();
    private readonly List<(LoggedProcess Process, HttpNode Http)> _nodes = [];

    /// <summary>The first of the ports of this test.</summary>
    protected int Port { get; } = Ports.FreeInARow(2 * MaxNodes);

    protected string Folder { get; private set; } = "";

    protected JsonNode Expected { get; private set; } = null!;

    /// <summary>The clock of the processes that start from now on. Null for today's date.</summary>
    private protected WallClock? Clock { get; set; }

    /// <summary>The process that has started first.</summary>
    private protected HttpNode First => _nodes[0].Http;

    private bool HasTokens => Expected["tokens"] is not null;

    public async Task InitializeAsync()
    {
        Folder = await ReleasedArchive.UnpackAsync(archive, _scratch);
        Expected = await ExpectedInAsync(Folder);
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
        GC.SuppressFinalize(this);
    }

    protected Task StartNodesAsync()
    {
        foreach (var name in (string[])["n2", "n3", "n4"])
            StartMember(name);
        return ReadyAsync();
    }

    protected Task ReadyAsync() => Task.WhenAll(_nodes.Select(node => node.Http.ReadyAsync()));

    protected void StartMember(string name, string settings = "") =>
        StartNode(name, $"cluster-id = \"{Expected["state"]!["id of the cluster"]}\"\n{settings}", seeds: 3);

    protected async Task RequireDataAndNewWritesAsync()
    {
        var state = Expected["state"]!;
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
        Assert.Equal("web-1", (await SendAsync("PUT", $"{Leases}/held?fencing-token={Expected["held"]}")).Member("owner"));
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

    protected async Task RequireRestoreAsync(string settings)
    {
        StartNode("n5", $"initial-nodes = [n5], {settings}", seeds: 1);
        await First.ReadyAsync();

        foreach (var store in Stores)
            await RequireKeysAsync(store, Expected["backup"]!);
        await RequireNewFencingTokenAsync("held");
    }

    private static IEnumerable<string> Texts(JsonNode? array) => array!.AsArray().Select(item => $"{item}");

    private async Task RequireKeysAsync(string store, JsonNode expected)
    {
        Assert.Equal(Texts(expected[store]!["keys"]), await KeysAsync(store));
        Assert.Equal((string?)expected[store]!["expires"], (await SendAsync("GET", $"{store}/keys/orders/lasting?expiry=true")).Expires);
    }

    /// <summary>A line for each key, with its revision and its value.</summary>
    protected async Task<IEnumerable<string>> KeysAsync(string store)
    {
        var lines = new List<string>();
        for (var next = $"/v1/{store}/keys?limit=1000&values=true"; next is not null;)
        {
            var page = await ReadAsync(next["/v1/".Length..]);
            foreach (var entry in page["entries"]!.AsArray())
                lines.Add($"{Shortened($"{entry!["key"]}")} {entry["revision"]} {Shortened($"{entry["value"] ?? entry["valueBase64"]}")}");
            next = (string?)page["next"];
        }

        return lines.Order(StringComparer.Ordinal);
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
        Assert.InRange((long)taken["fencingToken"]!, (long)Expected["released"]! + 1, long.MaxValue);
    }

    // The cluster takes the release's backup for its own, so it removes it when it has expired.
    private async Task RequireAdoptedBackupAsync()
    {
        var target = Path.Combine(Folder, "backups", "plain");
        string[] node = ["--at", First.Url, $"--token={Expected["tokens"]!["admin"]}"];
        await NodeProgram.RunAsync([.. NodeProgram.Built, "backup", "--all", "--to", target, "--keep", "1s", .. node], Folder)
            .SucceedsAsync();
        Assert.Single(Directory.GetFiles(target, "*.json", SearchOption.AllDirectories));
    }

    protected async Task<JsonNode> ReadAsync(string path) => JsonNode.Parse((await SendAsync("GET", path)).Body)!;

    /// <summary>Waits while the group has no leader.</summary>
    private protected Task<Answer> SendAsync(
        string method, string path, string token = "admin", string? idempotencyKey = null, string? body = null)
    {
        List<(string, string)> headers = HasTokens ? [("Authorization", $"Bearer {Expected["tokens"]![token]}")] : [];
        if (idempotencyKey is not null)
            headers.Add(("Idempotency-Key", idempotencyKey));
        return RealCluster.UntilAsync($"an answer to {method} {path}", async () =>
            await First.SendAsync(new(method), $"/v1/{path}", body, [.. headers]) is { Status: not 503 } answer ? answer : null);
    }

    private protected LoggedProcess StartNode(string name, string settings, int seeds)
    {
        var port = Port + _nodes.Count;
        File.WriteAllText(Path.Combine(Folder, $"{name}.conf"), $$"""
            include "cluster.conf"
            actors {
              node = {{name}}, address = "127.0.0.1:{{port}}", data-directory = data/{{name}}
              seeds = [{{string.Join(", ", Enumerable.Range(Port, seeds).Select(seed => $"\"127.0.0.1:{seed}\""))}}]
              http.port = {{port + MaxNodes}}
              {{(HasTokens ? "http.tokens = tokens" : "")}}
              {{settings}}
            }
            """);
        return Start([.. NodeProgram.Built, "node", "--config", $"{name}.conf"], httpPort: port + MaxNodes);
    }

    private protected LoggedProcess Start(string[] command, int httpPort)
    {
        var process = new LoggedProcess(command, _scratch.File($"{httpPort}.log"), Folder) { Clock = Clock };
        _nodes.Add((process, new HttpNode($"http://127.0.0.1:{httpPort}", null)));
        process.Start();
        return process;
    }
}
