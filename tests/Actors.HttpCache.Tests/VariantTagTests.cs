using System.Net;
using Actors.HttpCache.Values;
using CsCheck;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using EntityTag = Microsoft.Net.Http.Headers.EntityTagHeaderValue;

namespace Actors.HttpCache.Tests;

/// <summary>A client has the tag of a compressed copy, and the origin knows only its own.</summary>
public sealed class VariantTagTests
{
    private static readonly byte[] Document = new byte[5000];

    [Fact]
    public void The_tag_of_a_variant_gives_back_exactly_that_of_the_origin()
    {
        var text = Gen.OneOf("a", "1", ",", "-", "weak", "-edge-", "br", "gzip").Array[1, 5].Select(string.Concat);
        Gen.Select(text, Gen.OneOf("\"X\"", "W/\"X\"", "X"), Gen.OneOf("br", "gzip")).Sample((name, form, coding) =>
        {
            var tag = form.Replace("X", name, StringComparison.Ordinal);
            var made = VariantTags.Of(tag, coding);
            Assert.Equal((true, tag), (VariantTags.IsMade(made), VariantTags.Original(made)));
            Assert.False(made.StartsWith('"'));
        });
    }

    [Theory]
    [InlineData("PUT", "If-Match", "\"v1\"", false)]
    [InlineData("PATCH", "If-Match", "W/\"v1\"", false)]
    [InlineData("DELETE", "If-Match", "\"v1\"", false)]
    [InlineData("GET", "If-Match", "\"v1\"", false)]
    [InlineData("PUT", "If-None-Match", "\"v1\"", false)]
    [InlineData("PUT", "If-Match", "\"v1\"", true)]
    public async Task The_origin_gets_its_own_tag_in_a_condition(string method, string condition, string tag, bool isEndpoint)
    {
        RequestDelegate origin = context =>
        {
            (context.Response.Headers.ETag, context.Response.Headers.CacheControl) = (tag, "max-age=60");
            var asked = context.Request.Headers[condition];
            return (asked.Count > 0 ? Results.Text(asked) : Results.Bytes(Document, "application/json")).ExecuteAsync(context);
        };
        await using var site = isEndpoint
            ? await Site.StartCachedApplicationAsync(app => app.Map("/", origin), options => options.Compress = true)
            : await Site.StartAsync(origin, options => options.Compress = true);
        var made = await TagOfAsync(site);
        using var request = new HttpRequestMessage(new HttpMethod(method), "/") { Headers = { { condition, $"\"other\", {made}" } } };

        using var response = await site.Client.SendAsync(request);

        Assert.Equal($"\"other\", {tag}", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task The_origin_confirms_a_passing_text_and_the_client_keeps_its_tag()
    {
        await using var site = await StartAsync();
        var made = await TagOfAsync(site);

        using var response = await site.ResponseAsync("/", ("Accept-Encoding", "gzip"), ("If-None-Match", made));

        Assert.Equal((HttpStatusCode.NotModified, made), (response.StatusCode, $"{response.Headers.ETag}"));
        Assert.Equal(["Accept-Encoding"], response.Headers.Vary);
    }

    [Theory]
    [InlineData("If-Range")]
    [InlineData("If-Match")]
    public async Task Plain_bytes_never_continue_a_compressed_download(string condition)
    {
        await using var site = await StartAsync();

        var compressed = await site.GetAsync("/", ("Range", "bytes=10-"), (condition, await TagOfAsync(site)));
        var plain = await site.GetAsync("/", ("Range", "bytes=10-"), (condition, "\"v1\""));

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.PartialContent), (compressed.Status, plain.Status));
    }

    private static async Task<string> TagOfAsync(Site site)
    {
        using var response = await site.ResponseAsync("/", ("Accept-Encoding", "gzip"));
        Assert.Equal(["gzip"], response.Content.Headers.ContentEncoding);
        return $"{response.Headers.ETag}";
    }

    private static Task<Site> StartAsync() => Site.StartAsync(
        context =>
        {
            context.Response.Headers.CacheControl = "private";
            var tag = new EntityTag("\"v1\"");
            return Results.Bytes(Document, "text/plain", enableRangeProcessing: true, entityTag: tag).ExecuteAsync(context);
        },
        options => options.Compress = true);
}
