using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>Reads the events of a slice from all groups of a journal, a little ahead of their commit.</summary>
/// <param name="start">The offset after which the events begin.</param>
/// <param name="gaps">Hears when an event is gone. No later event enters the feed before it has decided.</param>
internal sealed class EventFeed(
    ProjectionParts parts, JournalGroups journal, Subscriber subscriber, SlicePlan plan, SliceOffset start, GapCheck gaps)
{
    /// <summary>A feed without news reads again after this time. The news come from one replica, which may be behind or cut off.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private const int MaxBytes = 4 << 20;

    /// <summary>A read that has found the end of a group proves a lag of zero for this long.</summary>
    private static readonly TimeSpan EndLasts = TimeSpan.FromSeconds(5);

    /// <summary>The events of a scan wait so long for a full batch. A commit for each page would slow the scan.</summary>
    private static readonly TimeSpan ScanLinger = TimeSpan.FromMilliseconds(50);

    private static readonly DecodeEvent PassOver = (_, _, _) => [];

    private readonly Lock _lock = new();
    private readonly Lock _order = new();       // events enter the queue in the order of their offsets
    private readonly SliceScans _scans = new(parts, journal, subscriber, start, gaps);
    private readonly Queue<FeedEntry> _entries = [];
    private readonly long?[] _endSeenAt = new long?[journal.Count];     // for each group, when the last read began that has found its end
    private readonly long?[] _firstEnd = new long?[journal.Count];      // the end that its first read has found, once the feed is there
    private readonly long[] _reached = [.. start.Places];       // the places of the last entry's offset
    private volatile ScanPosition? _scan = start.Scan;
    private TaskCompletionSource? _changed;
    private Exception? _failure;
    private long _bytes;

    /// <summary>The age of the oldest event that waits. Null when the journal may have some of an unknown age.</summary>
    public TimeSpan? Lag
    {
        get
        {
            lock (_lock)
            {
                if (_entries.Count == 0)
                    return _failure is null && Array.TrueForAll(_endSeenAt, IsRecent) ? TimeSpan.Zero : null;

                // During a scan, the age of the next event says nothing about those that are left.
                var events = _entries.OfType<PendingEvent>().Where(pending => pending.Scan is null).ToList();
                if (events.Count < _entries.Count)
                    return null;

                // A silent group may have events from any time since its end was seen.
                var silent = _endSeenAt.Where((at, group) => !IsRecent(at) && events.All(pending => pending.Group != group)).ToList();
                if (silent.Contains(null))
                    return null;
                var oldest = new TimeSpan(Math.Max(0, parts.Time.GetUtcNow().UtcTicks - events.Min(pending => pending.Timestamp)));
                return silent.Select(at => parts.Time.GetElapsedTime(at!.Value)).Append(oldest).Max();
            }
        }
    }

    public void Start(CancellationToken stop)
    {
        var scanned = _scans.Groups();
        foreach (var group in Enumerable.Range(0, journal.Count).Except(scanned))
            _ = ReadAsync(group, stop);
        _ = ScanAllAsync(scanned, stop);
    }

    /// <summary>Waits for the first reads. True when they have found no event.</summary>
    public async Task<bool> IsEmptyAsync(CancellationToken stop)
    {
        await UntilAsync(() => _entries.Count > 0 || _failure is not null || !_endSeenAt.Contains(null), stop).ConfigureAwait(false);
        lock (_lock)
            return _entries.Count == 0 && _failure is null;
    }

    /// <summary>True when all events are removed that the journal had at the feed's start. False when there is other work first.</summary>
    public async Task<bool> HasCaughtUpAsync(CancellationToken stop)
    {
        await UntilAsync(() => _entries.Count > 0 || _failure is not null || !_firstEnd.Contains(null), stop).ConfigureAwait(false);
        lock (_lock)
            return _failure is null && !_firstEnd.Contains(null) && _entries.All(entry => entry.Place > _firstEnd[entry.Group]);
    }

    /// <summary>Lets <see cref="PeekAsync"/> throw.</summary>
    public void Fail(Exception failure) => Change(() => _failure ??= failure);

    /// <summary>Waits for an entry, and returns it. It stays in the feed.</summary>
    public async Task<FeedEntry> PeekAsync(CancellationToken stop)
    {
        await UntilAsync(() => _entries.Count > 0 || _failure is not null, stop).ConfigureAwait(false);
        lock (_lock)
            return _failure is null ? _entries.Peek() : throw _failure;
    }

    /// <summary>Waits briefly for more events if a scan is bringing them.</summary>
    public async Task LingerAsync()
    {
        if (_scan is null)
            return;
        using var timeout = new CancellationTokenSource(ScanLinger, parts.Time);
        await UntilAsync(() => _scan is null || _entries.Count >= parts.Settings.BatchSize || _bytes >= MaxBytes, timeout.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The first events, up to the next end of a scan. They stay in the feed.</summary>
    public PendingEvent[] FirstEvents(int limit)
    {
        lock (_lock)
            return [.. _entries.Take(limit).TakeWhile(entry => entry is PendingEvent).Cast<PendingEvent>()];
    }

    public void Remove(int count) => Change(() =>
    {
        for (var i = 0; i < count; i++)
            _bytes -= (_entries.Dequeue() as PendingEvent)?.Bytes ?? 0;
    });

    private async Task ScanAllAsync(List<int> groups, CancellationToken stop)
    {
        try
        {
            foreach (var group in groups)
            {
                if (await _scans.FindCutAsync(group, stop).ConfigureAwait(false) is { } cut)
                    await AddScanAsync(group, cut, stop).ConfigureAwait(false);
                _ = ReadAsync(group, stop);
            }
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    private async Task AddScanAsync(int group, long cut, CancellationToken stop)
    {
        var client = await journal.ReaderAsync(group).ConfigureAwait(false);     // the first write may have fixed another number of groups
        await foreach (var page in _scans.ReadAsync(group, cut, stop).ConfigureAwait(false))
        {
            await RoomAsync(stop).ConfigureAwait(false);
            await AddAsync(group, client, page, cut, stop).ConfigureAwait(false);
        }

        lock (_order)
        {
            _reached[group] = cut;
            _scan = null;
            Change(() => _entries.Enqueue(new ScanEnd(new SliceOffset([.. _reached])) { Group = group }));
        }
    }

    private async Task ReadAsync(int group, CancellationToken stop)
    {
        try
        {
            var (tag, client) = (parts.Source.TagName, await journal.ReaderAsync(group).ConfigureAwait(false));
            var listener = parts.NewsOf(client.Group).Listen(Topics.OfTag(tag), stop);
            var pace = new FeedPace(parts, client);
            _ = pace.ListenAsync(stop);
            long? firstEnd = null;
            for (var after = _reached[group]; ;)
            {
                await RoomAsync(stop).ConfigureAwait(false);
                var news = listener.NextAsync();
                stop.ThrowIfCancellationRequested();
                var askedAt = parts.Time.GetTimestamp();
                var page = await client.ReadSliceAsync(subscriber, tag, after, long.MaxValue).ConfigureAwait(false);
                await journal.ReaderAsync(group).ConfigureAwait(false);     // the first write may have fixed another number of groups
                if (page.MissesEvents)
                    await gaps.OnEventsGoneAsync(group, after, stop).ConfigureAwait(false);
                await AddAsync(group, client, page.Events, cut: null, stop).ConfigureAwait(false);
                pace.Count(page.Events.Count);
                after = page.Seen;
                firstEnd = Math.Min(firstEnd ?? long.MaxValue, page.Last);      // an accepted loss takes places back
                if (after >= firstEnd && _firstEnd[group] is null)
                    Change(() => _firstEnd[group] = firstEnd);
                if (after < page.Last)
                    continue;
                Change(() => _endSeenAt[group] = askedAt);
                if (page.Events.Count > 1)
                    await pace.PauseAsync(stop).ConfigureAwait(false);
                await news.WaitAsync(LongestWait, parts.Time, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    private bool IsRecent(long? timestamp) => timestamp is { } at && parts.Time.GetElapsedTime(at) <= EndLasts;

    /// <param name="cut">That of the page's scan; null for a page of the list.</param>
    private async ValueTask AddAsync(int group, JournalClient client, IReadOnlyList<StoredEvent> page, long? cut, CancellationToken stop)
    {
        var foreign = await parts.FindForeignAsync(journal, page.Select(stored => stored.Id)).ConfigureAwait(false);
        var found = new List<(StoredEvent, ReadOnlyMemory<byte>)>(page.Count);
        foreach (var stored in page)
        {
            // A page only refers to its large events. Together they may not fit into memory.
            if (stored.Event.Content.Parts > 0)
            {
                Add(group, found, foreign, cut);
                found.Clear();
                await RoomAsync(stop).ConfigureAwait(false);
            }

            if (await client.FindBytesAsync(stored.Event.Content).ConfigureAwait(false) is { } content)
                found.Add((stored, content));
            else if (!foreign.Contains(stored.Id))
                await gaps.OnPartsGoneAsync(group, stored, stop).ConfigureAwait(false);
        }

        Add(group, found, foreign, cut);
    }

    private void Add(int group, List<(StoredEvent Stored, ReadOnlyMemory<byte> Content)> found, IReadOnlySet<string> foreign, long? cut)
    {
        lock (_order)
        {
            Enqueue(found.ConvertAll(one =>
            {
                if (cut is null)
                    _reached[group] = one.Stored.Place;
                else
                    _scan = new ScanPosition(group, cut.Value, one.Stored.Id, one.Stored.Number);
                return Pending(group, one.Stored, one.Content, foreign.Contains(one.Stored.Id) ? PassOver : parts.Decode);
            }));
        }
    }

    private PendingEvent Pending(int group, StoredEvent stored, ReadOnlyMemory<byte> content, DecodeEvent decode)
    {
        Offset offset = _reached is [var only] ? new Sequence(only) : new GroupOffsets(_reached);
        return new PendingEvent(stored, content, offset, decode) { Group = group, Scan = _scan, IsReplay = plan.Replays(stored, group) };
    }

    private void Enqueue(List<PendingEvent> events)
    {
        events.ForEach(pending => pending.Prepare());
        Change(() =>
        {
            events.ForEach(_entries.Enqueue);
            _bytes += events.Sum(pending => pending.Bytes);
        });
    }

    private Task RoomAsync(CancellationToken stop) =>
        UntilAsync(() => _entries.Count < 2 * parts.Settings.BatchSize && _bytes < MaxBytes, stop);

    private async Task UntilAsync(Func<bool> holds, CancellationToken stop)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                stop.ThrowIfCancellationRequested();
                if (holds())
                    return;
                changed = (_changed ??= new TaskCompletionSource(JournalNews.ContinuationsOf(parts.Control))).Task;
            }

            await changed.WaitAsync(stop).ConfigureAwait(false);
        }
    }

    private void Change(Action change)
    {
        TaskCompletionSource? changed;
        lock (_lock)
        {
            change();
            (changed, _changed) = (_changed, null);
        }

        changed?.SetResult();
    }
}
