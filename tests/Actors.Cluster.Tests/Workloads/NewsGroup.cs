using System.Collections.Concurrent;
using System.Net.ServerSentEvents;
using System.Text.Json;

namespace Actors.Cluster.Tests;

/// <summary>Broadcasts in the group <c>news</c>, and checks that the listening nodes deliver exactly these messages, in each sender's order.</summary>
internal sealed class NewsGroup : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan };
    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentQueue<string> _sent = new();
    private readonly List<(ConcurrentQueue<string> Texts, Task Listening)> _listeners;

    public NewsGroup(IEnumerable<RealNode> listeners) =>
        _listeners = [.. from node in listeners let texts = new ConcurrentQueue<string>() select (texts, ListenAsync(_http, node, texts, _end.Token))];

    /// <summary>Sends a text that no listener may deliver. True when the node has delivered it.</summary>
    public Task<bool> PostAsync(RealNode node, string text) => PostAsync(_http, node, text);

    /// <summary>Lets all senders broadcast at the same time, and waits until all listeners have the messages.</summary>
    public async Task BroadcastAsync(IEnumerable<RealNode> senders, int each)
    {
        await Task.WhenAll(senders.Select(async node =>
        {
            for (var i = 0; i < each; i++)
            {
                var text = $"{node} {_sent.Count}";
                _sent.Enqueue(text);
                Assert.True(await PostAsync(node, text), $"{node} could not broadcast");
            }
        }));
        await RealCluster.UntilAsync("all listeners have all messages", () => _listeners.TrueForAll(listener => listener.Texts.Count >= _sent.Count));
        Assert.All(_listeners, listener => Assert.Equal(BySender(_sent), BySender(listener.Texts)));
    }

    /// <summary>Broadcasts a text of the group <c>news</c> at a node; false when the node refuses it or does not answer.</summary>
    public static async Task<bool> PostAsync(HttpClient http, RealNode node, string text)
    {
        try
        {
            using var answer = await http.PostAsync(new Uri($"{node.Http.Url}/v1/broadcast/news"), new StringContent(text));
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Adds what a node has delivered in the group <c>news</c>, from the first message on, until <paramref name="end"/>.</summary>
    public static async Task ListenAsync(HttpClient http, RealNode node, ConcurrentQueue<string> texts, CancellationToken end)
    {
        try
        {
            await using var stream = await http.GetStreamAsync(new Uri($"{node.Http.Url}/v1/broadcast/news?after=0"), end);
            await foreach (var item in SseParser.Create(stream).EnumerateAsync(end))
            {
                using var json = JsonDocument.Parse(item.Data);
                texts.Enqueue(json.RootElement.GetProperty("text").GetString()!);
            }
        }
        catch (OperationCanceledException)
        {
            // The test is over.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_listeners.Select(listener => listener.Listening));
        _end.Dispose();
        _http.Dispose();
    }

    private static IEnumerable<string> BySender(IEnumerable<string> texts) => texts.OrderBy(text => text.Split(' ')[0], StringComparer.Ordinal);
}
