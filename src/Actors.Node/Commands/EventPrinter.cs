using System.Globalization;
using System.Net.ServerSentEvents;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary>Prints one line for each server-sent event of a node. Connects again when the connection breaks or the node falls silent.</summary>
internal static class EventPrinter
{
    /// <summary>Prints the <paramref name="line"/> of each event: <paramref name="count"/> events, or without an end.</summary>
    /// <param name="areIdsShared">True when an id means the same at all nodes. After a break, another node is then asked first.</param>
    /// <exception cref="CommandException">The node no longer has the events, or refuses the request.</exception>
    public static async Task FollowAsync(ClientContext context, string path, long? after, long? count, bool areIdsShared, Func<SseItem<string>, string> line)
    {
        var terminal = context.Terminal;
        var lastId = after?.ToString(CultureInfo.InvariantCulture);
        Uri? node = null;
        for (var left = count ?? long.MaxValue; left > 0;)
        {
            using var answer = await OpenAsync(context.Client, path, lastId).WaitAsync(terminal.Unread);
            if (!areIdsShared && node is not null && node != context.Client.Preferred)
                await terminal.Error.WriteLineAsync($"continuing at {context.Client.Preferred.OriginalString}: its positions may differ, so messages may be missing or repeated");
            node = context.Client.Preferred;
            try
            {
                await foreach (var item in ReadAsync(context, answer))
                {
                    lastId = item.EventId ?? lastId;
                    if (item.Data.Length == 0)
                        continue;
                    if (item.EventType == "compacted")
                        throw new CommandException(ExitCode.Negative, item.Data);
                    await terminal.Text.WriteLineAsync(line(item));
                    if (--left == 0)
                        return;
                }
            }
            catch (Exception e) when (e is IOException or HttpRequestException)
            {
                await terminal.Error.WriteLineAsync("the connection broke; connecting again");
            }

            if (areIdsShared)
                context.Client.PreferNext();
        }
    }

    /// <summary>The complete events, heartbeats included. <see cref="SseParser"/> hides heartbeats, and counts the id of an event that has arrived only in part.</summary>
    private static async IAsyncEnumerable<SseItem<string>> ReadAsync(ClientContext context, HttpResponseMessage answer)
    {
        using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync());
        var fields = new Dictionary<string, string>();
        while (await context.Client.NextAsync(lines.ReadLineAsync(context.Terminal.Unread)) is { } line)
        {
            if (line.Split(": ", 2) is [var name, var value])
                fields[name] = value;
            if (line.Length > 0)
                continue;
            yield return new SseItem<string>(fields.GetValueOrDefault("data", ""), fields.GetValueOrDefault("event")) { EventId = fields.GetValueOrDefault("id") };
            fields.Clear();
        }
    }

    private static async Task<HttpResponseMessage> OpenAsync(NodeClient client, string path, string? lastId)
    {
        var answer = await client.OpenAsync(path, target =>
        {
            var request = new HttpRequestMessage(HttpMethod.Get, target);
            request.Headers.Add(WatchEndpoint.RequireLeader, "true");
            if (lastId is not null)
                request.Headers.Add("Last-Event-ID", lastId);
            return request;
        });
        if (answer is { IsSuccessStatusCode: true, Content.Headers.ContentType.MediaType: "text/event-stream" })
            return answer;
        using (answer)
            throw (await Answer.OfAsync(answer)).ToException();
    }
}
