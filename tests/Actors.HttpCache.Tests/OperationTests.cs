using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

/// <summary>Mishaps that a cache meets when it runs for months: origins move or fail, clients vanish, and clocks are set.</summary>
public sealed class OperationTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task A_busy_cache_follows_its_origin_to_a_new_address_although_the_old_one_still_answers()
    {
        using var moved = new RawOrigin(async (_, stream) => await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nnew"u8.ToArray()));
        IPEndPoint? resolved = null;
        await using var site = await Site.StartAsync(context => context.Response.WriteAsync("old"), options => options.ConfigureOrigin = handler =>
        {
            if (handler.PooledConnectionLifetime != Timeout.InfiniteTimeSpan)
                handler.PooledConnectionLifetime /= 600;        // the handler knows only real time
            handler.ConnectCallback = async (to, cancellation) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(resolved ?? (EndPoint)to.DnsEndPoint, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            };
        });
        Assert.Equal("old", (await site.GetAsync("/")).Text);

        resolved = IPEndPoint.Parse(moved.Address);

        await new Poller(Limit, intervalMs: 10).UntilAsync(async () => (await site.GetAsync("/")).Text == "new");
    }

    [Theory]
    [InlineData("POST", "")]
    [InlineData("PATCH", "")]
    [InlineData("POST", "Content-Length: 0\r\n")]
    public async Task A_change_without_a_body_is_sent_once_to_an_origin_that_closes_the_connection(string method, string length)
    {
        await using var site = await Site.StartRawAsync((_, _) => Task.CompletedTask);

        Assert.StartsWith("HTTP/1.1 502", await site.SendRawAsync($"{method} /pay HTTP/1.1\r\nHost: HOST\r\n{length}Connection: close\r\n\r\n"), StringComparison.Ordinal);
        Assert.Equal(1, site.Requests);
    }

    [Theory]
    [InlineData(500, "no-store")]
    [InlineData(503, "max-age=30")]
    [InlineData(429, "no-store")]
    public async Task A_failed_refresh_keeps_the_stale_response_and_gives_the_origin_a_pause(int failure, string control)
    {
        var status = 200;
        await using var site = await Site.StartAsync(context =>
        {
            (context.Response.StatusCode, context.Response.Headers.CacheControl) = (status, status == 200 ? "max-age=10, stale-while-revalidate=60" : control);
            return context.Response.WriteAsync($"{status}");
        });
        await site.GetAsync("/");
        await site.AdvanceAsync(11);
        status = failure;

        for (var i = 0; i < 3; i++)
        {
            Assert.Equal("200", (await site.GetAsync("/")).Text);
            await site.AdvanceAsync(1);
        }

        Assert.Equal(2, site.Requests);
        await site.AdvanceAsync(60);
        Assert.Equal($"{failure}", (await site.GetAsync("/")).Text);
    }

    [Fact]
    public async Task The_origin_learns_at_once_that_a_client_has_left_during_its_upload()
    {
        var ended = new TaskCompletionSource();
        await using var site = await Site.StartRawAsync(async (_, stream) =>
        {
            await stream.CopyToAsync(Stream.Null).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ended.SetResult();
        });
        using (var client = await site.ConnectAsync())
        {
            await client.GetStream().WriteAsync((byte[])[.. "PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 90000\r\n\r\n"u8, .. new byte[30_000]]);
            await Site.Poll.UntilAsync(() => site.Requests == 1);
        }

        await ended.Task.WaitAsync(Limit);
    }

    [Theory, Gate]
    [InlineData("text/event-stream; charset=utf-8", 0)]
    [InlineData("audio/mpeg", 5)]
    public async Task An_endless_response_ends_after_its_last_client(string type, int secondsPerWrite)
    {
        ManualClock? clock = null;
        await using var site = await Site.StartAsync(
            async context =>
            {
                for (context.Response.ContentType = type; ; clock!.Advance(secondsPerWrite))
                {
                    await context.Response.WriteAsync("data: more\n\n");
                    await Task.Delay(5, context.RequestAborted);
                }
            },
            options => options.Behaviors.Add(new HttpCacheBehavior { DefaultTime = TimeSpan.FromDays(1) }));
        clock = site.Clock;
        using (var client = await site.ConnectAsync())
        {
            await client.GetStream().WriteAsync("GET / HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
            await client.GetStream().ReadExactlyAsync(new byte[600]);
        }

        await Site.Poll.UntilAsync(() => site.IsIdle);
        Assert.Equal(0, site.Statistics.MemoryObjects);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(86_400)]
    public async Task Responses_age_at_the_usual_speed_after_the_clock_was_set_back(int seconds)
    {
        await using var site = await Site.StartAsync(ForAMinute);
        site.Clock.Error = TimeSpan.FromSeconds(seconds);
        await site.GetAsync("/before");
        await site.AdvanceAsync(30);
        site.Clock.Error = TimeSpan.Zero;
        await site.GetAsync("/after");

        await site.AdvanceAsync(10);

        Assert.Equal("actors; hit; ttl=20", (await site.GetAsync("/before")).Cache);
        Assert.Equal("actors; hit; ttl=50", (await site.GetAsync("/after")).Cache);
    }

    [Theory, Gate]
    [InlineData(5_000, 1)]
    [InlineData(1, 5_000)]
    public async Task Long_urls_and_the_values_that_select_a_variant_count_as_memory(int query, int cookie)
    {
        await using var site = await Site.StartAsync(ForAMinute, options => options.MemoryBytes = options.MaxObjectBytes = 100_000);

        for (var i = 0; i < 30; i++)
            await site.GetAsync($"/{i}?{new string('q', query)}", ("Cookie", new string('c', cookie)));

        await Site.Poll.UntilAsync(() => site.IsIdle);
        Assert.InRange(site.Statistics.MemoryObjects, 5, 100_000 / (5_000 * sizeof(char)));
    }

    private static Task ForAMinute(HttpContext context)
    {
        (context.Response.Headers.CacheControl, context.Response.Headers.Vary) = ("max-age=60", "Cookie");
        return context.Response.WriteAsync("hello");
    }
}
