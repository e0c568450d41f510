using System.Net;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

/// <summary>Responses from the disk after a restart, a purge, or damage.</summary>
public sealed class DiskTests : IDisposable
{
    private const string Host = "shop.test";

    private readonly string _folder = Directory.CreateTempSubdirectory("http-cache-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory, Gate]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(65_536)]
    [InlineData(300_001)]
    [InlineData(3_000_000)]
    public async Task After_a_restart_the_disk_answers_with_the_same_bytes_headers_and_age(int size)
    {
        await using var site = await Site.StartAsync(Bytes(size), OnDisk);
        await GetAsync(site, "/a");
        await UntilSavedAsync(site);
        await site.RestartEdgeAsync(OnDisk);
        await site.AdvanceAsync(10);
        for (var i = 0; i < 2; i++)
        {
            using var response = await GetAsync(site, "/a");
            Assert.Equal("actors; hit; ttl=50", response.Headers.GetValues("Cache-Status").Single());
            Assert.Equal(10, response.Headers.Age!.Value.TotalSeconds);
            Assert.Equal(["one", "two"], response.Headers.GetValues("X-Lines"));
            await AssertContentAsync(size, response);
        }

        Assert.Equal(1, site.Requests);
    }

    [Theory]
    [InlineData(1_000, 2)]
    [InlineData(1_001, 1)]
    public async Task An_object_that_another_edge_keeps_is_stored_only_if_it_is_too_large_for_the_memory(int bytes, int expected)
    {
        var requests = 0;
        await using var site = await Site.StartCachedApplicationAsync(
            app => app.Run(context =>
            {
                requests++;
                context.Features.Get<FetchResponse>()!.IsKeptElsewhere = true;
                (context.Response.Headers.CacheControl, context.Response.ContentLength) = ("max-age=60", bytes);
                return context.Response.WriteAsync(new string('x', bytes));
            }),
            options => (options.DiskPath, options.MaxObjectBytes) = (_folder, 1_000));

        await site.GetAsync("/a");
        await Site.Poll.UntilAsync(() => site.IsIdle);

        Assert.Equal(bytes, (await site.GetAsync("/a")).Text.Length);
        Assert.Equal(expected, requests);
    }

    [Theory]
    [InlineData("public, max-age=60", false)]
    [InlineData("max-age=60", true)]
    [InlineData("s-maxage=60", true)]
    [InlineData("public, max-age=0", true)]
    [InlineData("public, no-cache, max-age=60", true)]
    public void An_edge_keeps_a_copy_from_laxer_rules_only_if_it_is_for_anybody(string control, bool isDropped)
    {
        var now = DateTimeOffset.UnixEpoch;
        var freshness = Freshness.Of(200, new HeaderDictionary { ["Cache-Control"] = control }, now, now);

        Assert.Equal(isDropped, Storability.MayBePersonalIfLegacy(200, freshness));
    }

    [Theory, Gate]
    [InlineData(true, "public, max-age=0", null, false)]
    [InlineData(true, "no-cache, max-age=60", null, false)]
    [InlineData(true, "no-cache", 60, false)]
    [InlineData(true, null, null, false)]
    [InlineData(true, null, 0, false)]
    [InlineData(true, null, 60, false)]
    [InlineData(true, "max-age=60", null, false)]
    [InlineData(true, "public, max-age=60", null, false)]
    [InlineData(false, "max-age=60", null, true)]
    [InlineData(false, "no-cache", null, true)]
    [InlineData(false, null, null, true)]
    public async Task An_application_drops_each_copy_from_laxer_rules(bool isLegacy, string? control, int? defaultTime, bool isKept)
    {
        byte[] content = [(byte)'a'];
        var behavior = new HttpCacheBehavior { DefaultTime = defaultTime * TimeSpan.FromSeconds(1) };
        await using var site = await Site.StartAsync(
            context =>
            {
                context.Response.Headers.CacheControl = control;
                return Results.Bytes(content, lastModified: DateTimeOffset.UnixEpoch).ExecuteAsync(context);
            },
            Configure);
        await GetAsync(site, "/a");
        await UntilSavedAsync(site);
        var key = new CacheKey($"http://{Host}/a");
        if (isLegacy)
            await site.Store.SaveAsync(key, site.Store.Variants(key).Single() with { IsLegacy = true }, () => true);

        await site.RestartEdgeAsync(Configure);
        content[0] = (byte)'b';

        Assert.Equal(isKept ? "a" : "b", (await site.GetAsync("/a", ("Host", Host))).Text);

        void Configure(HttpCacheOptions options)
        {
            OnDisk(options);
            options.Behaviors.Add(behavior);
        }
    }

    [Fact, Gate]
    public async Task A_range_of_a_large_object_comes_from_the_disk()
    {
        await using var site = await Site.StartAsync(Bytes(3_000_000), OnDisk);
        await GetAsync(site, "/a");
        await UntilSavedAsync(site);
        await site.RestartEdgeAsync(OnDisk);
        using var response = await GetAsync(site, "/a", ("Range", "bytes=1999999-2500000"));
        Assert.Equal(HttpStatusCode.PartialContent, response.StatusCode);
        Assert.Equal(Content(3_000_000)[1_999_999..2_500_001], await response.Content.ReadAsByteArrayAsync());
    }

    [Fact]
    public async Task Each_variant_is_on_the_disk()
    {
        await using var site = await Site.StartAsync(
            context =>
            {
                context.Response.Headers.CacheControl = "max-age=60";
                context.Response.Headers.Vary = "Accept-Language";
                return context.Response.WriteAsync(context.Request.Headers.AcceptLanguage.ToString());
            },
            OnDisk);
        foreach (var language in new[] { "de", "en" })
            await GetAsync(site, "/a", ("Accept-Language", language));
        await UntilSavedAsync(site);
        await site.RestartEdgeAsync(OnDisk);
        foreach (var language in new[] { "en", "de", "fr" })
            Assert.Equal(language, await (await GetAsync(site, "/a", ("Accept-Language", language))).Content.ReadAsStringAsync());
        Assert.Equal(3, site.Requests);
    }

    [Fact]
    public async Task Of_several_responses_on_the_disk_that_fit_the_one_with_the_newest_date_answers()
    {
        // The second response passed another cache, which had kept it for a while. It does not vary, so it fits the first request too.
        await using var site = await Site.StartAsync(
            context =>
            {
                var isFirst = context.Request.Headers.AcceptLanguage == "de";
                context.Response.Headers.CacheControl = "max-age=60";
                if (isFirst)
                    context.Response.Headers.Vary = "Accept-Language";
                else
                    context.Response.Headers.Date = "Fri, 02 Jan 2026 03:04:00 GMT";
                return context.Response.WriteAsync(isFirst ? "newer" : "older");
            },
            OnDisk);
        foreach (var language in new[] { "de", "en" })
            await GetAsync(site, "/a", ("Accept-Language", language));
        await UntilSavedAsync(site);
        await site.RestartEdgeAsync(OnDisk);
        Assert.Equal("newer", await (await GetAsync(site, "/a", ("Accept-Language", "de"))).Content.ReadAsStringAsync());
        Assert.Equal("older", await (await GetAsync(site, "/a", ("Accept-Language", "en"))).Content.ReadAsStringAsync());
        Assert.Equal(2, site.Requests);
    }

    [Fact]
    public async Task A_purged_or_changed_response_does_not_come_back_after_a_restart()
    {
        await using var site = await Site.StartAsync(Bytes(5), OnDisk);
        string[] paths = ["/a", "/b", "/images/a", "/images/b", "/kept"];
        foreach (var path in paths)
            await GetAsync(site, path);
        await UntilSavedAsync(site);
        await site.PurgeAsync($"http://{Host}/a");
        await site.PurgeAsync($"http://{Host}/images/*");
        using var change = new HttpRequestMessage(HttpMethod.Delete, "/b") { Headers = { Host = Host } };
        await site.Client.SendAsync(change);
        await GetAsync(site, "/images/a");
        await UntilSavedAsync(site);
        var before = site.Requests;

        await site.RestartEdgeAsync(OnDisk);
        foreach (var path in paths)
            await GetAsync(site, path);
        Assert.Equal(before + 3, site.Requests);
    }

    [Theory, Gate]
    [InlineData("data", 1)]
    [InlineData("index", 1)]
    [InlineData("purges", 2)]
    public async Task A_damaged_file_costs_only_its_responses(string file, int lost)
    {
        await using var site = await Site.StartAsync(Bytes(1000), OnDisk);
        await GetAsync(site, "/first");
        await UntilSavedAsync(site);
        await GetAsync(site, "/second");
        await UntilSavedAsync(site);
        await site.PurgeAsync($"http://{Host}/third*");
        var path = Directory.GetFiles(_folder, "*." + file).Single();
        await site.RestartEdgeAsync();
        var bytes = await File.ReadAllBytesAsync(path);
        bytes[20] ^= 1;
        await File.WriteAllBytesAsync(path, bytes);

        await site.RestartEdgeAsync(OnDisk);
        foreach (var name in new[] { "/first", "/second" })
            await AssertContentAsync(1000, await GetAsync(site, name));
        Assert.Equal(2 + lost, site.Requests);
    }

    [Fact, Gate]
    public async Task A_large_object_with_a_damaged_chunk_never_looks_complete_and_is_fetched_again()
    {
        await using var site = await Site.StartAsync(Bytes(3_000_000), OnDisk);
        await GetAsync(site, "/a");
        await UntilSavedAsync(site);
        await site.RestartEdgeAsync();
        using (var data = File.OpenWrite(Directory.GetFiles(_folder, "*.data").Single()))
        {
            data.Position = 1_000_000;
            data.WriteByte(0);
            data.WriteByte(0);
        }

        await site.RestartEdgeAsync(OnDisk);
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync(site, "/a"));
        await AssertContentAsync(3_000_000, await GetAsync(site, "/a"));
        Assert.Equal(2, site.Requests);
    }

