using System.Collections.Concurrent;
using System.Net.ServerSentEvents;
using System.Text.Json;

namespace Actors.Cluster.Tests.Soak;

/// <summary>All members broadcast. No member may deliver a message twice or out of its sender's order.</summary>
internal sealed class BroadcastLoad : Load
{
    private readonly ConcurrentQueue<string> _acknowledged = [];
    private readonly string _path;
    private readonly Machine[] _members;
    private readonly bool _isLogged;
    private int _sent;

    /// <param name="isLogged">A log orders the group. So each member must also have all acknowledged messages, in the same order.</param>
    public BroadcastLoad(string group, Machine[] members, bool isLogged)
        : base(group)
    {
        (_path, _members, _isLogged) = ($"/v1/broadcast/{group}", members, isLogged);
        foreach (var member in members)
            Repeat(2_000, _ => SendAsync(member));
    }

    /// <summary>Each member sends a message that all members must deliver. The earlier deliveries are checked now, because the next kill may erase them.</summary>
    public override async Task ProgressAsync()
    {
        var latest = await Task.WhenAll(_members.Select(member => RealCluster.UntilAsync($"{member} takes a message for {_path}", () => SendAsync(member))));
        var delivered = await Task.WhenAll(_members.Select(member => DeliveredAsync(member, _isLogged ? [.. _acknowledged] : [.. latest])));
        foreach (var messages in delivered)
        {
            Assert.Distinct(messages.Select(message => message.Text));
            foreach (var ofSender in messages.GroupBy(message => (message.Origin, message.Incarnation), message => message.Sequence))
                Assert.Equal(ofSender.Order(), ofSender);
            if (_isLogged)
                Assert.Equal(delivered[0].Take(messages.Count), messages.Take(delivered[0].Count));
        }
    }

    protected override async Task CheckAsync()
    {
        await ProgressAsync();
        Report.WriteLine($"{_acknowledged.Count} messages acknowledged of {_sent}");
    }

    private async Task<string?> SendAsync(Machine member)
    {
        var text = $"{member}-{Interlocked.Increment(ref _sent)}";
        if (await member.Http.SendAsync(HttpMethod.Post, _path, text) is not { Status: 200 })
            return null;
        _acknowledged.Enqueue(text);
        return text;
    }

    /// <summary>Reads a member's deliveries from the first one, until all awaited texts have come.</summary>
    private async Task<List<Message>> DeliveredAsync(Machine member, HashSet<string> awaited)
    {
        using var limit = new CancellationTokenSource(Patiently.Limit);
        var messages = new List<Message>();
        try
        {
            await using var stream = await member.Http.OpenAsync($"{_path}?after=0");
            await foreach (var item in SseParser.Create(stream).EnumerateAsync(limit.Token).Where(item => item.EventType == "message"))
            {
                messages.Add(JsonSerializer.Deserialize<Message>(item.Data, JsonSerializerOptions.Web)!);
                if (awaited.Remove(messages[^1].Text) && awaited.Count == 0)
                    break;
            }
        }
        catch (OperationCanceledException)
        {
            // The assertion names the missing messages.
        }

        Assert.True(awaited.Count == 0, $"{member} has not delivered in {_path}: {string.Join(", ", awaited)}");
        return messages;
    }

    private sealed record Message(string Origin, long Incarnation, long Sequence, string Text);
}
