using System.Net.ServerSentEvents;
using System.Text;
using Actors.Broadcast;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting.Http;

/// <summary>The id of a message that was broadcast.</summary>
internal sealed record BroadcastAnswer(string Origin, long Incarnation, long Sequence);

/// <summary>
/// <c>/v1/broadcast/{group}</c>: POST broadcasts the body's bytes, GET sends what this node delivers as server-sent events.
/// </summary>
internal sealed class BroadcastEndpoint(IHostApplicationLifetime lifetime)
{
    /// <summary>How long to wait until this node has delivered the message. That may need a majority.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public static async Task PostAsync(HttpContext context, IBroadcastGroup group)
    {
        _ = new Query(context);
        var limit = group.Settings.MaxMessageBytes;
        var payload = await RequestBody.ReadAsync(context.Request, limit, "message");
        var (result, id) = await OutcomeAsync(group, payload, context.RequestAborted);
        if (result is not BroadcastResult.Delivered)
            throw new ProblemException(ProblemOf(result, group, limit));
        await context.AnswerAsync(new BroadcastAnswer(id.Origin.Node.Value, id.Origin.Incarnation, id.Sequence));
    }

    public async Task GetAsync(HttpContext context, IBroadcastGroup group)
    {
        if (group is OutsideGroup outside)
            throw new ProblemException(new Problem(409, "not-a-member", outside.Refusal));
        var after = CursorOf(context.Request, new Query(context, "after"));
        var cursor = after;
        var isResumed = after is not null;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);

        // A client with a plain number relies on the error 'compacted'.
        var events = after is { Run: > 0 } ? group.SubscribeAsync(after, end.Token) : group.ListenAsync(after?.Position, end.Token);
        try
        {
            await EventStream.WriteAsync(context.Response, events, () => cursor?.ToString(), isResumed, delivered =>
            {
                cursor = delivered.Cursor;
                return EventOf(delivered);
            }, end);
        }
        catch (NotKeptException e)
        {
            await EventStream.EndCompactedAsync(context.Response, e.Message);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The client left, or the node stops. The client can resume at another node.
        }
    }

    private static BroadcastCursor? CursorOf(HttpRequest request, Query query)
    {
        const string Header = "Last-Event-ID";
        var lastId = request.Headers[Header].ToString();
        if (lastId.Length > 0)
            return Parse(lastId, Header);
        return query.Has("after") ? Parse(Encoding.UTF8.GetString(query.Bytes("after")), "after") : null;

        static BroadcastCursor Parse(string text, string parameter) => BroadcastCursor.TryParse(text, out var cursor)
            ? cursor
            : throw new ProblemException(Problem.BadParameter(parameter, "must be the id of an event of this group, or a position"));
    }

    private static async Task<(BroadcastResult Result, MessageId Id)> OutcomeAsync(IBroadcastGroup group, ReadOnlyMemory<byte> payload, CancellationToken end)
    {
        try
        {
            return await group.TryBroadcastAsync(payload).WaitAsync(Patience, end);
        }
        catch (TimeoutException)
        {
            return (BroadcastResult.Unknown, default);
        }
    }

    private static Problem ProblemOf(BroadcastResult result, IBroadcastGroup group, int limit) => result switch
    {
        BroadcastResult.TooLong => Problem.TooLarge($"message is over the limit of {limit} bytes"),
        BroadcastResult.Overloaded => new Problem(429, "overloaded", "too many messages of this node are on their way") { RetryAfter = 1 },
        BroadcastResult.NotAMember when group.Settings.AllNodes =>
            new Problem(409, "not-a-member", "this node has not joined the group, or leaves it: 'actors status' says why"),
        BroadcastResult.NotAMember => new Problem(409, "not-a-member", (group as OutsideGroup)?.Refusal
            ?? "this node is not a member of the group: send the message to a member, "
            + $"or let this node join with 'actors join NODE --broadcast {group.Settings.Id}'"),
        _ => new Problem(504, "no-answer", $"this node has not delivered the message within {Patience.TotalSeconds} s, because too few members answer; it may still be delivered") { Write = WriteFate.Unknown },
    };

    private static SseItem<string> EventOf(Delivered delivered) =>
        EventStream.Event(delivered.Missed > 0 ? "missed" : "message", $"{delivered.Cursor}", json =>
        {
            json.WriteString("origin", delivered.Id.Origin.Node.Value);
            json.WriteNumber("incarnation", delivered.Id.Origin.Incarnation);
            json.WriteNumber("sequence", delivered.Id.Sequence);
            if (delivered.Missed > 0)
                json.WriteNumber("missed", delivered.Missed);
            else
                json.WriteBytes("text", delivered.Payload.Span);
        });
}
