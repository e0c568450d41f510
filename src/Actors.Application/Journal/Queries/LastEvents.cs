namespace Actors.Persistence;

/// <summary>Finds where the last events of a journal begin, for <c>Offset.FromEnd</c>.</summary>
internal static class LastEvents
{
    /// <summary>A window with more events is halved, so that the search holds few of them.</summary>
    private const int MaxWindowEvents = 250;

    /// <summary>For each group, the places between which it has its share of the last <paramref name="count"/> events with a tag.</summary>
    /// <remarks>An empty tag means all events. Groups have no common order, so the timestamps of the events decide between them.</remarks>
    public static async Task<(long[] After, long[] Last)> FindAsync(JournalGroups groups, string tag, int count)
    {
        var tails = await Task.WhenAll(Enumerable.Range(0, groups.Count).Select(async group =>
        {
            var journal = await groups.ReaderAsync(group).ConfigureAwait(false);
            var (_, last, _) = await journal.ReadAllAsync(tag, 0, 0).ConfigureAwait(false);
            var events = new Queue<(long Place, long Time)>();
            await foreach (var stored in NewestAsync(journal, tag, last, count).ConfigureAwait(false))
                events.Enqueue((stored.Place, groups.Count == 1 ? 0 : await TimeOfAsync(journal, stored).ConfigureAwait(false)));
            return (Group: group, Last: last, Events: events);
        })).ConfigureAwait(false);

        var after = Array.ConvertAll(tails, tail => tail.Last);
        for (var left = count; left > 0 && Array.Exists(tails, tail => tail.Events.Count > 0); left--)
        {
            var newest = tails.Where(tail => tail.Events.Count > 0).MaxBy(tail => tail.Events.Peek().Time);
            after[newest.Group] = newest.Events.Dequeue().Place - 1;
        }

        return (after, Array.ConvertAll(tails, tail => tail.Last));
    }

    /// <summary>The last events up to a place, the newest first.</summary>
    /// <remarks>The store scans only forwards. So this reads ever wider windows before the end, and halves one that has too many.</remarks>
    private static async IAsyncEnumerable<StoredEvent> NewestAsync(JournalClient journal, string tag, long upper, int count)
    {
        var (width, floor) = (1L, long.MaxValue);      // the rest of a window with too many events lies above the floor
        while (count > 0 && upper > 0)
        {
            var lower = Math.Max(0, upper - width);
            var (window, seen) = (new List<StoredEvent>(), lower);
            while (seen < upper && window.Count <= Math.Min(count, MaxWindowEvents))
            {
                (var page, var last, seen) = await journal.ReadAllAsync(tag, seen, upper).ConfigureAwait(false);
                window.AddRange(page);
                upper = Math.Min(upper, last);      // an accepted loss takes places back
            }

            if (seen < upper)
            {
                floor = lower;
            }
            else
            {
                foreach (var stored in window.TakeLast(count).Reverse())
                    yield return stored;
                (count, upper) = (count - window.Count, lower);
            }

            width = upper > floor ? (upper - floor + 1) / 2 : width * 2;
        }
    }

    private static async ValueTask<long> TimeOfAsync(JournalClient journal, StoredEvent stored)
        => await journal.FindBytesAsync(stored.Event.Content with { Parts = 1 }).ConfigureAwait(false) is { } beginning
            ? PayloadCodec.TimestampOf(beginning)
            : 0;
}
