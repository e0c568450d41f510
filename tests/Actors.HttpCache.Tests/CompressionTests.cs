using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

public sealed class CompressionTests
{
    private static readonly string Text = string.Concat(Enumerable.Range(0, 5000).Select(i => $"line {i}\n"));

    [Fact]
    public async Task A_text_is_compressed_once_for_each_coding_and_stays_confirmed()
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                (context.Response.Headers.CacheControl, context.Response.Headers.ETag) = ("max-age=10", "\"v1\"");
                if (context.Request.Headers.IfNoneMatch.ToString().Contains("\"v1\"", StringComparison.Ordinal))
                {
                    context.Response.StatusCode = 304;
                    return Task.CompletedTask;
                }

                (context.Response.ContentType, context.Response.ContentLength) = ("text/plain; charset=utf-8", Text.Length);
                return context.Response.WriteAsync(Text);
            },
            options => options.Compress = true);
        (string Accepts, string Coding, int Requests)[] clients =
        [
            ("gzip, deflate, br", "br", 1), ("gzip, deflate, br", "br", 1), ("gzip;q=1, br;q=0.5", "gzip", 2), ("identity", "", 3), ("br;q=0", "", 3),
        ];
        foreach (var (accepts, coding, requests) in clients)
        {
            await AssertTextAsync(site, accepts, coding);
            Assert.Equal(requests, site.Requests);
        }

        await site.AdvanceAsync(20);
        await AssertTextAsync(site, "gzip, deflate, br", "br");
        await AssertTextAsync(site, "identity", "");
        Assert.Equal(5, site.Requests);
    }

    [Theory, Gate]
    [InlineData("br,gzip", "gzip, deflate, br", "BR;q=1.0, gzip;q=0.8", "*, zstd;q=0")]
    [InlineData("gzip", "gzip, deflate", "gzip, unknown", "br; q=0.5, gzip", "gzip, br;q=0")]
    [InlineData("br,gzip,zstd", "gzip, deflate, br, zstd", "*")]
    [InlineData("identity", "identity;q=1, *;q=0", "gzip;q=0", "gzip;q=much", "unknown")]
    public async Task Spellings_of_the_same_codings_share_one_copy(string plain, params string[] spellings)
    {
        await using var site = await Site.StartAsync(context =>
        {
            context.Response.Headers.Vary = "Accept-Encoding";
            return Site.Text(context.Request.Headers.AcceptEncoding.ToString(), "max-age=60")(context);
        });
        foreach (var spelling in spellings)
            Assert.Equal(plain, (await site.GetAsync("/", ("Accept-Encoding", spelling))).Text);
        Assert.Equal(1, site.Requests);
    }

    [Theory]
    [InlineData("image/png", "max-age=10", "", 5000)]
    [InlineData("text/plain", "max-age=10, no-transform", "", 5000)]
    [InlineData("text/plain", "max-age=10", "deflate", 5000)]
    [InlineData("text/plain", "max-age=10", "", 500)]
    public async Task Other_content_stays_as_it_is(string type, string control, string coding, int length)
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                (context.Response.Headers.CacheControl, context.Response.ContentType, context.Response.ContentLength) = (control, type, length);
                if (coding.Length > 0)
                    context.Response.Headers.ContentEncoding = coding;
                return context.Response.WriteAsync(new string('a', length));
            },
            options => options.Compress = true);
        Assert.Equal(length, (await site.GetAsync("/", ("Accept-Encoding", "br"))).Text.Length);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_confirmation_with_a_shorter_Vary_gives_no_client_the_coding_of_another(bool edgeCompresses)
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                var (asked, response) = (context.Request.Headers, context.Response);
                (response.Headers.Vary, response.Headers.LastModified) = ("Origin", $"{DateTimeOffset.UnixEpoch:r}");
                if (asked.IfModifiedSince.Count > 0)
                    return Results.StatusCode(304).ExecuteAsync(context);
                if (!edgeCompresses)
                    response.Headers.Append("Vary", "Accept-Encoding");
                if (!edgeCompresses && asked.AcceptEncoding == "gzip")
                    response.Headers.ContentEncoding = "gzip";
                response.ContentType = "text/plain";
                return Site.Text(Text, "max-age=10")(context);
            },
            options => options.Compress = edgeCompresses);
        await site.GetAsync("/", ("Accept-Encoding", "gzip"));
        await site.AdvanceAsync(20);
        Assert.Contains("304", (await site.GetAsync("/", ("Accept-Encoding", "gzip"))).Cache);

        using var plain = await site.ResponseAsync("/", ("Accept-Encoding", "identity"));

        Assert.Empty(plain.Content.Headers.ContentEncoding);
    }

    [Theory, Gate]
    [InlineData("v1", "v2")]
    [InlineData("10", "11")]
    [InlineData("1", "2")]
    public async Task An_ETag_without_quotes_is_confirmed_and_hides_no_new_version(string tag, string next)
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                (context.Response.Headers.ETag, context.Response.ContentType) = (tag, "text/plain");
                return context.Request.Headers.IfNoneMatch == tag
                    ? Results.StatusCode(304).ExecuteAsync(context)
                    : Site.Text(Text, "max-age=10")(context);
            },
            options => options.Compress = true);
        using var first = await site.ResponseAsync("/", ("Accept-Encoding", "br"));
        (string, string)[] again = [("Accept-Encoding", "br"), ("If-None-Match", $"{first.Headers.NonValidated["ETag"]}")];
        await site.AdvanceAsync(20);
        var same = await site.GetAsync("/", again);

        tag = next;
        await site.AdvanceAsync(20);

        Assert.Equal((304, 200), ((int)same.Status, (int)(await site.GetAsync("/", again)).Status));
        Assert.Contains("304", same.Cache);
    }

    private static async Task AssertTextAsync(Site site, string accepts, string coding)
    {
        using var response = await site.ResponseAsync("/", ("Accept-Encoding", accepts));
        Assert.Equal(coding, string.Join(", ", response.Content.Headers.ContentEncoding));
        Assert.Equal("Accept-Encoding", string.Join(", ", response.Headers.Vary));
        var body = await response.Content.ReadAsStreamAsync();
        await using var plain = coding switch { "br" => new BrotliStream(body, CompressionMode.Decompress), "gzip" => new GZipStream(body, CompressionMode.Decompress), _ => body };
        using var reader = new StreamReader(plain, Encoding.UTF8);
        Assert.Equal(Text, await reader.ReadToEndAsync());
    }
}
