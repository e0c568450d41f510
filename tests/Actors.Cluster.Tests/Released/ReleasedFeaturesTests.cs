using System.Net;
using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>Keyspaces, a created group, broadcast and an edge, as <c>kill -9</c> of the second release left them.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class ReleasedFeaturesTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>The stored distribution has this origin.</summary>
    private const string Origin = "http://127.0.0.1:25499/";

    private static readonly (string Kind, string Name)[] Places =
        [("group", "default"), ("group", "ledger"), ("group", "made"), ("keyspace", "orders"), ("keyspace", "words")];

    private readonly Scratch _scratch = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    [Fact]
    public async Task Everything_that_the_second_release_stored_is_read_and_takes_new_writes()
    {
        var folder = await ReleasedArchive.UnpackAsync(ReleasedArchive.Second, _scratch);
        var expected = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "expected.json")))!;
        var port = Ports.FreeInARow(2);
        await File.AppendAllTextAsync(
            Path.Combine(folder, "cluster.conf"),
            $$"""actors.edges.nodes.e1 { viewers = "127.0.0.1:{{port}}", peers = "127.0.0.1:{{port + 1}}" }""");
        using var origin = new HttpListener { Prefixes = { Origin } };
        origin.Start();
        _ = ServeAsync(origin);

        await RealUp.WithAsync(
            output,
            async (up, _) =>
            {
                await CheckKeysAsync(up, expected);
                await CheckBackupAsync(up, Path.Combine(folder, "default.backup"), (string)expected["default"]!);
                await CheckBroadcastAsync(up.Nodes[^1]);
                await CheckEdgeAsync(new RealEdges(up, port, count: 1, _http), expected);
            },
            data: Path.Combine(folder, "data"),
            config: Path.Combine(folder, "cluster.conf"),
            count: 4);
    }

    public void Dispose()
    {
        _http.Dispose();
        _scratch.Dispose();
    }

    private static async Task CheckKeysAsync(RealUp up, JsonNode expected)
    {
        foreach (var (kind, name) in Places)
        {
            Assert.Equal((string)expected[name]!, (await up.CommandAsync("scan", "", $"--{kind}", name).SucceedsAsync()).Output);
            var key = $"/v1/{kind}s/{name}/keys/orders/new/line";
            Assert.Equal(204, (await up.Nodes[^1].SendAsync(HttpMethod.Put, key, "new")).Status);
            Assert.Equal("new", (await up.Nodes[^2].SendAsync(HttpMethod.Get, key)).Body);
        }

        var groups = (await ReadAsync(up, "/v1/status"))["groups"]!.AsArray();
        var shards = groups.Where(group => group!["keyspace"] is not null).Select(group => (string)group!["name"]!);
        Assert.Equal(Texts(expected["shards"]), shards.Order());
        Assert.Equal((string?)expected["protocol of made"], (string?)(await ReadAsync(up, "/v1/groups/made"))["protocol"]);
    }

    /// <summary>The backup is older than the last key.</summary>
    private static async Task CheckBackupAsync(RealUp up, string backup, string keys)
    {
        await up.CommandAsync("group", "create", "copy", "members=n1,n2,n3").SucceedsAsync();
        await up.CommandAsync("restore", backup, "--group", "copy").SucceedsAsync();
        Assert.Equal(
            keys.Replace("orders/last/line\tonly in the log\n", "", StringComparison.Ordinal),
            (await up.CommandAsync("scan", "", "--group", "copy").SucceedsAsync()).Output);
    }

    private static async Task CheckBroadcastAsync(HttpNode node)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using var news = await node.OpenAsync("/v1/broadcast/news?after=0");
        var texts = SseParser.Create(news).EnumerateAsync(limit.Token).Select(item => (string)JsonNode.Parse(item.Data)!["text"]!);
        Assert.Equal(Enumerable.Range(0, 10).Select(n => $"message {n}"), await texts.Take(10).ToListAsync());
        Assert.InRange((await node.SendAsync(HttpMethod.Post, "/v1/broadcast/chat", "hello")).Status, 200, 299);
    }

    private static async Task CheckEdgeAsync(RealEdges edges, JsonNode expected)
    {
        var distribution = Assert.Single((await ReadAsync(edges.Up, "/v1/distributions"))["distributions"]!.AsArray())!;
        Assert.StartsWith($"{distribution["id"]}.", Assert.Single(Texts(expected["distributions"])), StringComparison.Ordinal);
        Assert.Contains("1 GB per day", distribution["settings"]!.ToString(), StringComparison.Ordinal);
        var keys = (await ReadAsync(edges.Up, "/v1/signing-keys"))["keys"]!.AsArray();
        Assert.Equal(Texts(expected["signing keys"]), keys.Select(key => (string)key!["id"]!));

        // The stored copy lacks "public", so it may have been made for one user.
        Assert.Equal("/kept is new", await edges.GetAsync(1, "http://www.shop.test/kept"));
        Assert.Equal("/invalidated is new", await edges.GetAsync(1, "http://www.shop.test/invalidated"));
        Assert.Equal("403", await edges.GetAsync(1, "http://www.shop.test/private/report"));
    }

    private static async Task<JsonNode> ReadAsync(RealUp up, string path) =>
        JsonNode.Parse((await up.Nodes[^1].SendAsync(HttpMethod.Get, path)).Body)!;

    private static IEnumerable<string> Texts(JsonNode? array) => array!.AsArray().GetValues<string>();

    /// <summary>Answers until the listener is closed.</summary>
    private static async Task ServeAsync(HttpListener origin)
    {
        while (origin.IsListening)
        {
            var call = await origin.GetContextAsync();
            call.Response.Close(Encoding.UTF8.GetBytes($"{call.Request.RawUrl} is new"), willBlock: false);
        }
    }
}
