using System.Net;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>An application of one page and 99 scripts in a private bucket, behind the preset <c>single-page</c>.</summary>
[Trait("Part", "sites")]
public sealed class BucketSiteTests(ITestOutputHelper output) : IDisposable
{
    private const string DeepLink = "/orders/17?tab=items";

    private static readonly string[] Scripts = [.. Enumerable.Range(1, 99).Select(n => $"/assets/part@{n}.js")];

    private readonly S3Server _server = new();

    public void Dispose() => _server.Dispose();

    [LongTheory]
    [InlineData(EdgeKind.Network)]
    [InlineData(EdgeKind.Serve)]
    public async Task A_deep_link_opens_and_shows_the_new_version_after_a_deploy_of_100_paths(EdgeKind kind)
    {
        Needs.Chromium();
        await _server.StartAsync();
        await DeployAsync("old");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var unsigned = await http.GetAsync($"{_server.Endpoint}/backups/app/index.html");
        Assert.Equal(HttpStatusCode.Forbidden, unsigned.StatusCode);

        await SiteEdge.WithAsync(kind, new("single-page", "s3://backups/app", OfEdges: _server.BucketSettings), output, async edge =>
        {
            await using var browser = await Browser.StartAsync();
            await ShowsAsync(DeepLink, $"old page at {DeepLink} with 99 old scripts");
            await ShowsAsync("/", "old page at / with 99 old scripts");

            await DeployAsync("new");
            await edge.InvalidateAsync(["/index.html", .. Scripts]);

            await ShowsAsync(DeepLink, $"new page at {DeepLink} with 99 new scripts");
            await ShowsAsync("/", "new page at / with 99 new scripts");

            async Task ShowsAsync(string path, string text)
            {
                var page = await browser.OpenAsync(edge.Url + path, output);
                await Expect(page.Locator("body")).ToContainTextAsync(text, new() { UseInnerText = true });
                await page.CloseAsync();
            }
        });
    }

    private async Task DeployAsync(string version)
    {
        using var client = _server.CreateAdmin();
        foreach (var script in Scripts)
            await PutAsync(script, "text/javascript", $"parts.push('{version}');");
        await PutAsync("/index.html", "text/html", $$"""
            <!doctype html><title>Orders</title><main></main>
            <script>const parts = [];</script>
            {{string.Concat(Scripts.Select(script => $"<script src='{script}'></script>"))}}
            <script>
              document.querySelector("main").textContent =
                `{{version}} page at ${location.pathname}${location.search} with ${parts.length} ${[...new Set(parts)]} scripts`;
            </script>
            """);

        Task PutAsync(string path, string type, string text) =>
            client.PutObjectAsync(new() { BucketName = "backups", Key = $"app{path}", ContentType = type, ContentBody = text });
    }
}