    [Fact, Gate]
    public async Task An_object_larger_than_the_memory_is_kept_on_the_disk_for_fast_and_slow_clients()
    {
        const int Size = 12_000_000;
        void Small(HttpCacheOptions options)
        {
            OnDisk(options);
            options.MemoryBytes = options.MaxObjectBytes = 4 << 20;
        }

        await using var site = await Site.StartAsync(Bytes(Size), Small);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/a") { Headers = { Host = Host } };
        using var slow = await site.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        for (var i = 0; i < 2; i++)
            await AssertContentAsync(Size, await GetAsync(site, "/a"));
        await AssertContentAsync(Size, slow);
        Assert.Equal(1, site.Requests);
    }

    [Fact, Gate]
    public async Task The_oldest_responses_make_room_on_the_disk()
    {
        void Small(HttpCacheOptions options)
        {
            OnDisk(options);
            options.DiskBytes = 16 << 20;
        }

        await using var site = await Site.StartAsync(Bytes(100_000), Small);
        for (var i = 0; i < 300; i++)
            await GetAsync(site, "/" + i);
        await UntilSavedAsync(site);
        Assert.InRange(Directory.GetFiles(_folder).Sum(file => new FileInfo(file).Length), 14 << 20, 16 << 20);
        await site.RestartEdgeAsync(Small);
        var before = site.Requests;
        for (var i = 299; i > 170; i--)
            await GetAsync(site, "/" + i);
        Assert.Equal(before, site.Requests);
        await GetAsync(site, "/0");
        Assert.Equal(before + 1, site.Requests);
    }

