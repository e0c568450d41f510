using Actors.Hosting.Http;
using Microsoft.AspNetCore.Builder;

namespace Actors.Tests.HttpHostingTests;

/// <summary>ASP.NET Core puts each URL into its span, without any instrumentation.</summary>
public sealed class RequestSpanTests
{
    private static readonly string[] Paths =
    [
        "/v1/groups/default/keys/ann", "/v1/groups/default/leases/ann", "/v1/journals/persistence/events?id=ann", "/v1/ann", "/?key=ann",
    ];

    [Fact]
    public async Task The_server_of_a_node_has_routes_in_its_spans_and_no_URLs()
    {
        await using var node = new WebNode();
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port));
        await node.ReadyAsync("");

        foreach (var path in Paths.Append("/ann"))
            Assert.DoesNotContain("ann", await SpanOfAsync(node, path), StringComparison.Ordinal);
        Assert.Contains("[http.route, /v1/groups/{group}/keys/{key}]", await SpanOfAsync(node, Paths[0]), StringComparison.Ordinal);
    }

    [Theory, Gate]
    [InlineData("/actors")]
    [InlineData("")]
    public async Task The_routes_in_an_application_have_no_URLs_in_their_spans_and_its_own_routes_keep_them(string prefix)
    {
        string[] ownPaths = ["/v1/orders/7", "/api/v1/groups/7"];
        await using var node = new WebNode();
        await node.StartWebAsync(app =>
        {
            app.MapReplication(prefix).RequireAuthorization("operators");
            foreach (var path in ownPaths)
                app.MapGet(path, () => "own");
        });
        await node.ReadyAsync(prefix);

        foreach (var path in Paths)
            Assert.DoesNotContain("ann", await SpanOfAsync(node, prefix + path), StringComparison.Ordinal);
        foreach (var path in Paths[..3])
            Assert.DoesNotContain("ann", await SpanOfAsync(node, prefix + path, user: "eve"), StringComparison.Ordinal);
        foreach (var path in ownPaths)
            Assert.Contains($"[url.path, {path}][url.query, page=2]", await SpanOfAsync(node, $"{path}?page=2"), StringComparison.Ordinal);
    }

    private static async Task<string> SpanOfAsync(WebNode node, string path, string user = "ann")
    {
        using var trace = new RecordedTrace();
        using var answer = await node.SendAsync($"GET {path}", null, ("traceparent", trace.Parent), (WebNode.Login, user));
        await answer.Content.LoadIntoBufferAsync();
        return Assert.Single(await trace.SpansAsync("Microsoft.AspNetCore", 1));
    }
}
