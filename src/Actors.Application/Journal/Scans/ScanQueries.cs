using System.Text;
using Actors.Persistence.Import;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>Where a scan continues: with this event, or else with the next one in the order of ids and numbers.</summary>
internal readonly record struct ScanCursor(string Id, long Number)
{
    public static readonly ScanCursor Start = new("", 1);

    public static ScanCursor At(ReadOnlySpan<byte> id, long number) => new(Encoding.UTF8.GetString(id), number);

    public static ScanCursor? Read(ref ByteReader reader) => reader.Bool() ? new ScanCursor(reader.Text(), reader.Int64()) : null;

    public static void Write(ByteWriter writer, ScanCursor? cursor)
    {
        writer.Bool(cursor is not null);
        if (cursor is not var (id, number))
            return;
        writer.Text(id);
        writer.Int64(number);
    }
}

/// <param name="Gaps">The ids of this page with events that were removed before the subscriber could read them.</param>
/// <param name="Next">Null after the last page of the segment.</param>
/// <param name="Last">The last place of all events.</param>
internal sealed record ScanPage(IReadOnlyList<StoredEvent> Events, IReadOnlyList<string> Gaps, ScanCursor? Next, long Last)
{
    /// <summary>The size of the answer.</summary>
    public int Bytes { get; init; }
}

/// <summary>The queries with which a subscriber reads all events of a group in the store's order.</summary>
internal static class ScanQueries
{
    /// <summary>One random read from a cloud's disk takes about as long as a scan of so many events.</summary>
    private const int EventsPerLookup = 16;

    /// <summary>The place up to which a new scan reads. Null when a scan is impossible, or slower than the list.</summary>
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

    /// <inheritdoc cref="ScanPlanner.Split"/>
    public static async Task<List<ScanCursor?>> SplitAsync(JournalClient client, Subscriber subscriber, ScanCursor from, int rows)
    {
        var query = JournalClient.Begin(JournalRequest.SplitScan);
        subscriber.Write(query);
        ScanCursor.Write(query, from);
        query.Int32(rows);
        List<ScanCursor?> ends = [];
        for (var answer = new ByteReader(await client.QueryAsync(query).ConfigureAwait(false)); answer.Remaining > 0;)
            ends.Add(ScanCursor.Read(ref answer));
        return ends;
    }

    /// <summary>Reads a page of the events that the subscriber's list has up to the place <paramref name="cut"/>.</summary>
    /// <param name="until">The first event after the segment; null for the last segment.</param>
    public static async Task<ScanPage> ReadPageAsync(
        JournalClient client, Subscriber subscriber, string tag, long cut, ScanCursor from, ScanCursor? until = null)
    {
        var query = Begin(JournalRequest.ScanEvents, subscriber, tag);
        query.Int64(cut);
        ScanCursor.Write(query, from);
        ScanCursor.Write(query, until);
        var bytes = await client.QueryAsync(query).ConfigureAwait(false);
        var answer = new ByteReader(bytes);
        var last = answer.Int64();
        var next = ScanCursor.Read(ref answer);
        List<string> gaps = [];
        for (var ids = new ByteReader(answer.Block()); ids.Remaining > 0;)
            gaps.Add(ids.Text());
        List<StoredEvent> events = [];
        while (answer.Remaining > 0)
            events.Add(JournalClient.ReadEvent(answer.Text(), ref answer));
        return new ScanPage(events, gaps, next, last) { Bytes = bytes.Length };
    }

    /// <summary>Answers <see cref="JournalRequest.SplitScan"/>.</summary>
    public static void AnswerSplit(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var subscriber = Subscriber.Read(ref reader);
        var from = ScanCursor.Read(ref reader) ?? ScanCursor.Start;
        var rows = Math.Clamp(reader.Int32(), 1, JournalMachine.MaxSteps);
        var own = Subscriptions.In(state).Find(each => each.Subscriber == subscriber);
        foreach (var end in new ScanPlanner(state, subscriber.Slice, own).Split(from, rows))
            ScanCursor.Write(answer, end);
    }

    /// <summary>Answers <see cref="JournalRequest.ScanEvents"/>.</summary>
    public static void AnswerPage(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var (subscriber, tag, cut) = (Subscriber.Read(ref reader), reader.Block(), reader.Int64());
        answer.Int64(ImportCommand.CountersUnlessImporting(state).Events);
        var from = ScanCursor.Read(ref reader) ?? ScanCursor.Start;
        var until = ScanCursor.Read(ref reader);
        new ScanPageWriter(state, subscriber, tag, cut).Write(from, until, answer);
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

    // Below the level, a node may return to a release that cannot read the offset of a scan.
    // The copies of deleted events that old levels have made are only in the list.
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
