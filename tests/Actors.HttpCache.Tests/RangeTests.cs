using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using EntityTag = Microsoft.Net.Http.Headers.EntityTagHeaderValue;

namespace Actors.HttpCache.Tests;

/// <summary>Parts of large objects, through a real edge.</summary>
public sealed class RangeTests
{
    private const int Megabyte = 1 << 20;

    private readonly byte[] _object = new byte[24 * Megabyte];
    private readonly ConcurrentQueue<string> _asked = new();
    private string _version = "v1";

    /// <summary>The origin sends no more than the first megabyte of the whole object.</summary>
    private bool _isStuck;

    public RangeTests() => new Random(1).NextBytes(_object);

    [Fact, Gate]
    public async Task A_range_beyond_the_end_gets_neither_the_lifetime_nor_the_coding_of_the_object()
    {
        await using var site = await Site.StartAsync(context =>
        {
            var headers = context.Response.Headers;
            (headers.ContentEncoding, headers.ContentLength, headers.AccessControlAllowOrigin) = ("gzip", 10, "*");
            headers["CDN-Cache-Control"] = "max-age=60";
            return Site.Text("0123456789", "public, max-age=60")(context);
        });
        await site.GetAsync("/");

        using var response = await site.ResponseAsync("/", ("Range", "bytes=10-"));

        Assert.Equal((416, "no-store"), ((int)response.StatusCode, $"{response.Headers.CacheControl}"));
        Assert.Empty(response.Content.Headers.ContentEncoding);
        Assert.False(response.Headers.Contains("CDN-Cache-Control"));
        Assert.True(response.Headers.Contains("Access-Control-Allow-Origin"));
    }

    [Fact]
    public async Task Several_ranges_arrive_as_one_multipart_response()
    {
        await using var site = await Site.StartAsync(context =>
        {
            (context.Response.Headers.CacheControl, context.Response.ContentType) = ("max-age=60", "text/plain");
            return context.Response.WriteAsync("0123456789");
        });
        for (var i = 0; i < 2; i++)
        {
            using var response = await GetAsync(site, "bytes=1-2,8-");
            Assert.Equal(HttpStatusCode.PartialContent, response.StatusCode);
            var boundary = response.Content.Headers.ContentType!.Parameters.Single().Value;
            Assert.Equal(
                $"\r\n--{boundary}\r\nContent-Type: text/plain\r\nContent-Range: bytes 1-2/10\r\n\r\n12"
                + $"\r\n--{boundary}\r\nContent-Type: text/plain\r\nContent-Range: bytes 8-9/10\r\n\r\n89\r\n--{boundary}--\r\n",
                await response.Content.ReadAsStringAsync());
        }

        Assert.Equal(1, site.Requests);
    }

    [Fact, Gate]
    public async Task A_range_far_into_an_object_is_fetched_by_itself_and_stored()
    {
        _isStuck = true;
        await using var site = await StartAsync(options => options.MaxObjectBytes = 64 * Megabyte);
        await AssertRangeAsync(site, 20 * Megabyte, 100, "actors; fwd=uri-miss");
        Assert.Equal(["", "bytes=20971520-22020095"], _asked);
        await AssertRangeAsync(site, (20 * Megabyte) + 50, 10, "actors; hit; ttl=60");
        Assert.Equal(2, site.Requests);
        await Site.Poll.UntilAsync(() => site.IsIdle); // the fetch of the whole object ends without a client
    }

    [Theory, Gate]
    [InlineData("Accept-Language")]
    [InlineData("Cookie")]
    public async Task A_part_without_a_stated_lifetime_is_fetched_once_while_it_arrives(string header)
    {
        var end = new TaskCompletionSource();
        await using var site = await Site.StartAsync(
            async context =>
            {
                var (response, range) = (context.Response, context.Request.GetTypedHeaders().Range?.Ranges.Single());
                _asked.Enqueue(context.Request.Headers.Range.ToString());
                (response.Headers.ETag, response.ContentLength) = ("\"v1\"", range?.To + 1 - range?.From ?? _object.Length);
                if (range is not null)
                    (response.StatusCode, response.Headers.ContentRange) = (206, $"bytes {range.From}-{range.To}/{_object.Length}");
                await response.Body.WriteAsync(_object.AsMemory((int)(range?.From ?? 0), 100));
                await end.Task.WaitAsync(context.RequestAborted);
            },
            options => options.Behaviors.Add(new HttpCacheBehavior { DefaultTime = TimeSpan.FromHours(1) }));

        await AssertRangeAsync(site, 10 * Megabyte, 100, "actors; fwd=uri-miss");
        await AssertRangeAsync(site, 10 * Megabyte, 50, "actors; fwd=partial");
        var other = await site.GetAsync("/", ("Range", $"bytes={20 * Megabyte}-{(20 * Megabyte) + 99}"), (header, "a=1"));

        Assert.Equal(HttpStatusCode.PartialContent, other.Status);
        Assert.Equal(["", "bytes=10485760-11534335", "bytes=20971520-22020095"], _asked);
        end.SetResult();
    }

