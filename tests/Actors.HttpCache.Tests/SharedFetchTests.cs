using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

/// <summary>Several clients ask for one object while it arrives from the origin.</summary>
public sealed class SharedFetchTests
{
    [Fact]
    public async Task Fifty_clients_for_one_cold_object_cause_one_request()
    {
        var release = new TaskCompletionSource();
        await using var site = await Site.StartAsync(async context =>
        {
            await release.Task;
            await Site.Text("hello", "max-age=60")(context);
        });
        var clients = Enumerable.Range(0, 50).Select(_ => site.GetAsync("/")).ToArray();
        await Site.Poll.UntilAsync(() => site.Waiting == 50);
        release.SetResult();
        Assert.All(await Task.WhenAll(clients), answer => Assert.Equal("hello", answer.Text));
        Assert.Equal(1, site.Requests);
    }

    [Theory, Gate]
    [InlineData(403, "", "Accept", "Accept", 1)]
    [InlineData(503, "", "Accept", "Accept", 1)]
    [InlineData(400, "", "Accept", "Accept", 5)]
    [InlineData(403, "private", "Accept", "Accept", 5)]
    [InlineData(403, "", "Accept", "Authorization", 5)]
    [InlineData(403, "", "Accept", "Cookie", 5)]
    [InlineData(500, "", "X-Api-Key", "X-Api-Key", 5)]
    public async Task Only_clients_that_could_share_a_200_share_an_error(int status, string control, string first, string later, int asked)
    {
        var release = new TaskCompletionSource();
        await using var site = await Site.StartAsync(
            async context =>
            {
                await release.Task;
                context.Response.StatusCode = status;
                await Site.Text("no", control)(context);
            },
            options => options.Behaviors.Add(new HttpCacheBehavior { DefaultTime = TimeSpan.FromHours(1) }));
        var leader = site.GetAsync("/", (first, "a"));
        await Site.Poll.UntilAsync(() => site.Requests == 1);
        var clients = Enumerable.Range(0, 4).Select(_ => site.GetAsync("/", (later, "b"))).Append(leader).ToArray();
        await Site.Poll.UntilAsync(() => site.Waiting == 5);
        release.SetResult();
        Assert.All(await Task.WhenAll(clients), answer => Assert.Equal((status, "no"), ((int)answer.Status, answer.Text)));
        Assert.Equal(asked, site.Requests);
    }

    [Fact, Gate]
    public async Task A_thousand_clients_get_one_cold_object_as_it_arrives()
    {
        var half = new byte[50_000];
        new Random(1).NextBytes(half);
        var release = new TaskCompletionSource();
        await using var site = await Site.StartAsync(async context =>
        {
            context.Response.Headers.CacheControl = "max-age=60";
            await context.Response.Body.WriteAsync(half);
            await context.Response.Body.FlushAsync();
            await release.Task;
            await context.Response.Body.WriteAsync(half);
        });
        var arrived = 0;
        var clients = Enumerable.Range(0, 1000).Select(async _ =>
        {
            using var response = await site.Client.GetAsync("/", HttpCompletionOption.ResponseHeadersRead);
            await using var body = await response.Content.ReadAsStreamAsync();
            for (var part = 0; part < 2; part++)
            {
                var bytes = new byte[half.Length];
                await body.ReadExactlyAsync(bytes);
                Assert.Equal(half, bytes);
                if (Interlocked.Increment(ref arrived) == 1000)
                    release.SetResult();
            }
        }).ToArray();
        await Task.WhenAll(clients);
        Assert.Equal(1, site.Requests);
    }

