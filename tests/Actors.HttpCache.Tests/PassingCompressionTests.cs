using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

/// <summary>Texts that are not stored. The first one for a URL comes by a fetch, and the next one goes past the cache.</summary>
public sealed class PassingCompressionTests
{
    private static readonly string Text = string.Concat(Enumerable.Range(0, 50_000).Select(i => $"line {i}\n"));

    [Theory, Gate]
    [InlineData("text/html", "Accept-Language", false, "gzip")]
    [InlineData("application/json", "Accept-Language", false, "gzip")]
    [InlineData("text/javascript; charset=utf-8", "Cookie", false, "gzip")]
    [InlineData("TEXT/CSS", "Authorization", false, "gzip")]
    [InlineData("font/ttf", "Cookie", false, "gzip")]
    [InlineData("text/html", "Cookie", false, "")]
    [InlineData("application/json", "X-Api-Key", false, "")]
    [InlineData("image/svg+xml", "Authorization", false, "")]
    [InlineData("text/html", "Cookie", true, "gzip")]
    [InlineData("font/woff2", "Cookie", true, "")]
    [InlineData("text/event-stream", "Accept-Language", true, "")]
    public async Task A_personal_request_gets_only_scripts_styles_and_fonts_compressed_by_default(
        string type, string header, bool compressesPersonal, string coding)
    {
        foreach (var isCached in new[] { true, false })
        {
            await using var site = await Site.StartAsync(Answer(type, "no-store"), options =>
            {
                (options.Compress, options.CompressPersonal) = (true, compressesPersonal);
                options.Behaviors.Add(new HttpCacheBehavior { IsCached = isCached });
            });
            for (var i = 0; i < 2; i++)
            {
                using var response = await site.ResponseAsync("/", ("Accept-Encoding", "gzip, deflate, br"), (header, "a=1"));
                Assert.Equal((coding, Text), (CodingOf(response), await TextOfAsync(response)));
                Assert.Equal(coding.Length > 0, response.Headers.Vary.Contains("Accept-Encoding"));
                Assert.Equal(coding.Length == 0, response.Headers.AcceptRanges.Contains("bytes"));
            }
        }
    }

    [Theory]
    [InlineData("", "br")]
    [InlineData("Cookie", "")]
    public async Task A_stored_page_stays_plain_if_the_cookie_is_in_its_key(string vary, string coding)
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                context.Response.Headers.Vary = vary;
                return Answer("text/html", "public, max-age=60")(context);
            },
            options => options.Compress = true);
        using var personal = await site.ResponseAsync("/", ("Accept-Encoding", "br"), ("Cookie", "id=1"));
        using var anonymous = await site.ResponseAsync("/", ("Accept-Encoding", "br"));
        Assert.Equal((coding, "br"), (CodingOf(personal), CodingOf(anonymous)));
    }

    [Theory]
    [InlineData("POST", true)]
    [InlineData("HEAD", true)]
    [InlineData("GET", false)]
    public async Task The_answer_to_a_form_or_to_HEAD_stays_plain_as_does_each_without_the_setting(string method, bool compresses)
    {
        await using var site = await Site.StartAsync(Answer("text/html", "no-store"), options => options.Compress = compresses);
        using var request = new HttpRequestMessage(new HttpMethod(method), "/") { Headers = { { "Accept-Encoding", "gzip" } } };
        using var response = await site.Client.SendAsync(request);
        Assert.Equal(("", Text.Length), (CodingOf(response), response.Content.Headers.ContentLength));
    }

    [Theory, Gate]
    [InlineData("gzip", "no-store", null)]
    [InlineData("br", "no-store", null)]
    [InlineData("gzip", "no-store", 3000)]
    [InlineData("br", "max-age=60", null)]
    [InlineData("zstd", "no-store", null)]
    [InlineData("zstd", "max-age=60", null)]
    public async Task Each_piece_of_a_stream_arrives_before_the_origin_sends_the_next(string coding, string control, int? length)
    {
        string[] pieces = [new('a', 999), new('b', 999), new('c', 999)];
        using var wasRead = new SemaphoreSlim(0);
        await using var site = await Site.StartAsync(
            async context =>
            {
                var response = context.Response;
                (response.ContentType, response.ContentLength, response.Headers.CacheControl) = ("text/html", length, control);
                foreach (var piece in pieces)
                {
                    await response.WriteAsync(piece + "\n");
                    await wasRead.WaitAsync(context.RequestAborted);
                }
            },
            options => options.Compress = true);
        for (var i = 0; i < 2; i++)
        {
            using var limit = new CancellationTokenSource(site.Client.Timeout);
            using var request = new HttpRequestMessage(HttpMethod.Get, "/") { Headers = { { "Accept-Encoding", coding } } };
            using var response = await site.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            using var reader = await ReaderOfAsync(response);
            Assert.Equal(coding, CodingOf(response));
            foreach (var piece in pieces)
            {
                Assert.Equal(piece, await reader.ReadLineAsync(limit.Token));
                wasRead.Release();
            }

            Assert.Null(await reader.ReadLineAsync(limit.Token));
        }
    }

    [Fact]
    public async Task A_text_that_breaks_off_does_not_look_complete()
    {
        await using var site = await Site.StartRawAsync(
            (_, stream) => stream.WriteAsync(Encoding.ASCII.GetBytes(
                "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nCache-Control: no-store\r\nContent-Length: 5000\r\n\r\nshort")).AsTask(),
            options => options.Compress = true);
        for (var i = 0; i < 2; i++)
            await Assert.ThrowsAsync<HttpRequestException>(() => site.GetAsync("/", ("Accept-Encoding", "gzip")));
    }

    [Theory]
    [InlineData("gzip", 20)]
    [InlineData("br", 1)]
    [InlineData("zstd", 9)]
    public async Task An_empty_text_without_a_length_is_a_valid_body_of_its_coding(string coding, int length)
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                context.Response.ContentType = "text/html";
                return context.Response.Body.FlushAsync();
            },
            options => options.Compress = true);
        for (var i = 0; i < 2; i++)
        {
            using var response = await site.ResponseAsync("/", ("Accept-Encoding", coding));
            Assert.Equal((length, ""), ((await response.Content.ReadAsByteArrayAsync()).Length, await TextOfAsync(response)));
        }
    }

    private static RequestDelegate Answer(string type, string control) => context =>
    {
        var headers = context.Response.Headers;
        (headers.ContentType, headers.ContentLength, headers.AcceptRanges) = (type, Text.Length, "bytes");
        return Site.Text(Text, control)(context);
    };

    private static string CodingOf(HttpResponseMessage response) => string.Join(", ", response.Content.Headers.ContentEncoding);

    private static async Task<string> TextOfAsync(HttpResponseMessage response)
    {
        using var reader = await ReaderOfAsync(response);
        return await reader.ReadToEndAsync();
    }

    private static async Task<StreamReader> ReaderOfAsync(HttpResponseMessage response)
    {
        var body = await response.Content.ReadAsStreamAsync();
        return new StreamReader(CodingOf(response) switch
        {
            "br" => new BrotliStream(body, CompressionMode.Decompress),
            "zstd" => new ZstandardStream(body, CompressionMode.Decompress),
            "gzip" => new GZipStream(body, CompressionMode.Decompress),
            _ => body,
        });
    }
}
