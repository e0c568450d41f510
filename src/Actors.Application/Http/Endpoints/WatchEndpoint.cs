using System.Net.ServerSentEvents;
using System.Text;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting.Http;

/// <summary>
/// <c>GET .../watch?prefix=&amp;after=</c> of a group or keyspace: the changes as server-sent events. The event id is the position, and
/// <c>Last-Event-ID</c> resumes after it.
/// </summary>
internal sealed class WatchEndpoint(IHostApplicationLifetime lifetime)
{
    /// <summary>
    /// The header of a client that can resume at another node. Any other watch waits until its node reaches the group again.
    /// </summary>
    public const string RequireLeader = "Actors-Require-Leader";

    public async Task GetAsync(HttpContext context, KeyValueClient group)
    {
        var query = new Query(context, "prefix", "after");
        var prefix = PrefixOf(query);
        var resume = ShardProgress.Parse(ResumeOf(context, query) ?? "")
            ?? (EventStream.ResumeAfter(context.Request, query) is { } revision ? new ShardProgress(revision) : null);
        // Without a position to resume after, the watch starts at the group's present index. So it shows every write that begins after the answer has begun.
        var start = resume ?? new ShardProgress(await PresentIndexAsync(group, prefix));
        var position = start;
        await StreamAsync(context, ProbeAsync, Changes, () => $"{position}", isResumed: resume is not null, change =>
        {
            position = new ShardProgress(change.Revision, position.Index == change.Revision ? position.Seen + 1 : 1, change.More);
            return EventOf(change, $"{position}");
        });

        IAsyncEnumerable<KeyValueChange> Changes(CancellationToken end) => group.WatchWithPositionsAsync(prefix, start.ResumeAfter, end)
            .SkipWhile((change, i) => i < start.Seen && change.Revision == start.Index);

        async Task<Outcome> ProbeAsync() => (await group.TryScanAsync(prefix, limit: 1, keysOnly: true)).Outcome;
    }

    public async Task GetAsync(HttpContext context, IKeyspace keyspace)
    {
        var query = new Query(context, "prefix", "after");
        var prefix = PrefixOf(query);
        var resume = ResumeOf(context, query);
        if (resume is not null && ShardProgress.Parse(resume) is not null && ScanEndpoint.IsInOneShard(keyspace, prefix))
        {
            await GetAsync(context, new KeyValueClient(keyspace.Keys));
            return;
        }

        var position = resume ?? await keyspace.PositionAsync(prefix, context.RequestAborted);
        await StreamAsync(context, ProbeAsync, Changes, () => position, isResumed: resume is not null, change =>
        {
            position = change.Position;
            return EventOf(change.Change, position);
        });

        IAsyncEnumerable<KeyspaceChange> Changes(CancellationToken end) => keyspace.WatchAsync(prefix, position, end);

        // It asks exactly the shards that may have keys with the prefix.
        async Task<Outcome> ProbeAsync()
        {
            try
            {
                await keyspace.PositionAsync(prefix);
                return Outcome.Ok;
            }
            catch (OperationFailedException e)
            {
                return e.Outcome;
            }
        }
    }

    private static byte[] PrefixOf(Query query) => query.Bytes("prefix") is { Length: <= KeyValueLimits.MaxKeyBytes } prefix
        ? prefix
        : throw new ProblemException(Problem.TooLarge($"prefix of {query.Bytes("prefix").Length} bytes is over the limit of {KeyValueLimits.MaxKeyBytes} bytes"));

    private static string? ResumeOf(HttpContext context, Query query) =>
        context.Request.Headers["Last-Event-ID"].ToString() is { Length: > 0 } last ? last
        : query.Bytes("after") is { Length: > 0 } after ? Encoding.UTF8.GetString(after)
        : null;

    private async Task StreamAsync<T>(
        HttpContext context, Func<Task<Outcome>> probe, Func<CancellationToken, IAsyncEnumerable<T>> changes, Func<string?> place,
        bool isResumed, Func<T, SseItem<string>> eventOf)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
        try
        {
            if (context.Request.Headers[RequireLeader] == "true")
                _ = EndWhenCutOffAsync(probe, end);
            await EventStream.WriteAsync(context.Response, changes(end.Token), place, isResumed, eventOf, end);
        }
        catch (CompactedException e)
        {
            await EventStream.EndCompactedAsync(context.Response, e.Message);
        }
        catch (ArgumentException e) when (!context.Response.HasStarted)
        {
            throw new ProblemException(Problem.BadParameter("after", e.Message.Split(" (Parameter")[0]));
        }
        catch (OperationFailedException) when (context.Response.HasStarted)
        {
            // It is unknown whether the group has reached the index. The client must ask again.
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The client left, or the node stops or is cut off. The client can resume at another node.
        }
        finally
        {
            await end.CancelAsync();
        }
    }

    /// <summary>A node that is cut off gets no changes. Its heartbeats would tell the client that there are none.</summary>
    private static async Task EndWhenCutOffAsync(Func<Task<Outcome>> probe, CancellationTokenSource end)
    {
        var ended = end.Token;
        do
            await Task.Delay(EventStream.Heartbeat, ended);
        while (await probe().WaitAsync(ended) is not (Outcome.Unavailable or Outcome.Unknown));
        await end.CancelAsync();
    }

    private static SseItem<string> EventOf(KeyValueChange change, string id) => change.IsPosition
        ? new SseItem<string>("") { EventId = id }
        : EventStream.Event(change.Deleted ? "delete" : "put", id, json =>
        {
            json.WriteBytes("key", change.Key.Span);
            json.WriteNumber("revision", change.Revision);
            if (!change.Deleted)
                json.WriteBytes("value", change.Value.Span);
            if (change.More)
                json.WriteBoolean("more", true);
        });

    private static async Task<long> PresentIndexAsync(KeyValueClient group, byte[] prefix)
    {
        var present = await group.TryScanAsync(prefix, limit: 1, keysOnly: true, mode: ReadMode.Stale);
        KeysEndpoints.ThrowUnlessOk(present);
        return present.Index;
    }
}
