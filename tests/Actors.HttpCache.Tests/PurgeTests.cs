using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Actors.HttpCache.Tests;

/// <summary>Purges by URL and by tag, and soft purges. <see cref="DiskTests"/> has purges of URLs on the disk.</summary>
public sealed class PurgeTests : IDisposable
{
    /// <summary>The edge has another port after a restart.</summary>
    private static readonly (string, string) Host = ("Host", "shop.test");

    private readonly string _folder = Directory.CreateTempSubdirectory("http-cache-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Gate]
    public async Task A_purge_removes_stored_responses_and_those_that_still_arrive()
    {
        var release = new TaskCompletionSource();
        await using var site = await Site.StartAsync(async context =>
        {
            if (context.Request.Path == "/images/slow")
                await release.Task;
            await Site.Text("hello", "max-age=60")(context);
        });
        var root = site.Client.BaseAddress!.ToString();
        foreach (var path in new[] { "/images/a", "/images/b", "/c" })
            await site.GetAsync(path);
        var slow = site.GetAsync("/images/slow");
        await Site.Poll.UntilAsync(() => site.Requests == 4);

        Assert.Equal(2, await site.PurgeAsync(root + "images/*"));
        Assert.Equal(1, await site.PurgeAsync(root + "c"));
        Assert.Equal(0, await site.PurgeAsync(root + "c"));
        await Assert.ThrowsAsync<ArgumentException>(() => site.PurgeAsync("/c"));
        release.SetResult();
        Assert.Equal("hello", (await slow).Text);
        foreach (var path in new[] { "/images/a", "/images/slow", "/c" })
            Assert.Contains("uri-miss", (await site.GetAsync(path)).Cache, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_tag_removes_the_responses_that_name_it_also_after_a_restart()
    {
        void OnDisk(HttpCacheOptions options) => options.DiskPath = _folder;
        await using var site = await Site.StartAsync(Tagged, OnDisk);
        string[] paths = ["/Cache-Tag/shop,news", "/Cache-Tag/workshop", "/Surrogate-Key/news shop", "/Surrogate-Key/news"];
        foreach (var path in paths)
            await site.GetAsync(path, Host);
        await Site.Poll.UntilAsync(() => site.IsIdle);
        await site.RestartEdgeAsync(OnDisk);
        await site.GetAsync(paths[0], Host);
        Assert.Equal(4, site.Requests);

        Assert.Equal(1, await site.PurgeAsync("tag:shop"));
        await site.RestartEdgeAsync(OnDisk);
        foreach (var path in paths)
            await site.GetAsync(path, Host);
        Assert.Equal(6, site.Requests);
    }

    [Theory, Gate]
    [InlineData("/a@b,c", false)]
    [InlineData("/a@b,c", true)]
    [InlineData("/a%40b%2cc", true)]
    [InlineData("/a@b%2C*", false)]
    [InlineData("/a@b%2C*", true)]
    public async Task A_purge_removes_all_spellings_of_its_path(string target, bool restarts)
    {
        void OnDisk(HttpCacheOptions options) => options.DiskPath = _folder;
        await using var site = await Site.StartAsync(Site.Text("hello", "max-age=60"), OnDisk);
        string[] paths = ["/a@b,c", "/a%40b,c", "/a@b%2Cc", "/a%2540b,c", "/a@b"];
        foreach (var path in paths)
            await site.GetAsync(path, Host);
        await Site.Poll.UntilAsync(() => site.IsIdle);
        Assert.Equal(5, site.Requests);

        await site.PurgeAsync("http://shop.test" + target);
        if (restarts)
            await site.RestartEdgeAsync(OnDisk);

        foreach (var path in paths)
        {
            var answer = await site.GetAsync(path, Host);
            Assert.Contains(paths.Take(3).Contains(path) ? "miss" : "; hit", answer.Cache, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_miss_is_answered_while_a_purge_searches_the_store()
    {
        await using var site = await Site.StartAsync(Tagged);
        await site.GetAsync("/Cache-Tag/shop", Host);
        await Site.Poll.UntilAsync(() => site.IsIdle);
        var key = new CacheKey("http://shop.test/Cache-Tag/shop");
        var stored = site.Store.Variants(key).Single();
        Action? onRead = null;
        var names = EqualityComparer<string>.Create(string.Equals, _ =>
        {
            Interlocked.Exchange(ref onRead, null)?.Invoke();
            return 0;
        });
        var unpackable = new Dictionary<string, StringValues>(stored.Headers, names) { ["X-Unusual"] = "\t" };
        site.Store.Put(key, stored with { Headers = new HeaderDictionary(unpackable) });
        onRead = () => Task.Run(() => site.GetAsync("/Cache-Tag/news")).Wait();     // when the search reads the tags

        Assert.Equal(1, await site.PurgeAsync("tag:shop"));
        Assert.Equal(2, site.Requests);
    }

    [Fact]
    public async Task A_tag_keeps_a_response_from_being_stored_that_has_not_begun()
    {
        var release = new TaskCompletionSource();
        await using var site = await Site.StartAsync(async context =>
        {
            await release.Task;
            await Tagged(context);
        });
        var slow = site.GetAsync("/Cache-Tag/shop");
        await Site.Poll.UntilAsync(() => site.Requests == 1);
        await site.PurgeAsync("tag:shop");
        release.SetResult();
        await slow;
        Assert.Contains("uri-miss", (await site.GetAsync("/Cache-Tag/shop")).Cache, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_soft_purge_leaves_a_stale_response_that_stands_in_for_a_dead_origin()
    {
        var isDead = false;
        await using var site = await Site.StartAsync(context =>
        {
            if (!isDead)
                return Tagged(context);
            context.Abort();
            return Task.CompletedTask;
        });
        var url = site.Client.BaseAddress + "Cache-Tag/a";
        foreach (var target in new[] { url, url[..^1] + "*", "tag:a" })
        {
            isDead = false;
            await site.GetAsync("/Cache-Tag/a");
            Assert.Contains("; hit", (await site.GetAsync("/Cache-Tag/a")).Cache, StringComparison.Ordinal);
            Assert.Equal(1, await site.PurgeAsync(target, soft: true));
            isDead = true;
            var answer = await site.GetAsync("/Cache-Tag/a");
            Assert.Equal("hello", answer.Text);
            Assert.Contains("fwd=stale", answer.Cache, StringComparison.Ordinal);
            Assert.Equal(1, await site.PurgeAsync(target));
        }
    }

    [Theory]
    [InlineData("/a")]
    [InlineData("tag:")]
    [InlineData("ftp://a.test/")]
    public async Task A_target_that_cannot_be_purged_is_refused(string target)
    {
        await using var site = await Site.StartAsync(Tagged);
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => site.PurgeAsync(target));
        Assert.StartsWith($"'{target}' is nothing to purge; http://shop.test/a, http://shop.test/images/* or tag:NAME would be.", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary><c>/HEADER/TAGS</c>.</summary>
    private static Task Tagged(HttpContext context)
    {
        var path = context.Request.Path.Value!.Split('/');
        context.Response.Headers[path[1]] = path[2];
        context.Response.Headers.CacheControl = "max-age=60";
        return context.Response.WriteAsync("hello");
    }
}
