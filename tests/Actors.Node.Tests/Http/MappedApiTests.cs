using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json;
using Actors.Hosting.Http;
using Actors.Replication.KeyValue;
using Actors.Tests.NodeTests;
using Microsoft.AspNetCore.Builder;

namespace Actors.Tests.HttpHostingTests;

/// <summary>The API below a prefix of an application's own server.</summary>
public sealed class MappedApiTests(MappedApiTests.Application application) : IClassFixture<MappedApiTests.Application>
{
    private const string Keys = "/actors/v1/groups/default/keys";

    private WebNode Node => application.Node;

    private string At => Node.Url + "/actors";

    [Theory, Gate]
    [InlineData("plain", "plain")]
    [InlineData("a/b", "a/b")]
    [InlineData("c%2Fd", "c/d")]
    [InlineData("c%252Fd", "c%2Fd")]
    [InlineData("..", "..")]
    [InlineData("%2E", ".")]
    [InlineData("../members/n1", "../members/n1")]
    [InlineData("../../../../../own", "../../../../../own")]
    [InlineData("x//y/", "x//y/")]
    [InlineData("v1/groups/stock/keys/z", "v1/groups/stock/keys/z")]
    [InlineData("%C3%A4%20%3F%23", "ä ?#")]
    public async Task An_odd_key_survives_below_a_prefix_a_path_base_and_a_group(string written, string key)
    {
        foreach (var prefix in (string[])["/actors", "/base/actors", "/outer/inner"])
        {
            using var answer = await Node.SendAsync($"PUT {prefix}/v1/groups/default/keys/{written}", prefix);
            Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
            Assert.Equal(prefix, await WebNode.RunAsync("get", key, "--at", At));
        }
    }

    [Fact]
    public async Task A_key_that_is_no_text_keeps_its_bytes()
    {
        await Node.SendAsync($"PUT {Keys}/%FF%01", "x");
        var page = await (await Node.SendAsync($"GET {Keys}?prefix=%FF")).JsonAsync();
        Assert.Equal([0xFF, 1], page.GetProperty("entries")[0].GetProperty("keyBase64").GetBytesFromBase64());
    }

    [Fact]
    public async Task The_routes_of_the_application_stay_its_own()
    {
        Assert.Equal("own", await (await Node.SendAsync("GET /own")).TextAsync());
        Assert.Equal("a/b", await (await Node.SendAsync("GET /v1/groups/x/keys/a/b")).TextAsync());
        await (await Node.SendAsync("GET /actors/v1/nothing")).ProblemAsync(404, "no-such-path");
        using var refused = await Node.SendAsync("DELETE /actors/v1/status");
        await refused.ProblemAsync(405, "method-not-allowed");
        Assert.Equal(["GET", "HEAD"], refused.Content.Headers.Allow);
    }

