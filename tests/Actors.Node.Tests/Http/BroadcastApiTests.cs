using System.Net;
using System.Net.ServerSentEvents;
using Actors.Broadcast;
using Actors.Hosting.Http;

namespace Actors.Tests.HttpHostingTests;

/// <summary>The broadcast routes of a real node.</summary>
public sealed class BroadcastApiTests
{
    [Fact, Gate]
    public async Task An_event_id_knows_its_run_and_plain_numbers_keep_their_meaning()
    {
        await using var node = await StartAsync();
        var news = node.Service<IBroadcast>().Group("news");
        for (var i = 0; i < 3; i++)
            (await news.TryBroadcastAsync("hello"u8.ToArray())).EnsureSuccess();
        var run = (await news.SubscribeAsync(BroadcastCursor.Start).FirstAsync()).Cursor.Run;

        Assert.Equal([$"message {run}-3"], await ReadAsync(node, lastId: $"{run}-2", count: 1));
        Assert.Equal([$"message {run}-3"], await ReadAsync(node, lastId: "2", count: 1));
        foreach (var ofOtherRun in (string[])[$"{run + 1}-2", "4217650000000002"])
            Assert.Equal([$"missed {run}-0", $"message {run}-1"], await ReadAsync(node, ofOtherRun, count: 2));
        using var wrong = await node.SendAsync("GET /actors/v1/broadcast/news?after=1-x");
        Assert.Equal(HttpStatusCode.BadRequest, wrong.StatusCode);
        var printed = await WebNode.RunAsync(["listen", "news", "--after", "2", "--count", "1", "--at", $"{node.Url}/actors"]);
        Assert.StartsWith("3\tmessage\tn1\t3\thello", printed, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task The_status_shows_each_broadcast_group()
    {
        await using var node = await StartAsync();

        using var status = await node.SendAsync("GET /actors/v1/status");

        var json = await status.Content.ReadAsStringAsync();
        Assert.Matches("""broadcast":\[\{"group":"news","spec":"reliable[^"]*","members":\["n1"\]\}\]""", json);
    }

    private static async Task<WebNode> StartAsync()
    {
        var node = new WebNode { Replication = options => options.AddBroadcast("news") };
        await node.StartWebAsync(app => app.MapReplication("/actors"), options => options.AllowUnauthenticated = true);
        await node.ReadyAsync("/actors");
        return node;
    }

    private static async Task<List<string>> ReadAsync(WebNode node, string lastId, int count)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{node.Url}/actors/v1/broadcast/news");
        request.Headers.Add("Last-Event-ID", lastId);
        using var answer = await node.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
        var events = SseParser.Create(await answer.Content.ReadAsStreamAsync(limit.Token)).EnumerateAsync(limit.Token);
        return await events.Take(count).Select(item => $"{item.EventType} {item.EventId}").ToListAsync(limit.Token);
    }
}