    [Fact, Gate]
    public async Task Stored_parts_are_joined()
    {
        await using var site = await StartAsync(options => options.MaxObjectBytes = Megabyte);
        await AssertRangeAsync(site, 5 * Megabyte, 100, "actors; fwd=uri-miss");
        await AssertRangeAsync(site, 6 * Megabyte, 100, "actors; fwd=partial");
        await AssertRangeAsync(site, (5 * Megabyte) + 7, Megabyte, "actors; hit; ttl=60");
        Assert.Equal(3, site.Requests);

        await site.AdvanceAsync(100); // the object must be confirmed, but not its parts
        await AssertRangeAsync(site, (5 * Megabyte) + 7, Megabyte, "actors; hit; ttl=60");
        Assert.Equal(4, site.Requests);
    }

    [Fact, Gate]
    public async Task Parts_of_two_versions_are_never_joined()
    {
        await using var site = await StartAsync(options => options.MaxObjectBytes = Megabyte);
        await AssertRangeAsync(site, 5 * Megabyte, 100, "actors; fwd=uri-miss");
        _version = "v2";
        _object.AsSpan().Reverse();
        using (var response = await GetAsync(site, $"bytes={5 * Megabyte}-{7 * Megabyte}"))
            await Assert.ThrowsAnyAsync<Exception>(() => response.Content.ReadAsByteArrayAsync());
        await AssertRangeAsync(site, 5 * Megabyte, 2 * Megabyte, "actors; fwd=uri-miss");
    }

    [Fact, Gate]
    public async Task A_purge_removes_the_parts_too()
    {
        await using var site = await StartAsync(options => options.MaxObjectBytes = Megabyte);
        await AssertRangeAsync(site, 5 * Megabyte, 100, "actors; fwd=uri-miss");
        Assert.Equal(1, await site.PurgeAsync(site.Client.BaseAddress!.ToString()));
        await AssertRangeAsync(site, 5 * Megabyte, 100, "actors; fwd=uri-miss");
        Assert.Equal(4, site.Requests);
    }

    [Fact, Gate]
    public async Task An_origin_without_ranges_answers_for_itself()
    {
        await using var site = await StartAsync(options => options.MaxObjectBytes = Megabyte, hasRanges: false);
        using var response = await GetAsync(site, $"bytes={5 * Megabyte}-");
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(_object, await response.Content.ReadAsByteArrayAsync());
    }

    [Fact, Gate]
    public async Task A_client_that_falls_behind_gets_the_rest_by_itself()
    {
        var release = new TaskCompletionSource();
        await using var site = await StartAsync(options => options.MaxObjectBytes = Megabyte, release.Task);
        var first = GetAsync(site, null);
        await Site.Poll.UntilAsync(() => site.Requests == 1);
        var second = GetAsync(site, null);
        await Site.Poll.UntilAsync(() => site.Waiting == 2);
        release.SetResult();
        using var slow = await first;
        using var fast = await second;
        Assert.Equal(_object, await fast.Content.ReadAsByteArrayAsync());
        Assert.Equal([""], _asked);
        Assert.Equal(_object, await slow.Content.ReadAsByteArrayAsync());
        Assert.All(_asked.Skip(1), range => Assert.StartsWith("bytes=", range, StringComparison.Ordinal));
        Assert.True(_asked.Count > 1);
    }

    private async Task AssertRangeAsync(Site site, int from, int length, string cacheStatus)
    {
        using var response = await GetAsync(site, $"bytes={from}-{from + length - 1}");
        Assert.Equal(HttpStatusCode.PartialContent, response.StatusCode);
        Assert.Equal(cacheStatus, Site.CacheStatusOf(response));
        Assert.Equal($"bytes {from}-{from + length - 1}/{_object.Length}", response.Content.Headers.ContentRange!.ToString());
        Assert.Equal(_object[from..(from + length)], await response.Content.ReadAsByteArrayAsync());
    }

    private static async Task<HttpResponseMessage> GetAsync(Site site, string? range)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/");
        request.Headers.Range = range is null ? null : RangeHeaderValue.Parse(range);
        return await site.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    private Task<Site> StartAsync(Action<HttpCacheOptions> configure, Task? ready = null, bool hasRanges = true) => Site.StartAsync(
        async context =>
        {
            _asked.Enqueue(context.Request.Headers.Range.ToString());
            await (ready ?? Task.CompletedTask);
            context.Response.Headers.CacheControl = "max-age=60";
            if (_isStuck && context.Request.Headers.Range.Count == 0)
            {
                (context.Response.Headers.ETag, context.Response.ContentLength) = ($"\"{_version}\"", _object.Length);
                await context.Response.Body.WriteAsync(_object.AsMemory(0, Megabyte));
                await Task.Delay(Timeout.Infinite, context.RequestAborted);
            }

            await TypedResults.Bytes(_object, entityTag: new EntityTag($"\"{_version}\""), enableRangeProcessing: hasRanges).ExecuteAsync(context);
        },
        configure);
}
