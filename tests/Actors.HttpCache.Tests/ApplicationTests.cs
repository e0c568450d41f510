using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Actors.HttpCache.Tests;

/// <summary>The cache in front of an application's own endpoints.</summary>
public sealed class ApplicationTests
{
    [Fact]
    public async Task An_application_caches_its_own_endpoints()
    {
        var calls = 0;
        await using var site = await Site.StartCachedApplicationAsync(app => app.MapGet("/items/{id}", (int id, HttpContext context) =>
        {
            context.Response.Headers.CacheControl = "max-age=60";
            return $"item {id}, call {++calls}";
        }));
        Assert.Equal("item 7, call 1", (await site.GetAsync("/items/7")).Text);
        Assert.Equal("item 7, call 1", (await site.GetAsync("/items/7")).Text);
        Assert.Equal("item 8, call 2", (await site.GetAsync("/items/8")).Text);
        Assert.Equal(HttpStatusCode.NotFound, (await site.GetAsync("/else")).Status);
    }

    [Fact]
    public async Task An_endpoint_that_confirms_its_response_makes_it_fresh_again()
    {
        await using var site = await Site.StartCachedApplicationAsync(app => app.MapGet("/", (HttpContext context) =>
        {
            context.Response.Headers.CacheControl = "max-age=10";
            return TypedResults.Bytes("hello"u8.ToArray(), "text/plain", entityTag: new EntityTagHeaderValue("\"v1\""));
        }));
        await site.GetAsync("/");
        await site.AdvanceAsync(20);
        Assert.Equal((HttpStatusCode.OK, "hello", "actors; fwd=stale; fwd-status=304; stored; ttl=10"), await site.GetAsync("/"));
        Assert.Equal((HttpStatusCode.OK, "hello", "actors; hit; ttl=10"), await site.GetAsync("/"));
    }
}