    [Fact, Gate]
    public async Task A_client_that_stops_reading_delays_no_other_client()
    {
        const int Size = 32 << 20;
        var release = new TaskCompletionSource();
        await using var site = await Site.StartAsync(
            async context =>
            {
                await release.Task;
                (context.Response.Headers.CacheControl, context.Response.ContentLength) = ("max-age=60", Size);
                await context.Response.Body.WriteAsync(new byte[Size]);
            },
            options => options.MaxObjectBytes = 1 << 20);
        using var stopped = await site.ConnectAsync();
        await stopped.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"GET / HTTP/1.1\r\nHost: {site.Client.BaseAddress!.Authority}\r\n\r\n"));
        await Site.Poll.UntilAsync(() => site.Waiting == 1);
        var other = site.Client.GetByteArrayAsync("/");
        await Site.Poll.UntilAsync(() => site.Waiting == 2);
        release.SetResult();
        Assert.Equal(Size, (await other).Length);
        Assert.Equal(1, site.Requests);

        // The object has no strong validator, so the client cannot get the rest by itself. Its connection ends.
        using var received = new MemoryStream();
        await Assert.ThrowsAsync<IOException>(() => stopped.GetStream().CopyToAsync(received));
        Assert.InRange(received.Length, 1, Size - 1);
    }

    [Fact]
    public async Task Clients_do_not_queue_for_a_response_that_cannot_be_stored()
    {
        const int Clients = 8;
        var first = new TaskCompletionSource();
        var together = new TaskCompletionSource();
        var count = 0;
        await using var site = await Site.StartAsync(async context =>
        {
            // All but the first client must be here at the same time before any of them gets an answer.
            var number = Interlocked.Increment(ref count);
            if (number == Clients)
                together.SetResult();
            await (number == 1 ? first : together).Task;
            await Site.Text("mine", "no-store")(context);
        });
        var clients = Enumerable.Range(0, Clients).Select(_ => site.GetAsync("/")).ToArray();
        await Site.Poll.UntilAsync(() => site.Waiting == Clients);
        first.SetResult();
        Assert.All(await Task.WhenAll(clients), answer => Assert.Equal("mine", answer.Text));
        Assert.Equal(Clients, site.Requests);
    }

    [Fact]
    public async Task A_second_client_gets_the_first_bytes_while_the_object_still_arrives()
    {
        var release = new TaskCompletionSource();
        await using var site = await Site.StartAsync(async context =>
        {
            context.Response.Headers.CacheControl = "max-age=60";
            context.Response.ContentLength = 10;
            await context.Response.WriteAsync("first");
            await context.Response.Body.FlushAsync();
            await release.Task;
            await context.Response.WriteAsync("later");
        });
        for (var client = 0; client < 2; client++)
        {
            using var response = await site.Client.GetAsync("/", HttpCompletionOption.ResponseHeadersRead);
            var bytes = new byte[5];
            await (await response.Content.ReadAsStreamAsync()).ReadExactlyAsync(bytes);
            Assert.Equal("first", Encoding.ASCII.GetString(bytes));
        }

        var range = site.GetAsync("/", ("Range", "bytes=3-6"));
        release.SetResult();
        Assert.Equal((HttpStatusCode.PartialContent, "stla"), ((await range).Status, (await range).Text));
        Assert.Equal(1, site.Requests);
    }

    [Theory]
    [InlineData("max-age=60")]
    [InlineData("no-store")]
    public async Task Clients_get_the_headers_before_the_body_begins(string control)
    {
        var release = new TaskCompletionSource();
        await using var site = await Site.StartAsync(async context =>
        {
            context.Response.Headers.CacheControl = control;
            await context.Response.Body.FlushAsync();
            await release.Task;
            await context.Response.WriteAsync("hello");
        });
        var clients = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => site.Client.GetAsync("/", HttpCompletionOption.ResponseHeadersRead)));
        release.SetResult();
        foreach (var client in clients)
        {
            Assert.Equal("hello", await client.Content.ReadAsStringAsync());
            client.Dispose();
        }
    }

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_that_leaves_ends_the_fetch_only_if_no_other_client_waits(bool isAlone)
    {
        var release = new TaskCompletionSource();
        var isAborted = false;
        await using var site = await Site.StartAsync(async context =>
        {
            context.RequestAborted.Register(() => isAborted = true);
            (context.Response.Headers.CacheControl, context.Response.ContentLength) = ("max-age=60", 8 << 20);
            await context.Response.WriteAsync("first");
            await context.Response.Body.FlushAsync();
            await release.Task;
            await context.Response.Body.WriteAsync(new byte[(8 << 20) - 5]);
        });
        var first = await site.Client.GetAsync("/", HttpCompletionOption.ResponseHeadersRead);
        using var second = isAlone ? null : await site.Client.GetAsync("/", HttpCompletionOption.ResponseHeadersRead);
        first.Dispose();
        if (isAlone)
        {
            await Site.Poll.UntilAsync(() => isAborted);
            return;
        }

        release.SetResult();
        Assert.Equal(8 << 20, (await second!.Content.ReadAsByteArrayAsync()).Length);
        Assert.Equal(1, site.Requests);
    }
}
