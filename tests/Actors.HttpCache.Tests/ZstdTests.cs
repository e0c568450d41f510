using System.IO.Compression;
using System.Net;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

public sealed class ZstdTests
{
    private static readonly string Text = Lines(5000);

    [Theory]
    [InlineData("max-age=60", "zstd", "zstd")]
    [InlineData("max-age=60", "zstd, gzip;q=0.5", "zstd")]
    [InlineData("max-age=60", "zstd;q=0.5, gzip", "gzip")]
    [InlineData("max-age=60", "gzip, deflate, br, zstd", "br")]
    [InlineData("no-store", "br, zstd", "zstd")]
    [InlineData("no-store", "gzip, deflate, br, zstd", "gzip")]
    public async Task A_client_gets_zstd_unless_another_coding_suits_better(string control, string accepts, string coding)
    {
        await using var site = await StartAsync(Site.Text(Text, control));
        for (var i = 0; i < 2; i++)
        {
            using var response = await site.ResponseAsync("/", ("Accept-Encoding", accepts));
            Assert.Equal([coding], response.Content.Headers.ContentEncoding);
            Assert.Equal(["Accept-Encoding"], response.Headers.Vary);
        }
    }

    [Theory]
    [InlineData("\"v1\"", "W/\"v1-edge-zstd\"")]
    [InlineData("W/\"v1\"", "W/\"v1-edge-weak-zstd\"")]
    public async Task A_stored_variant_has_its_own_tag_and_the_origin_confirms_it(string tag, string variantTag)
    {
        await using var site = await StartAsync(context =>
        {
            context.Response.Headers.ETag = tag;
            return context.Request.Headers.IfNoneMatch == tag
                ? Results.StatusCode(304).ExecuteAsync(context)
                : Site.Text(Text, "max-age=10")(context);
        });
        using var first = await site.ResponseAsync("/", ("Accept-Encoding", "zstd"));
        await site.AdvanceAsync(20);

        var again = await site.GetAsync("/", ("Accept-Encoding", "zstd"), ("If-None-Match", variantTag));

        Assert.Equal((variantTag, Text), ($"{first.Headers.ETag}", await TextOfAsync(first)));
        Assert.Equal(HttpStatusCode.NotModified, again.Status);
        Assert.Contains("304", again.Cache, StringComparison.Ordinal);
        Assert.Equal(Text, (await site.GetAsync("/", ("Accept-Encoding", "identity"))).Text);
    }

    [Theory, Gate]
    [InlineData("max-age=60")]
    [InlineData("no-store")]
    public async Task A_long_text_needs_no_window_beyond_the_8_MB_of_RFC_9659(string control)
    {
        var text = Lines(1_000_000);
        await using var site = await StartAsync(Site.Text(text, control));

        using var response = await site.ResponseAsync("/", ("Accept-Encoding", "zstd"));

        Assert.Equal(text, await TextOfAsync(response));
    }

    private static string Lines(int count) => string.Concat(Enumerable.Range(0, count).Select(i => $"line {i}\n"));

    private static Task<Site> StartAsync(RequestDelegate origin) => Site.StartAsync(
        context =>
        {
            context.Response.ContentType = "text/plain";
            return origin(context);
        },
        options => options.Compress = true);

    private static async Task<string> TextOfAsync(HttpResponseMessage response)
    {
        var asBrowser = new ZstandardDecompressionOptions { MaxWindowLog2 = 23 };
        using var reader = new StreamReader(new ZstandardStream(await response.Content.ReadAsStreamAsync(), asBrowser));
        return await reader.ReadToEndAsync();
    }
}
