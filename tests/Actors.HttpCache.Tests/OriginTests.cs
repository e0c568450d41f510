using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

/// <summary>The answers to clients when the origin fails or breaks the rules of HTTP.</summary>
public sealed class OriginTests
{
    [Theory, Gate]
    [InlineData("max-age=10", HttpStatusCode.OK)]
    [InlineData("max-age=10, stale-if-error=200", HttpStatusCode.OK)]
    [InlineData("max-age=10, stale-if-error=50", HttpStatusCode.BadGateway)]
    [InlineData("max-age=10, must-revalidate", HttpStatusCode.BadGateway)]
    [InlineData("max-age=10, proxy-revalidate", HttpStatusCode.BadGateway)]
    [InlineData("s-maxage=10", HttpStatusCode.BadGateway)]
    [InlineData("max-age=10, no-cache", HttpStatusCode.BadGateway)]
    public async Task A_stale_object_stands_in_for_an_origin_that_closes_the_connection(string control, HttpStatusCode status)
    {
        var isDead = false;
        await using var site = await Site.StartRawAsync((_, stream) =>
            isDead ? Task.CompletedTask : WriteAsync(stream, $"HTTP/1.1 200 OK\r\nCache-Control: {control}\r\nETag: \"a\"\r\nContent-Length: 5\r\n\r\nhello"));
        Assert.Equal("hello", (await site.GetAsync("/")).Text);
        isDead = true;
        await site.AdvanceAsync(100);
        Assert.Equal(status, (await site.GetAsync("/")).Status);
        await site.AdvanceAsync(86_400);
        Assert.Equal(HttpStatusCode.BadGateway, (await site.GetAsync("/")).Status);
    }

    [Fact]
    public async Task A_tag_in_UTF8_can_be_purged()
    {
        await using var site = await Site.StartRawAsync((_, stream) => stream.WriteAsync(
            "HTTP/1.1 200 OK\r\nCache-Tag: стих, a\r\nCache-Control: max-age=60\r\nConnection: close\r\n\r\n"u8.ToArray()).AsTask());
        await site.GetAsync("/");
        await Site.Poll.UntilAsync(() => site.IsIdle);
        Assert.Equal(1, await site.PurgeAsync("tag:стих"));
    }

    [Theory, Gate]
    [InlineData("HTTP/1.1 401 No\r\nConnection: close\r\nContent-Length: 6\r\n\r\nlog in", 401, "log in")]
    [InlineData("", 502, "The origin does not answer.\n")]
    public async Task A_client_gets_the_answer_of_an_origin_that_closes_during_an_upload(string answer, int status, string text)
    {
        await using var site = await Site.StartRawAsync((_, stream) => WriteAsync(stream, answer));
        using var upload = new ByteArrayContent(new byte[20_000_000]);
        using var response = await site.Client.PostAsync("/", upload);
        Assert.Equal((status, text, 1), ((int)response.StatusCode, await response.Content.ReadAsStringAsync(), site.Requests));
    }

