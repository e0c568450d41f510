using System.Net;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

/// <summary>Hits, stale responses and variants, through a real edge in front of a real origin.</summary>
public sealed class EdgeTests
{
    [Fact]
    public async Task The_second_request_is_answered_from_memory_with_its_age()
    {
        await using var site = await Site.StartAsync(Site.Text("hello", "max-age=60"));
        Assert.Equal((HttpStatusCode.OK, "hello", "actors; fwd=uri-miss; fwd-status=200; stored; ttl=60"), await site.GetAsync("/a?b=1"));
        await site.AdvanceAsync(10);
        using var response = await site.Client.GetAsync("/a?b=1");
        Assert.Equal("hello", await response.Content.ReadAsStringAsync());
        Assert.Equal(10, response.Headers.Age!.Value.TotalSeconds);
        Assert.Equal("actors; hit; ttl=50", response.Headers.GetValues("Cache-Status").Single());
        Assert.Equal(1, site.Requests);
        await site.GetAsync("/a?b=2");
        Assert.Equal(2, site.Requests);
    }

    [Fact]
    public async Task A_response_says_why_the_origin_was_asked_and_with_which_key()
    {
        await using var site = await Site.StartAsync(context =>
        {
            context.Response.Headers.Vary = "Accept";
            return Site.Text("hello", "max-age=60")(context);
        });
        using var response = await site.Client.GetAsync("/%7Ea?b=\"c");
        Assert.Equal(
            $"actors; fwd=uri-miss; fwd-status=200; stored; ttl=60; key=\"{site.Client.BaseAddress}~a?b=%22c\"",
            response.Headers.GetValues("Cache-Status").Single());
        await site.GetAsync("/");
        Assert.StartsWith("actors; fwd=vary-miss", (await site.GetAsync("/", ("Accept", "text/plain"))).Cache, StringComparison.Ordinal);
        Assert.StartsWith("actors; fwd=request", (await site.GetAsync("/", ("Cache-Control", "no-cache"))).Cache, StringComparison.Ordinal);
        Assert.Equal("actors; fwd=bypass", (await site.GetAsync("/", ("If-Match", "\"a\""))).Cache);
    }

    [Fact]
    public async Task Ranges_conditions_and_head_are_answered_from_one_stored_object()
    {
        await using var site = await Site.StartAsync(context =>
        {
            context.Response.Headers.ETag = "\"v1\"";
            return Site.Text("0123456789", "max-age=60")(context);
        });
        Assert.Equal("234", (await site.GetAsync("/", ("Range", "bytes=2-4"))).Text);
        Assert.Equal("89", (await site.GetAsync("/", ("Range", "bytes=-2"))).Text);
        Assert.Equal(HttpStatusCode.RequestedRangeNotSatisfiable, (await site.GetAsync("/", ("Range", "bytes=10-"))).Status);
        Assert.Equal("0123456789", (await site.GetAsync("/", ("Range", "bytes=2-4"), ("If-Range", "\"v0\""))).Text);
        Assert.Equal(HttpStatusCode.NotModified, (await site.GetAsync("/", ("If-None-Match", "\"v1\""))).Status);
        using var head = await site.Client.SendAsync(new HttpRequestMessage(HttpMethod.Head, "/"));
        Assert.Equal(10, head.Content.Headers.ContentLength);
        Assert.Equal(1, site.Requests);
    }

    [Fact]
    public async Task A_stale_object_is_confirmed_by_the_origin_without_its_body()
    {
        await using var site = await Site.StartAsync(context =>
        {
            context.Response.Headers.ETag = "\"v1\"";
            if (context.Request.Headers.IfNoneMatch != "\"v1\"")
                return Site.Text("hello", "max-age=60")(context);
            context.Response.StatusCode = 304;
            context.Response.Headers.CacheControl = "max-age=60";
            context.Response.Headers["X-New"] = "yes";
            return Task.CompletedTask;
        });
        await site.GetAsync("/");
        await site.AdvanceAsync(100);
        Assert.Equal((HttpStatusCode.OK, "hello", "actors; fwd=stale; fwd-status=304; stored; ttl=60"), await site.GetAsync("/"));
        Assert.Equal((HttpStatusCode.OK, "hello", "actors; hit; ttl=60"), await site.GetAsync("/"));
        Assert.Equal(2, site.Requests);
    }

    [Fact]
    public async Task A_stale_object_is_served_at_once_while_one_refresh_runs()
    {
        var version = 0;
        var release = new TaskCompletionSource();
        await using var site = await Site.StartAsync(async context =>
        {
            var mine = Interlocked.Increment(ref version);
            if (mine == 2)
                await release.Task;
            await Site.Text("v" + mine, "max-age=10, stale-while-revalidate=60")(context);
        });
        await site.GetAsync("/");
        await site.AdvanceAsync(20);
        for (var i = 0; i < 5; i++)
            Assert.Equal("v1", (await site.GetAsync("/")).Text);
        release.SetResult();
        await Site.Poll.UntilAsync(() => site.GetAsync("/").Result.Text == "v2");
        Assert.Equal(2, site.Requests);
    }

