using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Tests;

/// <summary>Index objects, error pages and the fallback.</summary>
public sealed class PageTests
{
    [Theory, Gate]
    [InlineData("preset = static", "/docs/", "200 /docs/index.html")]
    [InlineData("preset = static", "/missing", "404 /missing")]
    [InlineData("preset = single-page", "/missing/7", "200 /index.html")]
    [InlineData("preset = single-page", "/missing/", "200 /index.html")]
    [InlineData("preset = single-page", "/missing.js", "404 /missing.js")]
    [InlineData("preset = single-page, behaviors = [{ path = \"/api/*\", preset = application }]", "/api/missing", "404 /api/missing")]
    [InlineData("preset = static, error-pages.404 = \"/404.html\"", "/missing.js", "404 /404.html")]
    [InlineData("cache = off, error-pages.404 = \"/404.html\"", "/missing", "404 /404.html")]
    [InlineData("error-pages.404 = \"/missing.html\"", "/missing", "404 404 Not Found")]
    public async Task A_miss_and_a_hit_get_the_same_page(string settings, string target, string answer)
    {
        await using var edge = await TestEdge.StartAsync(settings);
        Assert.Matches($"^{answer[..3]}", await edge.HeadersAsync("HEAD", target));
        for (var i = 0; i < 3; i++)
            Assert.Equal(answer, await edge.GetAsync(target));
    }

    [Fact]
    public async Task An_error_page_stands_in_for_a_failed_origin_and_no_browser_keeps_it()
    {
        await using var edge = await TestEdge.StartAsync("default-time = 1 d, error-pages.502 = \"/down.html\"");
        await edge.GetAsync("/down.html");
        edge.Origin = context => Task.Run(context.Abort);
        Assert.Equal("502 /down.html", await edge.GetAsync("/a", "Range: bytes=0-1", "If-None-Match: *"));
        Assert.Matches("Cache-Control: no-store", await edge.HeadersAsync("GET", "/a"));
    }

    [Fact]
    public async Task No_GET_reaches_the_listing_of_a_folder_with_an_index_object()
    {
        await using var edge = await TestEdge.StartAsync("preset = static, methods = all");
        await edge.GetAsync("/a/", "Sec-WebSocket-Key: a");
        using var withBody = await edge.SendAsync("GET", "/b/", new StringContent("a"));
        await edge.HeadersAsync("POST", "/c/");
        Assert.Equal(["/a/index.html", "/b/index.html", "/c/"], edge.Asked.Select(request => request.Split('\n')[0]));
    }

    [Fact]
    public async Task The_fallback_keeps_the_headers_that_the_application_has_set()
    {
        await using var edge = await TestEdge.StartAsync("preset = single-page");
        Assert.Matches("(?s)^200.*X-Frame-Options: DENY", await edge.HeadersAsync("GET", "/missing"));
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/docs/?a=b/")]
    public async Task A_purge_of_a_folder_removes_its_index_object(string target)
    {
        await using var edge = await TestEdge.StartAsync("preset = static");
        await edge.GetAsync(target);
        await edge.PurgeAsync(target);
        await edge.GetAsync(target);
        Assert.Equal(2, edge.Asked.Count);
    }

    [Fact]
    public async Task A_folder_without_its_slash_is_redirected()
    {
        await using var edge = await TestEdge.StartAsync("preset = static");
        edge.Origin = context => Results.StatusCode(context.Request.Path == "/a/docs/index.html" ? 200 : 404).ExecuteAsync(context);
        Assert.Matches(@"(?s)^301.*Location: \./docs/\?b\n", await edge.HeadersAsync("GET", "/a/docs?b"));
    }

    [Fact]
    public async Task A_signature_is_checked_before_and_after_another_object_replaces_the_path()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var signer = new UrlSigner(key.ExportPkcs8PrivateKeyPem(), "K1");
        var (file, until) = (Path.GetTempFileName(), DateTimeOffset.UtcNow.AddHours(1));
        await File.WriteAllTextAsync(file, key.ExportSubjectPublicKeyInfoPem());
        await using var edge = await TestEdge.StartAsync($$"""
            preset = single-page, methods = all, error-pages.404 = "/404.html", keys.readers.K1 = "{{file.Escaped()}}"
            behaviors = [{ path = "/a/index.html" }, { path = "*.html", signed-by = readers }, { path = "/a/*", signed-by = readers }]
            """);
        File.Delete(file);
        var all = "Cookie: "
            + string.Join("; ", signer.SignCookies(new("http://site.test/*", until)).Select(each => $"{each.Key}={each.Value}"));

        Assert.Equal(["200 /index.html", "200 /a/index.html"], [await edge.GetAsync(Signed("/")), await edge.GetAsync(Signed("/a/"))]);
        Assert.Equal(["200 /index.html", "404 /404.html"], [await edge.GetAsync("/missing", all), await edge.GetAsync("/missing.js", all)]);
        foreach (var target in new[] { "/", "/a/", "/missing", Signed("/a/missing") })
            Assert.Matches("^403", await edge.GetAsync(target));
        Assert.Matches("^403", await edge.GetAsync("/", "Sec-WebSocket-Key: a"));
        Assert.Matches("^403", await edge.HeadersAsync("POST", "/"));
        Assert.Equal("404 404 Not Found", await edge.GetAsync("/missing.js"));

        string Signed(string path) => signer.Sign("http://site.test" + path, until)["http://site.test".Length..];
    }

    [Theory, Gate]
    [InlineData("/")]
    [InlineData("/index.html")]
    [InlineData("/?a")]
    public void One_invalidation_renews_all_deep_links_at_all_edges(string target)
    {
        using var network = new TestNetwork("preset = single-page, default-time = 1 d");
        network.Origin = (asked, response) =>
            response.StatusCode = asked.Target == "/index.html" ? response.StatusCode : HttpStatusCode.NotFound;
        network.Warm("/orders/7");
        network.Content = "new";
        Assert.Equal("old", network.Get("e1", "/"));
        network.Invalidate(target);
        Assert.Equal(["new"], network.GetAtOnce(TestNetwork.Edges, "/orders/7").Append(network.Get("e1", "/")).Distinct());
    }
}
