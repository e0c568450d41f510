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