    [Fact]
    public async Task An_upload_beyond_the_limit_of_the_server_gets_413()
    {
        await using var site = await Site.StartAsync(context => context.Request.Body.CopyToAsync(Stream.Null));
        var answer = await site.SendRawAsync("POST / HTTP/1.1\r\nHost: HOST\r\nContent-Length: 200000000\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 413", answer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Location")]
    [InlineData("Content-Disposition")]
    [InlineData("Set-Cookie")]
    public async Task UTF8_in_a_header_arrives_byte_for_byte(string name)
    {
        var line = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes($"\r\n{name}: /Übersicht=отчёт-voilà\r\n"));
        await using var site = await Site.StartRawAsync((_, stream) =>
            WriteAsync(stream, $"HTTP/1.1 301 Moved{line}Cache-Control: max-age=60\r\nConnection: close\r\n\r\n"));
        foreach (var method in new[] { "GET", "GET", "OPTIONS" })
        {
            var answer = await site.SendRawAsync($"{method} / HTTP/1.1\r\nHost: HOST\r\nConnection: close\r\n\r\n");
            Assert.Contains(line, answer, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_location_in_UTF8_invalidates_its_URL()
    {
        await using var site = await Site.StartRawAsync((_, stream) => stream.WriteAsync(
            "HTTP/1.1 200 OK\r\nLocation: /отчёт\r\nCache-Control: max-age=60\r\nConnection: close\r\n\r\n"u8.ToArray()).AsTask());
        await site.GetAsync("/отчёт");
        (await site.Client.DeleteAsync("/other")).Dispose();
        Assert.Contains("uri-miss", (await site.GetAsync("/отчёт")).Cache, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Headers_of_one_connection_are_neither_stored_nor_sent_on()
    {
        var request = "";
        await using var site = await Site.StartRawAsync((head, stream) =>
        {
            request = head;
            return WriteAsync(stream, "HTTP/1.1 200 OK\r\nConnection: A, close\r\nA: 1\r\nB: 2\r\nKeep-Alive: 5\r\n"
                + "Cache-Control: public, max-age=60\r\nContent-Length: 0\r\n\r\n");
        });
        foreach (var method in new[] { HttpMethod.Get, HttpMethod.Get, HttpMethod.Options })
        {
            using var message = new HttpRequestMessage(method, "/") { Headers = { { "Connection", "C" }, { "C", "1" }, { "D", "2" } } };
            using var response = await site.Client.SendAsync(message);
            Assert.False(response.Headers.Contains("A") || response.Headers.Contains("Keep-Alive"));
            Assert.Equal("2", response.Headers.GetValues("B").Single());
            Assert.DoesNotContain("\r\nC: 1", request, StringComparison.Ordinal);
            Assert.Contains("\r\nD: 2", request, StringComparison.Ordinal);
        }

        Assert.Equal(2, site.Requests);
    }

    [Fact]
    public async Task Header_text_outside_ascii_arrives_unchanged()
    {
        await using var site = await Site.StartRawAsync((_, stream) =>
            WriteAsync(stream, "HTTP/1.1 200 OK\r\nETag: \"größe\"\r\nCache-Control: max-age=60\r\nContent-Length: 0\r\n\r\n"));
        for (var i = 0; i < 2; i++)
        {
            using var response = await site.Client.GetAsync("/");
            Assert.Equal("\"größe\"", response.Headers.NonValidated["ETag"].ToString());
        }
    }

    [Theory, Gate]
    [InlineData("Content-Length: 10\r\n\r\nhello", null)]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n", null)]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\nzz\r\n", null)]
    [InlineData("Content-Length: 5\r\n\r\nhello, and more", "hello")]
    [InlineData("Transfer-Encoding: chunked\r\nContent-Length: 2\r\n\r\n5\r\nhello\r\n0\r\n\r\n", "hello")]
    [InlineData("\r\nhello", "hello")] // the end of the connection is the end of the body
    public async Task A_client_never_takes_a_part_for_the_whole(string answer, string? text)
    {
        await using var site = await Site.StartRawAsync((_, stream) => WriteAsync(stream, "HTTP/1.1 200 OK\r\nCache-Control: max-age=60\r\n" + answer));
        for (var i = 1; i <= 2; i++)
        {
            if (text is null)
                await Assert.ThrowsAnyAsync<HttpRequestException>(() => site.Client.GetStringAsync("/"));
            else
                Assert.Equal(text, await site.Client.GetStringAsync("/"));
            Assert.Equal(text is null ? i : 1, site.Requests);
        }
    }

    [Theory, Gate]
    [InlineData("Content-Length: 5\r\nContent-Length: 6\r\n")]
    [InlineData("Bad Name: 1\r\n")]
    [InlineData("Name: a\u0001b\r\n")]
    [InlineData("no colon\r\n")]
    public async Task A_response_that_breaks_the_rules_is_a_bad_gateway(string headers)
    {
        await using var site = await Site.StartRawAsync((_, stream) => WriteAsync(stream, $"HTTP/1.1 200 OK\r\n{headers}\r\nhello"));
        Assert.Equal((HttpStatusCode.BadGateway, "The origin does not answer.\n"), ((await site.GetAsync("/")).Status, (await site.GetAsync("/")).Text));
    }

    [Fact]
    public async Task Interim_responses_end_at_the_cache_and_leave_no_header_behind()
    {
        await using var site = await Site.StartRawAsync((_, stream) => WriteAsync(
            stream,
            "HTTP/1.1 103 Early Hints\r\nLink: </a.css>; rel=preload\r\nCache-Control: no-store\r\n\r\n"
            + "HTTP/1.1 200 OK\r\nCache-Control: max-age=60\r\nContent-Length: 5\r\n\r\nhello"));
        for (var i = 0; i < 2; i++)
        {
            using var response = await site.Client.GetAsync("/");
            Assert.Equal("hello", await response.Content.ReadAsStringAsync());
            Assert.False(response.Headers.Contains("Link"));
        }

        Assert.Equal(1, site.Requests);
    }

    [Fact]
    public async Task Endless_headers_are_a_bad_gateway()
    {
        await using var site = await Site.StartRawAsync(async (_, stream) =>
        {
            await WriteAsync(stream, "HTTP/1.1 200 OK\r\n");
            while (true)
                await WriteAsync(stream, "Name: value\r\n");
        });
        Assert.Equal(HttpStatusCode.BadGateway, (await site.GetAsync("/")).Status);
    }

    [Theory, Gate]
    [InlineData("", HttpStatusCode.GatewayTimeout)]
    [InlineData("HTTP/1.1 200 OK\r\nCache-Control: max-age=60\r\nContent-Length: 10\r\n\r\nhello", null)]
    public async Task An_origin_that_stops_sending_has_failed(string start, HttpStatusCode? status)
    {
        await using var site = await Site.StartRawAsync(
            async (_, stream) =>
            {
                await WriteAsync(stream, start);
                await stream.ReadExactlyAsync(new byte[1]); // until the edge gives up
            },
            options => options.OriginTimeout = TimeSpan.FromMilliseconds(200));
        if (status is null)
            await Assert.ThrowsAnyAsync<HttpRequestException>(() => site.Client.GetStringAsync("/"));
        else
            Assert.Equal(status, (await site.GetAsync("/")).Status);
        await Site.Poll.UntilAsync(() => site.IsIdle);
    }

    [Fact]
    public async Task A_dead_origin_is_a_bad_gateway()
    {
        await using var site = await Site.StartWithoutOriginAsync();
        Assert.Equal((HttpStatusCode.BadGateway, "The origin does not answer.\n"), ((await site.GetAsync("/")).Status, (await site.GetAsync("/")).Text));
    }

    [Fact]
    public async Task A_304_for_a_request_without_a_condition_is_a_bad_gateway()
    {
        await using var site = await Site.StartAsync(context =>
        {
            context.Response.StatusCode = 304;
            return Task.CompletedTask;
        });
        Assert.Equal(HttpStatusCode.BadGateway, (await site.GetAsync("/")).Status);
    }

    [Fact]
    public async Task An_origin_that_leads_back_to_the_cache_is_noticed()
    {
        Site? site = null;
        site = await Site.StartAsync(async context =>
        {
            var answer = await site!.GetAsync("/", ("CDN-Loop", context.Request.Headers["CDN-Loop"].ToString()));
            context.Response.StatusCode = (int)answer.Status;
        });
        await using (site)
            Assert.Equal(HttpStatusCode.LoopDetected, (await site.GetAsync("/")).Status);
    }

    [Fact]
    public async Task A_response_that_breaks_off_never_looks_complete_and_is_not_stored()
    {
        using var arrived = new SemaphoreSlim(0);
        await using var site = await Site.StartAsync(async context =>
        {
            context.Response.Headers.CacheControl = "max-age=60";
            await context.Response.WriteAsync("first");
            await context.Response.Body.FlushAsync();
            await arrived.WaitAsync();
            context.Abort();
        });
        for (var i = 1; i <= 2; i++)
        {
            using var response = await site.Client.GetAsync("/", HttpCompletionOption.ResponseHeadersRead);
            var body = await response.Content.ReadAsStreamAsync();
            await body.ReadExactlyAsync(new byte[5]);
            arrived.Release();
            await Assert.ThrowsAnyAsync<IOException>(() => body.ReadExactlyAsync(new byte[1]).AsTask());
            Assert.Equal(i, site.Requests);
        }
    }

    private static Task WriteAsync(Stream stream, string text) => stream.WriteAsync(Encoding.Latin1.GetBytes(text)).AsTask();
}
