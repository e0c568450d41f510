using System.Net;

namespace Actors.Tests.NodeTests;

/// <summary>The files of the page, and the access rules of its requests.</summary>
public sealed class PageTests : IAsyncLifetime
{
    private NodeServer _node = null!;

    public async Task InitializeAsync() => _node = await NodeServer.StartAsync(token: "0123456789abcdef");

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task The_page_needs_no_token_and_its_data_does()
    {
        using var page = await _node.GetAsync("/");
        Assert.Equal((HttpStatusCode.OK, "text/html"), (page.StatusCode, page.Content.Headers.ContentType?.MediaType));
        Assert.StartsWith("default-src 'none'; script-src 'self';", page.Header("Content-Security-Policy"), StringComparison.Ordinal);
        var files = System.Text.RegularExpressions.Regex.Matches(await page.TextAsync(), "\"(page/[^\"]+)\"").Select(file => "/" + file.Groups[1].Value).ToList();
        Assert.Contains("/page/main.js", files);
        foreach (var file in files)
            Assert.Equal(HttpStatusCode.OK, (await _node.GetAsync(file)).StatusCode);
        await (await _node.GetAsync("/page/none.js")).ProblemAsync(404, "no-such-path");
        foreach (var data in (string[])["/v1/live", "/v1/recording", "/v1/status", "/metrics", "/v1/groups/default/keys"])
            await (await _node.GetAsync(data)).ProblemAsync(401, "no-token");
        await (await _node.SendAsync(HttpMethod.Post, "/v1/up/nodes/n1?do=kill")).ProblemAsync(401, "no-token");
    }

    [Fact, Gate]
    public async Task A_page_of_another_site_gets_no_permission()
    {
        using var answer = await _node.SendAsync(HttpMethod.Options, "/v1/up/nodes/n1?do=kill", (byte[]?)null, ("Origin", "http://example.com"), ("Access-Control-Request-Method", "POST"));
        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        Assert.Null(answer.Header("Access-Control-Allow-Origin"));
    }
}
