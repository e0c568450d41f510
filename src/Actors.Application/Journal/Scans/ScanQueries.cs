using Actors.Persistence.Import;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>Where a scan continues: with this event, or else with the next one in the order of ids and numbers.</summary>
internal readonly record struct ScanCursor(string Id, long Number)
{
    public static readonly ScanCursor Start = new("", 1);
}

/// <param name="Gaps">The ids of this page whose deleted events are no longer kept for the subscriber, and may have been its own.</param>
/// <param name="Next">Null after the last page.</param>
/// <param name="Last">The last place of all events.</param>
internal sealed record ScanPage(IReadOnlyList<StoredEvent> Events, IReadOnlyList<string> Gaps, ScanCursor? Next, long Last);

/// <summary>The queries with which a subscriber reads all events of a group in the store's order.</summary>
internal static class ScanQueries
{
    /// <summary>A scan reads about so many events in the time of one random read from a cloud's disk.</summary>
    private const int EventsPerLookup = 16;

    /// <summary>The place up to which a new scan reads. Null when the subscriber must read the list, or is quicker with it.</summary>
    public static async Task<long?> FindCutAsync(JournalClient client, Subscriber subscriber, string tag, CancellationToken stop)
    {
        var first = await CountAsync(client, subscriber, tag, block: 0).ConfigureAwait(false);
        if (first is not { MayScan: true, Last: > 0 })
            return null;
        if (tag.Length == 0)
            return first.Last;
        var tagged = await CountUpToAsync(tag, enough: 1 + (first.Last / EventsPerLookup)).ConfigureAwait(false);
        var mostForScan = tagged * EventsPerLookup;
        var all = mostForScan >= first.Last ? 0 : await CountUpToAsync("", enough: mostForScan + 1).ConfigureAwait(false);
        return all <= mostForScan ? first.Last : null;

        // Deletions and restores leave places without events, so the last place is only an upper bound.
        async Task<long> CountUpToAsync(string list, long enough)
        {
            var events = 0L;
            for (long? block = 0; block is not null && events < enough;)
            {
                stop.ThrowIfCancellationRequested();
                var page = await CountAsync(client, subscriber, list, block.Value).ConfigureAwait(false);
                events += page?.Events ?? 0;
                block = page?.NextBlock;
            }

            return events;
        }
    }

    /// <summary>Reads what <see cref="JournalClient.ReadSliceAsync"/> would give up to the place <paramref name="cut"/>.</summary>
    public static async Task<ScanPage> ReadPageAsync(JournalClient client, Subscriber subscriber, string tag, long cut, ScanCursor from)
    {
        var query = Begin(JournalRequest.ScanEvents, subscriber, tag);
        query.Int64(cut);
        query.Text(from.Id);
        query.Int64(from.Number);
        var answer = new ByteReader(await client.QueryAsync(query).ConfigureAwait(false));
        var last = answer.Int64();
        ScanCursor? next = answer.Bool() ? new ScanCursor(answer.Text(), answer.Int64()) : null;
        List<string> gaps = [];
        for (var ids = new ByteReader(answer.Block()); ids.Remaining > 0;)
            gaps.Add(ids.Text());
        List<StoredEvent> events = [];
        while (answer.Remaining > 0)
            events.Add(JournalClient.ReadEvent(answer.Text(), ref answer));
        return new ScanPage(events, gaps, next, last);
    }

    /// <summary>Answers <see cref="JournalRequest.ScanEvents"/>.</summary>
    public static void AnswerPage(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var (subscriber, tag, cut) = (Subscriber.Read(ref reader), reader.Block(), reader.Int64());
        answer.Int64(ImportCommand.CountersUnlessImporting(state).Events);
        new ScanPageWriter(state, subscriber, tag, cut).Write(fromId: reader.Block(), fromNumber: reader.Int64(), answer);
    }

    /// <summary>Answers <see cref="JournalRequest.CountEvents"/>.</summary>
    public static void AnswerCount(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var (subscriber, tag, block) = (Subscriber.Read(ref reader), reader.Block(), reader.Int64());
        var (events, nextBlock) = EventLists.Count(state, tag, block);
        answer.Bool(block == 0 && MayScan(state, subscriber));
        answer.Int64(ImportCommand.CountersUnlessImporting(state).Events);
        answer.Int64(events);
        if (nextBlock is { } next)
            answer.Int64(next);
    }

    // Below the level, a node may return to a release that cannot read the offset of a scan. And only the list has copies.
    private static bool MayScan(IStateReader state, Subscriber subscriber)
    {
        var own = Subscriptions.In(state).Find(each => each.Subscriber == subscriber);
        if (own is null || state.Level < JournalMachine.TenthLevel)
            return false;
        return !KeptEvents.Merge(live: [], state, own, after: 0, to: long.MaxValue).Any();
    }

    /// <returns>Null from a replica of the last release.</returns>
    private static async Task<CountPage?> CountAsync(JournalClient client, Subscriber subscriber, string tag, long block)
    {
        var query = Begin(JournalRequest.CountEvents, subscriber, tag);
        query.Int64(block);
        if (await client.TryQueryAsync(query).ConfigureAwait(false) is not { } bytes)
            return null;
        var answer = new ByteReader(bytes);
        return new CountPage(
            MayScan: answer.Bool(), Last: answer.Int64(), Events: answer.Int64(), NextBlock: answer.Remaining > 0 ? answer.Int64() : null);
    }

    private static ByteWriter Begin(JournalRequest request, Subscriber subscriber, string tag)
    {
        var query = JournalClient.Begin(request);
        subscriber.Write(query);
        query.Text(tag);
        return query;
    }

    private sealed record CountPage(bool MayScan, long Last, long Events, long? NextBlock);
}