    [Fact, Gate]
    public async Task Commands_work_with_the_prefix_whatever_the_limits_and_the_JSON_settings_of_the_application()
    {
        var value = new string('v', 1_000);
        await WebNode.RunAsync("put", "long", value, "--keyspace", "users", "--at", At + "/");
        Assert.Equal(value, await WebNode.RunAsync("get", "long", "--keyspace", "users", "--at", At));
        Assert.Contains(At, await WebNode.RunAsync("status", "--at", At), StringComparison.Ordinal);
        await WebNode.RunAsync("broadcast", "news", "hello", "--at", At);
        await WebNode.RunAsync("verify", "--group", "stock", "--at", At);
        await WebNode.RunAsync("backup", Node.FileOf("stock.backup"), "--group", "stock", "--at", At);
        await WebNode.RunAsync("restore", Node.FileOf("stock.backup"), "--group", "stock", "--at", At);
        using var created = await Node.SendAsync("POST /base/actors/v1/groups", """{"name": "orders"}""");
        Assert.Equal("/base/actors/v1/groups/orders", created.Headers.Location?.OriginalString);
        Assert.Contains("orders", await WebNode.RunAsync("group", "list", "--at", At), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_next_page_of_keys_is_named_without_the_prefix()
    {
        await Task.WhenAll(Node.SendAsync($"PUT {Keys}/page1", ""), Node.SendAsync($"PUT {Keys}/page2", ""));
        var next = (await (await Node.SendAsync($"GET {Keys}?prefix=page&limit=1")).JsonAsync()).GetProperty("next").GetString();
        var page = await (await Node.SendAsync($"GET /actors{next}")).JsonAsync();
        Assert.Equal("page2", page.GetProperty("entries")[0].GetProperty("key").GetString());
    }

    [Fact]
    public async Task A_command_without_the_prefix_is_told_so()
    {
        var (exitCode, _, error) = await TestTerminal.RunAsync("status", "--at", Node.Url);
        Assert.Equal(2, exitCode);
        Assert.Contains("needs the prefix", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PUT /keys/a", "not-applied")]
    [InlineData("DELETE /keys/a", "not-applied")]
    [InlineData("POST /keys/a?op=incr", "not-applied")]
    [InlineData("GET /keys/a", null)]
    [InlineData("GET /keys", null)]
    [InlineData("GET /watch", null)]
    public async Task A_state_machine_of_the_application_gets_no_key_value_request(string request, string? write)
    {
        foreach (var owner in (string[])["groups/stock", "keyspaces/depots"])
            await (await Node.SendAsync(request.Replace(" ", $" /actors/v1/{owner}"))).ProblemAsync(400, "not-key-value", write);
    }

    [Fact]
    public async Task The_status_says_which_groups_have_keys()
    {
        var groups = (await (await Node.SendAsync("GET /actors/v1/status")).JsonAsync()).GetProperty("groups").EnumerateArray()
            .ToDictionary(group => group.GetProperty("name").GetString()!, group => group.GetProperty("keyValue").GetBoolean());
        Assert.Equal((true, false), (groups["default"], groups["stock"]));
    }

    [Fact]
    public async Task The_page_the_health_checks_and_the_metrics_are_below_the_prefix()
    {
        Assert.Equal("./actors/", (await Node.SendAsync("GET /actors")).Headers.Location?.OriginalString);
        Assert.DoesNotContain("=\"/", await (await Node.SendAsync("GET /actors/")).TextAsync(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await Node.SendAsync("GET /actors/page/main.js")).StatusCode);
        Assert.Equal("live\n", await (await Node.SendAsync("GET /actors/healthz/live")).TextAsync());
        Assert.Contains("actors_replica_role{", await (await Node.SendAsync("GET /actors/metrics")).TextAsync(), StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task The_page_gets_the_recording_of_another_node_without_a_login_there()
    {
        var ports = Ports.Free(2);
        await using WebNode first = new() { Cluster = ports }, second = new() { Cluster = ports, Name = "n2" };
        foreach (var node in (WebNode[])[first, second])
            await node.StartWebAsync(app => app.MapReplication("/actors").RequireAuthorization("operators"));
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var live = await first.SendAsync("GET /actors/v1/live", null, (WebNode.Login, "ann"));

        var events = SseParser.Create(await live.Content.ReadAsStreamAsync(limit.Token)).EnumerateAsync(limit.Token);
        await foreach (var time in events)
        {
            var rows = time.EventType == "time" ? JsonElement.Parse(time.Data).GetProperty("rows").EnumerateArray().ToList() : [];
            if (rows.Any(row => row.GetProperty("writes")[1].ValueKind is JsonValueKind.Number))
                return;
        }

        Assert.Fail("the events have ended");
    }

    public sealed class Application : IAsyncLifetime
    {
        internal WebNode Node { get; } = new()
        {
            Replication = options =>
            {
                options.AddKeyspace("users", () => new KeyValueMachine(), keyspace => keyspace with { Shards = 2 });
                options.AddKeyspace("depots", () => new Sample.Inventory(), keyspace => keyspace with { Shards = 1 });
                options.AddBroadcast("news");
            },
        };

        public async Task InitializeAsync()
        {
            await Node.StartWebAsync(Map, options => options.AllowUnauthenticated = true);
            await Node.ReadyAsync("/actors");
        }

        public async Task DisposeAsync() => await Node.DisposeAsync();

        private static void Map(WebApplication app)
        {
            app.UsePathBase("/base");
            app.UseRouting();
            app.MapReplication("/actors");
            app.MapGroup("/outer").MapReplication("inner/");
            app.MapGet("/own", () => "own");
            app.MapGet("/v1/groups/x/keys/{**rest}", (string rest) => rest);
        }
    }
}
