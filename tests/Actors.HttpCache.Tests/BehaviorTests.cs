using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

/// <summary>Settings for some paths only.</summary>
public sealed class BehaviorTests
{
    [Theory, Gate]
    [InlineData("/images/a.png", "max-age=1", "ttl=100")]
    [InlineData("/images/a.png", "max-age=150", "ttl=150")]
    [InlineData("/images/a.png", "max-age=900", "ttl=200")]
    [InlineData("/images/a.png", "", "ttl=120")]
    [InlineData("/images/a.png", "no-store", "fwd-status=200")]
    [InlineData("/images/a.gif", "max-age=1", "ttl=1")]
    [InlineData("/Images/a.png", "max-age=1", "ttl=1")]
    public async Task Times_of_a_path_limit_the_time_that_the_origin_states(string path, string control, string end)
    {
        await using var site = await Site.StartAsync(
            Site.Text("hello", control),
            options => options.Behaviors.Add(new HttpCacheBehavior
            {
                Path = "/images/*.png",
                MinTime = TimeSpan.FromSeconds(100),
                DefaultTime = TimeSpan.FromSeconds(120),
                MaxTime = TimeSpan.FromSeconds(200),
            }));
        Assert.EndsWith(end, (await site.GetAsync(path)).Cache, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_origin_sees_only_the_query_parts_and_cookies_that_belong_to_the_path()
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                context.Response.Headers.CacheControl = "max-age=60";
                return context.Response.WriteAsync(context.Request.QueryString + context.Request.Headers.Cookie.ToString());
            },
            options =>
            {
                options.Behaviors.Add(new HttpCacheBehavior { Path = "/list", QueryParts = ["page", "sort by"], ForwardsCookies = false });
                options.Behaviors.Add(new HttpCacheBehavior { Path = "/l*", QueryParts = [] });
            });
        for (var i = 0; i < 2; i++)
            Assert.Equal("?page=2&sort%20by=name", (await site.GetAsync($"/list?utm={i}&page=2&sort%20by=name", ("Cookie", "a=1"))).Text);
        Assert.Equal("a=1", (await site.GetAsync("/last?page=2", ("Cookie", "a=1"))).Text);
        Assert.Equal("?page=2", (await site.GetAsync("/other?page=2")).Text);
        Assert.Equal(3, site.Requests);
    }

    [Fact]
    public async Task A_path_may_have_no_cache()
    {
        await using var site = await Site.StartAsync(
            Site.Text("hello", "max-age=60"),
            options => options.Behaviors.Add(new HttpCacheBehavior { Path = "/api/*", IsCached = false }));
        for (var i = 1; i <= 2; i++)
        {
            await site.GetAsync("/api/a");
            await site.GetAsync("/other");
            Assert.Equal(i + 1, site.Requests);
        }
    }

    [Fact]
    public async Task A_wrong_behavior_is_refused()
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() =>
            Site.StartAsync(_ => Task.CompletedTask, options => options.Behaviors.Add(new HttpCacheBehavior { Path = "images" })));
        Assert.Equal("Path is 'images'; it must begin with / or *.", refusal.Message);
    }
}