    [Theory, Gate]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_folder_that_is_deleted_or_emptied_under_the_cache_is_used_again(bool isDeleted, bool isPurged)
    {
        await using var site = await Site.StartAsync(Bytes(100_000), Small);
        await GetAsync(site, "/old");
        await UntilSavedAsync(site);
        Directory.Delete(_folder, recursive: true);
        if (!isDeleted)
            Directory.CreateDirectory(_folder);

        if (isPurged)
            await site.PurgeAsync($"http://{Host}/old");
        for (var i = 0; i < 5; i++)
        {
            await GetAsync(site, $"/{i}");
            await UntilSavedAsync(site);
        }

        await site.RestartEdgeAsync(Small);
        await AssertContentAsync(100_000, await GetAsync(site, "/4"));
        Assert.Equal(6, site.Requests);

        void Small(HttpCacheOptions options) => (options.DiskPath, options.DiskBytes) = (_folder, HttpCacheOptions.MinDiskBytes);
    }

    [Fact]
    public async Task A_response_that_was_stored_while_the_clock_was_ahead_is_fetched_again_after_a_restart()
    {
        await using var site = await Site.StartAsync(Bytes(5), OnDisk);
        site.Clock.Error = TimeSpan.FromDays(1);
        await GetAsync(site, "/ahead");
        await UntilSavedAsync(site);
        site.Clock.Error = TimeSpan.Zero;
        await GetAsync(site, "/right");
        await site.AdvanceAsync(10);

        await site.RestartEdgeAsync(OnDisk);

        Assert.Equal("actors; hit; ttl=50", Site.CacheStatusOf(await GetAsync(site, "/right")));
        Assert.StartsWith("actors; fwd=uri-miss", Site.CacheStatusOf(await GetAsync(site, "/ahead")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_folder_that_is_not_for_this_cache_is_refused_in_one_line()
    {
        await using (await Site.StartAsync(Bytes(1), OnDisk))
            Assert.Equal($"The disk folder {_folder} is in use by another cache. Give each a folder of its own.", await RefusalAsync(OnDisk));
        Assert.Equal(
            $"The disk folder {_folder} belongs to the cache of '', not of 'http://b.test'. Name another folder, or delete this one.",
            await RefusalAsync(options => (options.DiskPath, options.DiskOwner) = (_folder, "http://b.test")));
        await File.WriteAllTextAsync(Path.Combine(_folder, "cache"), "Actors HTTP cache, format 9\n");
        Assert.Equal(
            $"The disk folder {_folder} belongs to another version ('Actors HTTP cache, format 9', not 'Actors HTTP cache, format 1'). Name another folder, or delete this one.",
            await RefusalAsync(OnDisk));
        File.Move(Path.Combine(_folder, "cache"), Path.Combine(_folder, "letter.txt"));
        Assert.StartsWith($"The disk folder {_folder} is not empty and has no cache in it, but '", await RefusalAsync(OnDisk), StringComparison.Ordinal);

        static async Task<string> RefusalAsync(Action<HttpCacheOptions> configure) =>
            (await Assert.ThrowsAsync<IOException>(() => Site.StartAsync(Bytes(1), configure))).Message;
    }

    private void OnDisk(HttpCacheOptions options) => options.DiskPath = _folder;

    private static byte[] Content(int size)
    {
        var bytes = new byte[size];
        new Random(size).NextBytes(bytes);
        return bytes;
    }

    private static async Task AssertContentAsync(int size, HttpResponseMessage response)
    {
        var bytes = await response.Content.ReadAsByteArrayAsync();
        Assert.True(Content(size).AsSpan().SequenceEqual(bytes), $"{bytes.Length} other bytes, not the {size} of the origin");
    }

    private static RequestDelegate Bytes(int size)
    {
        var content = Content(size);
        return async context =>
        {
            context.Response.Headers.CacheControl = "max-age=60";
            context.Response.Headers["X-Lines"] = new(["one", "two"]);
            await context.Response.Body.WriteAsync(content);
        };
    }

    /// <summary>The disk is written after the client has its answer.</summary>
    private static Task UntilSavedAsync(Site site) => Site.Poll.UntilAsync(() => site.IsIdle);

    private static Task<HttpResponseMessage> GetAsync(Site site, string path, params (string Name, string Value)[] headers) =>
        site.ResponseAsync(path, [("Host", Host), .. headers]);
}
