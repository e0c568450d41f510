using System.Buffers;
using System.Globalization;
using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>
/// Sends items with a position as server-sent events. The event id is the position, and <c>Last-Event-ID</c> resumes after it.
/// </summary>
internal static class EventStream
{
    /// <summary>How often an empty event or a comment is sent, so that both sides notice a broken connection.</summary>
    public static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long to wait for an error about events that are no longer kept. After that the answer begins with status 200, and the error
    /// comes as an event.
    /// </summary>
    private static readonly TimeSpan RefusalNotice = TimeSpan.FromMilliseconds(250);

    private const int MaxPacketBytes = 64 << 10;

    /// <summary>
    /// Writes the events as they come. Events that are ready at the same time share a packet. When none comes, it writes a heartbeat.
    /// </summary>
    /// <param name="place">The present position, for events without content. Null while there is none.</param>
    /// <param name="eventOf">Makes an event. One without data gives only its position.</param>
    /// <param name="isResumed">True when the client resumes. The events may then no longer be kept, and an early error is thrown before the answer begins.</param>
    public static async Task WriteAsync<T>(
        HttpResponse response, IAsyncEnumerable<T> events, Func<string?> place, bool isResumed, Func<T, SseItem<string>> eventOf,
        CancellationTokenSource end)
    {
        await using var each = events.GetAsyncEnumerator(end.Token);
        var next = each.MoveNextAsync().AsTask();
        try
        {
            if (isResumed && await Task.WhenAny(next, Task.Delay(RefusalNotice, end.Token)) == next && next.IsFaulted)
                await next;
            SetHeaders(response);
            if (HttpMethods.IsHead(response.HttpContext.Request.Method))
                return;
            await SendAsync(response, EmptyEvent(place()), end.Token);
            using var packet = new MemoryStream();
            while (await NextOrHeartbeatAsync(response, next, place, end.Token))
            {
                var item = eventOf(each.Current);
                if (item.Data.Length > 0)
                    await SseFormatter.WriteAsync(new[] { item }.ToAsyncEnumerable(), packet, end.Token);
                else
                    packet.Write(EmptyEvent(item.EventId));
                next = each.MoveNextAsync().AsTask();
                if (next.IsCompleted && packet.Length < MaxPacketBytes)
                    continue;
                await SendAsync(response, packet.GetBuffer().AsMemory(0, (int)packet.Length), end.Token);
                packet.SetLength(0);
            }
        }
        finally
        {
            // An enumerator must not be disposed while MoveNextAsync runs.
            if (!next.IsCompleted)
                await end.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public static void SetHeaders(HttpResponse response)
    {
        response.ContentType = "text/event-stream";
        response.Headers.CacheControl = "no-store";
        response.Headers["X-Accel-Buffering"] = "no";       // without this header, nginx holds events back until its buffer is full
    }

    /// <summary>Tells the client that its next events are no longer kept.</summary>
    public static Task EndCompactedAsync(HttpResponse response, string reason) => response.HasStarted
        ? SendAsync(response, [new SseItem<string>(reason, "compacted")], response.HttpContext.RequestAborted)
        : throw new ProblemException(new Problem(410, "compacted", reason));

    /// <summary>Sends events at once. Without any, it sends a heartbeat.</summary>
    public static async Task SendAsync(HttpResponse response, IReadOnlyList<SseItem<string>> events, CancellationToken end)
    {
        using var packet = new MemoryStream();
        await SseFormatter.WriteAsync(events.ToAsyncEnumerable(), packet, end);
        await SendAsync(response, events.Count > 0 ? packet.ToArray() : EmptyEvent(null), end);
    }

    /// <summary>An event whose data is a JSON object.</summary>
    public static SseItem<string> Event(string type, string id, Action<Utf8JsonWriter> writeMembers)
    {
        var data = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(data, TextOrBase64.Readable))
        {
            json.WriteStartObject();
            writeMembers(json);
            json.WriteEndObject();
        }

        return new SseItem<string>(Encoding.UTF8.GetString(data.WrittenSpan), type) { EventId = id };
    }

    private static async Task SendAsync(HttpResponse response, ReadOnlyMemory<byte> packet, CancellationToken end)
    {
        await response.Body.WriteAsync(packet, end);
        await response.Body.FlushAsync(end);
    }

    /// <summary>
    /// The position in <c>Last-Event-ID</c>, which a reconnecting client sends, or in the parameter <c>after</c>. Null when the request has
    /// neither.
    /// </summary>
    public static long? ResumeAfter(HttpRequest request, Query query)
    {
        var header = request.Headers["Last-Event-ID"].ToString();
        if (header.Length == 0)
            return query.Number("after", 0, long.MaxValue, -1) is >= 0 and var after ? after : null;
        return long.TryParse(header, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? index
            : throw new ProblemException(Problem.BadParameter("Last-Event-ID", "must be the id of an event of this watch, a whole number"));
    }

    // SseFormatter always writes a field 'data', so a browser would hand this to the page as a message.
    private static byte[] EmptyEvent(string? place) => Encoding.UTF8.GetBytes(place is null ? ": alive\n\n" : $"id: {place}\n\n");

    private static async Task<bool> NextOrHeartbeatAsync(HttpResponse response, Task<bool> next, Func<string?> place, CancellationToken end)
    {
        while (true)
        {
            try
            {
                return await next.WaitAsync(Heartbeat, end);
            }
            catch (TimeoutException)
            {
                await SendAsync(response, EmptyEvent(place()), end);
            }
        }
    }
}
