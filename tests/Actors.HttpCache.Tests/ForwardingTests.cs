using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

/// <summary>What an origin learns about a client, and which of its answers other clients get.</summary>
public sealed class ForwardingTests
{
    private static readonly OriginNames Names = new(["http://app.internal:7001", "https://bucket.test/folder"], "alias.test");

    [Theory]
    [InlineData("https", "HTTP://App.internal:7001/a%2f/../b?c#d", "https://shop.test/a%2f/../b?c#d")]
    [InlineData("https", "//app.internal:7001?a", "https://shop.test?a")]
    [InlineData("https", "http://shop.test:7001/a", "https://shop.test/a")]
    [InlineData("https", "http://alias.test/a", "https://shop.test/a")]
    [InlineData("http", "https://app.internal:7001/a", "https://shop.test/a")]
    [InlineData("http", "https://bucket.test/folder/a", "http://shop.test/a")]
    [InlineData("http", "https://bucket.test/other/a", null)]
    [InlineData("http", "https://shop.test/folder/a", null)]
    [InlineData("http", "http://app.internal:7002/a", null)]
    [InlineData("http", "http://app.internal:7001@other.test/a", null)]
    [InlineData("http", "/a?next=http://app.internal:7001/", null)]
    public void Only_a_url_of_the_origin_is_replaced(string scheme, string url, string? replaced) =>
        Assert.Equal(replaced ?? url, Names.InUrl(url, new Viewer(scheme, "shop.test", null)));

    [Theory]
    [InlineData("a=1;domain=.App.internal; Secure", "a=1; Domain=www.shop.test; Secure")]
    [InlineData("a=1; Domain=alias.test", "a=1; Domain=www.shop.test")]
    [InlineData("a=1; Domain=shop.test", null)]
    [InlineData("domain=app.internal; Domain=pp.internal", null)]
    public void Only_a_cookie_domain_of_the_origin_is_replaced(string cookie, string? replaced) =>
        Assert.Equal(replaced ?? cookie, Names.InCookie(cookie, new Viewer("http", "www.shop.test:8090", null)));

    [Fact]
    public void A_plain_hit_needs_the_host_and_scheme_of_the_copy()
    {
        var key = VaryKey.Empty.With(new HeaderDictionary { [VaryKey.Site] = "http://a.test" });
        Assert.True(key.MatchesSite("http://", "a.test"u8));
        Assert.False(key.MatchesSite("https://", "a.test"u8));
        Assert.False(key.MatchesSite("http://", "a.test:1"u8));
    }

    [Fact, Gate]
    public async Task The_origin_gets_the_address_and_the_host_as_it_is_in_the_key()
    {
        await using var site = await Site.StartAsync(
            context => context.Response.WriteAsync($"{context.Request.Host} {context.Request.Headers["X-Forwarded-For"]}"),
            options => options.OriginHost = "viewer");
        Assert.Equal("shop.test 127.0.0.1", (await site.GetAsync("/", ("Host", "SHOP.test:80"), ("Connection", "Host"))).Text);
    }

    [Theory, Gate]
    [InlineData(200)]
    [InlineData(304)]
    [InlineData(401)]
    public async Task The_answer_to_a_header_outside_the_key_neither_replaces_nor_removes_a_copy(int status)
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                var asked = context.Request.Headers;
                context.Response.Headers.ETag = "\"a\"";
                context.Response.StatusCode = asked.ContainsKey("X-Api-Key") ? status : asked.IfNoneMatch.Count > 0 ? 304 : 200;
                return Task.CompletedTask;
            },
            options => options.Behaviors.Add(new HttpCacheBehavior { DefaultTime = TimeSpan.FromSeconds(10) }));
        await site.GetAsync("/");
        await site.AdvanceAsync(20);
        await site.GetAsync("/", ("X-Api-Key", "ann"));
        Assert.Equal("actors; fwd=stale; fwd-status=304; stored; ttl=10", (await site.GetAsync("/")).Cache);
    }

    [Fact, Gate]
    public async Task An_origin_that_gets_no_cookies_sets_none()
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                context.Response.Headers.SetCookie = "session=new";
                return Site.Text("image", "max-age=60")(context);
            },
            options => options.Behaviors.Add(new HttpCacheBehavior { ForwardsCookies = false }));
        foreach (var control in "no-store max-age=60 max-age=60".Split(' '))
        {
            using var response = await site.ResponseAsync("/", ("Cookie", "session=ann"), ("Cache-Control", control));
            Assert.False(response.Headers.Contains("Set-Cookie"));
        }

        Assert.Equal(2, site.Requests);
    }

    [Fact]
    public async Task Neither_an_offer_of_h2c_nor_an_age_above_the_longest_time_stops_the_cache()
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                context.Response.Headers.Age = "500";
                return Site.Text("hello", "max-age=900")(context);
            },
            options => options.Behaviors.Add(new HttpCacheBehavior { MaxTime = TimeSpan.FromSeconds(60) }));
        (string, string)[] offer = [("Connection", "Upgrade, HTTP2-Settings"), ("Upgrade", "h2c"), ("HTTP2-Settings", "AAMAAABk")];
        await site.GetAsync("/", offer);
        Assert.Equal("actors; hit; ttl=60", (await site.GetAsync("/", offer)).Cache);
    }
}
