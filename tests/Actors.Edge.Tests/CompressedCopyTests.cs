using System.Text;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Tests;

public sealed class CompressedCopyTests
{
    private const string Gzip = "Accept-Encoding: gzip";

    private static readonly string Text = string.Concat(Enumerable.Range(0, 1000).Select(i => $"line {i}\n")) + "end";

    [Theory]
    [InlineData(10)]
    [InlineData(8000)]
    public async Task A_download_of_a_compressed_copy_resumes_at_the_number_of_its_decoded_bytes(int decoded)
    {
        await using var edge = await StartAsync("text/plain");
        Assert.Contains("Content-Encoding: gzip", await edge.HeadersAsync("GET", "/a", Gzip), StringComparison.Ordinal);

        Assert.Equal($"206 {Text[decoded..]}", await edge.GetAsync("/a", Gzip, $"Range: bytes={decoded}-"));
    }

    [Fact]
    public async Task Ranges_of_a_missing_text_have_the_plain_bytes_and_are_soon_hits()
    {
        await using var edge = await StartAsync("text/plain");

        for (var from = 1; from < 6; from++)
            Assert.Equal($"206 {Text[from..]}", await edge.GetAsync("/a", Gzip, $"Range: bytes={from}-"));

        Assert.InRange(edge.Asked.Count, 1, 2);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task A_range_of_the_origins_own_gzip_file_is_what_the_origin_would_send(bool isStored, bool hasRanges)
    {
        const string Packed = "the bytes of the gzip file";
        await using var edge = await TestEdge.StartAsync("preset = static");
        edge.Origin = context =>
        {
            var isPacked = context.Request.Headers.AcceptEncoding == "gzip";
            context.Response.Headers.Vary = "Accept-Encoding";
            context.Response.Headers.ContentEncoding = isPacked ? "gzip" : null;
            var bytes = Encoding.ASCII.GetBytes(isPacked ? Packed : Text);
            return TypedResults.Bytes(bytes, "text/plain", enableRangeProcessing: hasRanges).ExecuteAsync(context);
        };
        await edge.GetAsync("/a");
        if (isStored)
            await edge.GetAsync("/a", Gzip);

        Assert.Equal(hasRanges ? $"206 {Packed[9..]}" : $"200 {Packed}", await edge.GetAsync("/a", Gzip, "Range: bytes=9-"));
        Assert.Equal(hasRanges ? 2 : 3, edge.Asked.Count);
    }

    [Fact]
    public async Task A_compressed_error_answers_ranges_from_its_copy()
    {
        await using var edge = await TestEdge.StartAsync("preset = application");
        edge.Origin = context =>
        {
            context.Response.StatusCode = StatusCodes.Status410Gone;
            context.Response.Headers.CacheControl = "max-age=600";
            context.Response.Headers.ContentEncoding = "gzip";
            return context.Response.WriteAsync("gone");
        };

        Assert.Equal("410 gone", await edge.GetAsync("/a", Gzip, "Range: bytes=1-"));
        Assert.Equal("410 gone", await edge.GetAsync("/a", Gzip, "Range: bytes=2-"));

        Assert.Single(edge.Asked);
    }

    [Theory]
    [InlineData("application/geo+json", true)]
    [InlineData("application/atom+XML; charset=utf-8", true)]
    [InlineData("image/svg+xml", true)]
    [InlineData("application/epub+zip", false)]
    public async Task The_suffix_of_a_type_tells_a_text(string type, bool isCompressed)
    {
        await using var edge = await StartAsync(type);
        using var response = await edge.SendAsync("GET", "/a", null, Gzip);
        Assert.Equal(isCompressed, response.Content.Headers.ContentEncoding.Contains("gzip"));
    }

    [Theory]
    [InlineData("text/plain", "Origin", "Origin Accept-Encoding")]
    [InlineData("text/plain", "Accept-Encoding, Origin", "Accept-Encoding Origin")]
    [InlineData("image/png", "Origin", "Origin")]
    public async Task A_Vary_from_the_settings_keeps_the_codings_in_misses_and_hits(string type, string setting, string expected)
    {
        await using var edge = await StartAsync(type, $"response-headers.set.Vary = \"{setting}\"");
        for (var i = 0; i < 3; i++)
        {
            using var response = await edge.SendAsync("GET", "/a", null, Gzip);
            Assert.Equal(expected, string.Join(' ', response.Headers.Vary));
        }
    }

    private static async Task<TestEdge> StartAsync(string type, string settings = "")
    {
        var edge = await TestEdge.StartAsync($"preset = static\n{settings}");
        edge.Origin = context =>
        {
            (context.Response.ContentType, context.Response.ContentLength) = (type, Text.Length);
            return context.Response.WriteAsync(Text);
        };
        return edge;
    }
}
