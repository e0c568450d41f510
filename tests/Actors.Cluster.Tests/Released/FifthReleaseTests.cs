using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>A cluster with an edge, and its encrypted increments, as <c>kill -9</c> of release 0.3.0 left them.</summary>
[Collection(nameof(MostlyWaiting))]
public sealed class FifthReleaseTests(ITestOutputHelper output) : ArchivedCluster(ReleasedArchive.Fifth, output)
{
    private const string Site = "www.shop.test";
    private const string Target = "data/cluster/backups";
    private const string Key = "backup.key-file = data/cluster/backup.key";
    private const string Chain = "groups/ledger";

    private static readonly string[] Stores = ["groups/default", Chain, "keyspaces/orders"];

    private readonly int _viewers = Ports.FreeInARow(2);

    [Fact]
    public async Task The_nodes_and_the_edge_open_all_their_data_at_new_addresses_and_take_new_writes()
    {
        await StartMembersAsync();

        RequireSame(Expected["state"], await StateAsync());
        Assert.All((await ReadAsync("status"))["groups"]!.AsArray(), group => Assert.InRange((int)group!["level"]!, 6, int.MaxValue));
        await RequireWildcardHostAsync();
        await WriteAsync();
        foreach (var group in (string[])["default", "ledger", "orders.s1"])
            await BecomesAsync("true", async () => JsonNode.Parse(await PostAsync($"groups/{group}/verify", ""))!["agree"]);
        await BecomesAsync("[]", async () => (await ReadAsync("status"))["stuck"] ?? new JsonArray());
    }

    [SkippableFact, Gate]
    public async Task In_the_month_of_the_archive_the_bytes_to_viewers_are_still_counted()
    {
        Clock = WallClock.SoonAfter(Expected["made at"], Folder);

        await StartMembersAsync();

        var traffic = (await ReadAsync("budgets"))["traffic"]!.AsArray();
        Assert.Equal((long)Expected["traffic"]!, traffic.Sum(site => (long)site!["thisMonth"]!));
    }

    [Fact, Gate]
    public async Task Each_point_is_restored_and_the_next_one_has_the_writes_from_before_and_after_the_kill()
    {
        var backups = new ArchivedBackups(Path.Combine(Folder, Target), ReadAsync, PostAsync);
        await StartMembersAsync($"backup.to = {Target}, {Key}, {ArchivedBackups.Schedule}");
        await WriteAsync();
        var next = JsonSerializer.SerializeToNode(new { time = await backups.NextPointAsync(), state = await StateAsync() });

        await backups.RequireNoDamageAsync();
        foreach (var (number, point) in Expected["points"]!.AsObject().Select(named => named.Value).Append(next).Index())
        {
            foreach (var (store, keys) in point!["state"]!.AsObject().Where(part => part.Key != Chain))
            {
                var (kind, name) = (store.Split('/')[0], store.Split('/')[1]);
                var copy = $"{name}-{number}";
                await backups.RunAsync(new { kind = "restore", scope = kind.TrimEnd('s'), name, time = $"{point["time"]}", @as = copy });
                RequireSame(keys, await KeysAsync($"{kind}/{copy}"));
            }
        }
    }

    [Fact, Gate]
    public async Task A_new_cluster_restores_itself_to_a_time_with_its_distribution()
    {
        var point = Expected["points"]!["a roll-up, with a rotated key"]!;

        StartNode("n5", $"initial-nodes = [n5], restore-from = {Target}, restore-time = \"{point["time"]}\", {Key}", seeds: 1);
        await ReadyAsync();

        RequireSame(point["state"], await StateAsync());
        Assert.Single((await ReadAsync("distributions"))["distributions"]!.AsArray());
    }

    private static async Task<bool> IsRedirectedAsync(HttpClient viewer)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/changed");
        request.Headers.CacheControl = new() { OnlyIfCached = true };
        try
        {
            using var answer = await viewer.SendAsync(request);
            return answer.StatusCode is HttpStatusCode.Moved;
        }
        catch (HttpRequestException)
        {
            return false;       // it does not listen yet
        }
    }

    private Task StartMembersAsync(string settings = "")
    {
        foreach (var name in (string[])["n1", "n2", "n3"])
            StartFromArchive(name, settings);
        StartFromArchive("e7", $$"""edges { viewers = "127.0.0.1:{{_viewers}}", peers = "127.0.0.1:{{_viewers + 1}}" }""");
        return ReadyAsync();
    }

    private void StartFromArchive(string name, string settings) =>
        StartNode(name, $"cluster-id = \"{Expected["cluster"]}\", data-directory = data/cluster/{name}\n{settings}", seeds: 3);

    private async Task<Dictionary<string, IEnumerable<string>>> StateAsync()
    {
        var state = new Dictionary<string, IEnumerable<string>>();
        foreach (var store in Stores)
            state[store] = await KeysAsync(store);
        return state;
    }

    private async Task RequireWildcardHostAsync()
    {
        await using var origin = await LoopbackServer.StartAsync(context => context.Response.WriteAsync(context.Request.Path));
        using var viewer = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
        viewer.BaseAddress = new Uri($"http://127.0.0.1:{_viewers}");
        viewer.DefaultRequestHeaders.Host = Site;

        // The redirect shows when the edge has the change. Until then, only-if-cached keeps each request from the stored origin.
        var change = $$"""{ "origin": "{{origin.Urls.Single()}}", "redirects": [{ "path": "/changed", "to": "/", "status": 301 }] }""";
        var changed = await SendAsync("PATCH", $"distributions/{Site}?roll-out=now", body: change);
        Assert.True(changed.Status == 200, $"{changed}");
        await RealCluster.UntilAsync("the edge has the change", async () => await IsRedirectedAsync(viewer) ? "" : null);

        Assert.Equal("/new", await viewer.GetStringAsync("/new"));
    }

    private async Task WriteAsync()
    {
        foreach (var store in Stores)
            Assert.Equal(204, (await SendAsync("PUT", $"{store}/keys/check/1/line", body: "new")).Status);
        await SendAsync("DELETE", "groups/default/keys/last/1/line");
        Assert.Equal(404, (await SendAsync("GET", "groups/default/keys/last/1/line")).Status);
    }

    private async Task<string> PostAsync(string path, string body)
    {
        var answer = await SendAsync("POST", path, body: body);
        Assert.True(answer.Status is >= 200 and < 300, $"{path}: {answer}");
        return answer.Body;
    }
}
