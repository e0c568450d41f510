using System.Net;
using Actors.Hosting.Http;
using Actors.Tests.NodeTests;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;

namespace Actors.Tests.HttpHostingTests;

/// <summary>Mapped routes need a policy or tokens.</summary>
public sealed class GuardedApiTests
{
    private static readonly (string, string) Ann = (WebNode.Login, "ann");

    [Theory, Gate]
    [InlineData("alone")]
    [InlineData("beside guarded routes")]
    [InlineData("with a policy that AllowAnonymous takes back")]
    public async Task Routes_without_a_guard_refuse_to_start_also_on_loopback(string how)
    {
        await using var node = new WebNode();

        var error = await Assert.ThrowsAsync<ConfigurationException>(() => node.StartWebAsync(app =>
        {
            var routes = app.MapReplication("/actors");
            if (how.StartsWith("beside", StringComparison.Ordinal))
                app.MapReplication("/guarded").RequireAuthorization("operators");
            if (how.StartsWith("with", StringComparison.Ordinal))
                routes.RequireAuthorization("operators").AllowAnonymous();
        }));

        Assert.StartsWith("MapReplication(\"/actors\") would let anybody", error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<HttpRequestException>(() => node.SendAsync("GET /actors/v1/status"));
    }

    [Theory, Gate]
    [InlineData("")]
    [InlineData("/ops")]
    public async Task Routes_without_a_prefix_of_their_own_leave_the_paths_of_the_application_alone(string group)
    {
        await using var node = new WebNode();
        await node.StartWebAsync(
            app =>
            {
                app.MapGroup(group).MapReplication("");
                app.MapGet("/api/v1/groups/7/keys/{name}", (string name) => name);
            },
            api => api.AllowUnauthenticated = true);
        await node.ReadyAsync(group);

        Assert.Equal("a b", await (await node.SendAsync("GET /api/v1/groups/7/keys/a%20b")).TextAsync());
        await node.SendAsync($"PUT {group}/v1/groups/default/keys/a/b", "x");
        Assert.Equal("x", await WebNode.RunAsync("get", "a/b", "--at", node.Url + group));
    }

    [Fact, Gate]
    public async Task A_policy_guards_every_route_but_the_health_checks_and_foreign_pages_stay_refused()
    {
        const string Allowed = "https://admin.shop.test";
        await using var node = new WebNode();
        await node.StartWebAsync(
            app => app.MapGroup("/ops").RequireAuthorization("operators").MapReplication("/actors"),
            options => options.Origins.Add(Allowed));
        await node.ReadyAsync("/ops/actors");

        foreach (var route in new RouteTable([]).Routes.Where(route => !route.IsHealthCheck))
        {
            var line = $"{route.Method} /ops/actors{RightsTests.PathOf(route)}";
            Assert.Equal((line, HttpStatusCode.Unauthorized), (line, (await node.SendAsync(line)).StatusCode));
            Assert.Equal((line, HttpStatusCode.Forbidden), (line, (await node.SendAsync(line, null, (WebNode.Login, "bob"))).StatusCode));
            Assert.Contains("foreign-origin", await (await node.SendAsync(line, null, Ann, ("Origin", "https://other.test"))).TextAsync());
            Assert.False((await node.SendAsync("OPTIONS " + line.Split(' ')[1])).IsSuccessStatusCode, line);
        }

        const string Key = "/ops/actors/v1/groups/default/keys/a";
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync($"OPTIONS {Key}", null, ("Origin", Allowed))).StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync($"PUT {Key}", "1", Ann, ("Origin", Allowed))).StatusCode);
        Assert.Equal("1", await (await node.SendAsync($"GET {Key}", null, Ann, ("Host", "shop.test"))).TextAsync());
        await node.SendAsync("POST /ops/actors/v1/groups/stock/verify", null, Ann);
        Assert.Contains("user 'ann' at 127.0.0.1 requests POST /ops/actors/v1/groups/stock/verify", node.Lines);
    }

    [Fact, Gate]
    public async Task Commands_use_tokens_at_one_prefix_while_people_log_in_at_another()
    {
        await using var node = new WebNode();
        var token = await WebNode.RunAsync("token", "new", node.FileOf("tokens"), "deploy", "--right", "operate");
        await node.StartWebAsync(
            app =>
            {
                app.MapReplication("/people").RequireAuthorization("operators");
                app.MapReplication("/commands");
            },
            options => options.TokensFile = node.FileOf("tokens"));
        await node.ReadyAsync("/commands");

        await (await node.SendAsync("GET /commands/v1/status", null, Ann)).ProblemAsync(401, "no-token");
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("GET /people/v1/status", null, Ann)).StatusCode);
        Assert.Contains("requires a login", (await TestTerminal.RunAsync("status", "--at", node.Url + "/people", "--token", token)).Error);
        Assert.Contains(node.Url + "/commands", await WebNode.RunAsync("status", "--at", node.Url + "/commands", "--token", token));
        await WebNode.RunAsync("verify", "--at", node.Url + "/commands", "--token", token);
        Assert.Contains("token 'deploy' at 127.0.0.1 requests POST /commands/v1/groups/default/verify", node.Lines);
        Assert.DoesNotContain(node.Lines, line => line.Contains(token, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/{tenant}")]
    [InlineData("/a//b")]
    [InlineData("/a/..")]
    public async Task A_prefix_must_be_a_plain_path(string prefix)
    {
        await using var node = new WebNode();
        await Assert.ThrowsAsync<ArgumentException>(() => node.StartWebAsync(app => app.MapReplication(prefix)));
    }
}
