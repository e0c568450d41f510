using Actors.Edge.Fetching;
using CsCheck;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Tests;

/// <summary>What a bucket or an origin with a path gets. The long tests have a real server that checks the signatures.</summary>
public sealed class BucketTests
{
    private const string Bucket = """
        origin = "s3://site/web", default-time = 1 h, buckets.site { endpoint = "ORIGIN", access-key = id, secret-key = secret }
        """;

    private static readonly string[] Pieces = ["/", ".", "%2E", "%2F", "%5C", "%25", "2e", "a"];

    [Fact]
    public async Task A_bucket_gets_a_signature_and_nothing_of_the_viewer()
    {
        await using var edge = await TestEdge.StartAsync(Bucket);
        string[] headers = ["x-amz-copy-source: viewer", "Authorization: viewer", "Cookie: viewer=1", "Referer: viewer"];
        Assert.Equal("200 /site/web/a b+ü?", await edge.GetAsync("/a%20b+%C3%BC%3F?acl=viewer", headers));
        Assert.Equal("200 /site/web/a b+ü?", await edge.GetAsync("/a%20b+%C3%BC%3F?acl=viewer"));
        Assert.Matches("X-Amz-Signature=", Assert.Single(edge.Asked));
        Assert.DoesNotMatch("viewer|secret", edge.Asked.Single());
    }

    [Theory, Gate]
    [InlineData("GET", "/?list-type=2", 404)]
    [InlineData("GET", "/docs/", 404)]
    [InlineData("HEAD", "/%2F", 404)]
    [InlineData("GET", "/..%2Fother", 400)]
    [InlineData("GET", "/%252e%252e/other", 400)]
    [InlineData("GET", "/..;/other", 400)]
    [InlineData("GET", "/..%5Cother", 400)]
    [InlineData("PUT", "/a", 405)]
    [InlineData("DELETE", "/a", 405)]
    public async Task An_edge_signs_no_listing_no_change_and_no_path_outside_the_folder(string method, string target, int status)
    {
        await using var edge = await TestEdge.StartAsync(Bucket);
        Assert.Matches($"^{status}", await edge.HeadersAsync(method, target));
        Assert.Empty(edge.Asked);
    }

    [Fact]
    public void Each_signed_path_stays_in_the_folder() => Gen.Int[0, Pieces.Length - 1].Select(i => Pieces[i]).Array[0, 8]
        .Select(parts => "/" + string.Concat(parts)).Where(path => Buckets.Refusal(HttpMethod.Get, path) is null)
        .Sample(path => new Uri("http://s3.test/web" + Uri.UnescapeDataString(path)).Segments is ["/", "web/", ..], iter: 5_000);

    [Fact, Gate]
    public async Task No_viewer_sees_the_error_of_a_bucket()
    {
        await using var edge = await TestEdge.StartAsync(Bucket);
        edge.Origin = context => Results.Text(context.Request.QueryString.Value, statusCode: 403).ExecuteAsync(context);
        Assert.Equal("403 The bucket does not send this object.", await edge.GetAsync("/a"));
    }

    [Theory, Gate]
    [InlineData(Bucket, "x-amz-meta-owner")]
    [InlineData(Bucket, "X-Goog-Meta-Owner")]
    [InlineData(Bucket, "x-oss-meta-owner")]
    [InlineData("default-time = 1 h", "x-goog-meta-owner")]     // the copy has the header, like one of an earlier version
    public async Task No_viewer_sees_the_metadata_of_an_object(string settings, string name)
    {
        await using var edge = await TestEdge.StartAsync(settings);
        edge.Origin = context =>
        {
            context.Response.Headers[name] = "uploader";
            return context.Response.WriteAsync("text");
        };
        for (var i = 0; i < 3; i++)
            Assert.DoesNotMatch("uploader", await edge.HeadersAsync("GET", "/a"));
        Assert.Single(edge.Asked);
    }

    [Fact]
    public async Task The_refusal_of_a_range_keeps_the_length_of_the_object()
    {
        await using var edge = await TestEdge.StartAsync("cache = off\n" + Bucket);
        edge.Origin = context =>
        {
            context.Response.Headers.ContentRange = "bytes */5";
            return Results.Text("InvalidRange", statusCode: 416).ExecuteAsync(context);
        };
        Assert.Contains("Content-Range: bytes */5", await edge.HeadersAsync("GET", "/a", "Range: bytes=5-"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_edge_of_a_network_refuses_a_bucket_that_its_own_settings_do_not_list()
    {
        using var network = new TestNetwork();
        Assert.Matches("actors.edges.buckets does not list site.test", network.Set("origin = \"s3://site.test\"").Refusals["e1"]);
        Assert.Equal("old", network.Get("e1"));
    }

    [Fact]
    public async Task The_path_of_an_origin_stays_out_of_redirects_and_cookies()
    {
        await using var edge = await TestEdge.StartAsync("origin = \"ORIGIN/shop/\"");
        Assert.Equal("200 /shop/a", await edge.GetAsync("/../a"));
        edge.Origin = context =>
        {
            context.Response.Headers.SetCookie = "id=1; path=/shop";
            return Results.Redirect("/shop/login").ExecuteAsync(context);
        };
        var lines = (await edge.HeadersAsync("GET", "/b")).Split('\n').ToHashSet();
        Assert.Superset(new HashSet<string> { "Location: /login", "Set-Cookie: id=1; Path=/" }, lines);
    }
}
