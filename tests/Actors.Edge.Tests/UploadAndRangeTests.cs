using System.Net;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Tests;

public sealed class UploadAndRangeTests
{
    [Theory]
    [InlineData(20_000, HttpStatusCode.OK)]
    [InlineData(20_001, HttpStatusCode.RequestEntityTooLarge)]
    public async Task Only_the_content_of_chunks_counts_as_an_upload(int bytes, HttpStatusCode status)
    {
        await using var edge = await TestEdge.StartAsync("max-upload = 20000 B");
        edge.Origin = context => context.Request.Body.CopyToAsync(Stream.Null);
        using var content = new ByteArrayContent(new byte[bytes]);

        using var response = await edge.SendAsync("POST", "/", content, "Transfer-Encoding: chunked");

        Assert.Equal(status, response.StatusCode);
    }

    [Fact]
    public async Task A_client_that_reads_only_after_its_upload_gets_the_refusal()
    {
        await using var edge = await TestEdge.StartAsync("max-upload = 1 kB");
        using var content = new ByteArrayContent(new byte[20 << 20]);

        using var response = await edge.SendAsync("POST", "/", content);

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, response.StatusCode);
    }

    [Theory]
    [InlineData("", "bytes=-50", "200")]
    [InlineData("secret", "bytes=0-", "206 secret")]
    [InlineData("secret", "bytes=0-1", "206 se")]
    public async Task A_range_from_the_start_costs_one_request_at_the_origin(string body, string range, string answer)
    {
        await using var edge = await TestEdge.StartAsync("");
        edge.Origin = context =>
        {
            (context.Response.ContentLength, context.Response.Headers.CacheControl) = (body.Length, "no-store");
            return context.Response.WriteAsync(body);
        };

        Assert.Equal(answer, await edge.GetAsync("/", $"Range: {range}"));
        Assert.Single(edge.Asked);
    }
}