    [Fact]
    public async Task A_stale_object_stands_in_for_an_error_and_the_origin_gets_a_pause()
    {
        var fails = false;
        await using var site = await Site.StartAsync(context =>
        {
            if (!fails)
                return Site.Text("hello", "max-age=10, stale-if-error=600")(context);
            context.Response.StatusCode = 503;
            return Task.CompletedTask;
        });
        await site.GetAsync("/");
        await site.AdvanceAsync(20);
        fails = true;
        for (var i = 0; i < 3; i++)
            Assert.Equal((HttpStatusCode.OK, "hello"), ((await site.GetAsync("/")).Status, (await site.GetAsync("/")).Text));
        Assert.Equal(2, site.Requests);
        await site.AdvanceAsync(1000);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await site.GetAsync("/")).Status);
    }

    [Fact]
    public async Task A_successful_change_removes_the_stored_object()
    {
        await using var site = await Site.StartAsync(Site.Text("hello", "max-age=60"));
        await site.GetAsync("/a");
        using var post = await site.Client.PostAsync("/a", new StringContent("new"));
        Assert.Equal("actors; fwd=method", Site.CacheStatusOf(post));
        Assert.Contains("uri-miss", (await site.GetAsync("/a")).Cache, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_language_has_its_own_variant()
    {
        await using var site = await Site.StartAsync(context =>
        {
            context.Response.Headers.Vary = "Accept-Language";
            return Site.Text(context.Request.Headers.AcceptLanguage.ToString(), "max-age=60")(context);
        });
        for (var round = 0; round < 2; round++)
        {
            var answers = await Task.WhenAll(new[] { "de", "en", "fr" }.Select(language => site.GetAsync("/", ("Accept-Language", language))));
            Assert.Equal(["de", "en", "fr"], answers.Select(answer => answer.Text));
        }

        Assert.Equal(3, site.Requests);
    }

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 4)] // the origin does not say which response it means, so it is asked again
    public async Task A_variant_that_the_origin_confirms_for_another_request_is_not_sent_again(bool isNamed, int requests)
    {
        await using var site = await Site.StartAsync(context =>
        {
            var language = context.Request.Headers.AcceptLanguage.ToString()[..2];
            (context.Response.Headers.Vary, context.Response.Headers.CacheControl) = ("Accept-Language", "max-age=60");
            if (!context.Request.Headers.IfNoneMatch.ToString().Contains(language, StringComparison.Ordinal))
            {
                context.Response.Headers.ETag = $"\"{language}\"";
                return context.Response.WriteAsync(language);
            }

            context.Response.StatusCode = 304;
            if (isNamed)
                context.Response.Headers.ETag = $"\"{language}\"";
            return Task.CompletedTask;
        });
        Assert.Equal("de", (await site.GetAsync("/", ("Accept-Language", "de"))).Text);
        Assert.Equal("en", (await site.GetAsync("/", ("Accept-Language", "en"))).Text);
        for (var i = 0; i < 2; i++)
            Assert.Equal("de", (await site.GetAsync("/", ("Accept-Language", "de-AT"))).Text);
        Assert.Equal(requests, site.Requests);
    }

    [Fact]
    public async Task A_cookie_that_comes_with_a_confirmation_is_for_one_client_and_the_copy_stays()
    {
        await using var site = await Site.StartAsync(context =>
        {
            context.Response.Headers.ETag = "\"v1\"";
            if (context.Request.Headers.IfNoneMatch.Count == 0)
                return Site.Text("hello", "max-age=10")(context);
            (context.Response.StatusCode, context.Response.Headers.SetCookie) = (304, "id=" + context.Request.Headers.UserAgent);
            return Task.CompletedTask;
        });
        await site.GetAsync("/");
        await site.AdvanceAsync(20);
        for (var i = 0; i < 2; i++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/") { Headers = { { "User-Agent", "client" + i } } };
            using var response = await site.Client.SendAsync(request);
            Assert.Equal("hello", await response.Content.ReadAsStringAsync());
            Assert.Equal([$"id=client{i}"], response.Headers.GetValues("Set-Cookie"));
        }
    }

    [Fact, Gate]
    public async Task An_object_beyond_the_limit_passes_through_whole()
    {
        var part = new byte[1 << 16];
        await using var site = await Site.StartAsync(
            async context =>
            {
                context.Response.Headers.CacheControl = "max-age=60";
                for (var i = 0; i < 200; i++)
                    await context.Response.Body.WriteAsync(part);
            },
            options => options.MaxObjectBytes = 1 << 20);
        for (var i = 1; i <= 2; i++)
        {
            Assert.Equal(200 * part.Length, (await site.Client.GetByteArrayAsync("/")).Length);
            Assert.Equal(i, site.Requests);
        }
    }
}
