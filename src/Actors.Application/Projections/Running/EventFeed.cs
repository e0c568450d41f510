using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>Reads the events of a slice from all groups of a journal, a little ahead of their commit.</summary>
/// <param name="reached">For each group, the place after which the events begin.</param>
/// <param name="gaps">Hears when an event is gone. No later event enters the feed before it has decided.</param>
internal sealed class EventFeed(
    ProjectionParts parts, JournalGroups journal, Subscriber subscriber, SlicePlan plan, long[] reached, GapCheck gaps)
{
    /// <summary>A feed without news reads again after this time. The news come from one replica, which may be behind or cut off.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private const int MaxBytes = 4 << 20;

    /// <summary>A read that has found the end of a group proves a lag of zero for this long.</summary>
    private static readonly TimeSpan EndLasts = TimeSpan.FromSeconds(5);

    private static readonly DecodeEvent PassOver = (_, _, _) => [];

    private readonly Lock _lock = new();
    private readonly Lock _order = new();       // events enter the queue in the order of their offsets
    private readonly Queue<PendingEvent> _events = [];
    private readonly long?[] _endSeenAt = new long?[journal.Count];     // for each group, when the last read began that has found its end
    private readonly long?[] _firstEnd = new long?[journal.Count];      // the end that its first read has found, once the feed is there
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
                if (_events.Count == 0)
                    return _failure is null && Array.TrueForAll(_endSeenAt, IsRecent) ? TimeSpan.Zero : null;

                // A silent group may have events from any time since its end was seen.
                var silent = _endSeenAt.Where((at, group) => !IsRecent(at) && _events.All(pending => pending.Group != group)).ToList();
                if (silent.Contains(null))
                    return null;
                var oldest = new TimeSpan(Math.Max(0, parts.Time.GetUtcNow().UtcTicks - _events.Min(pending => pending.Timestamp)));
                return silent.Select(at => parts.Time.GetElapsedTime(at!.Value)).Append(oldest).Max();
            }
        }
    }

    public void Start(CancellationToken stop)
    {
        for (var group = 0; group < journal.Count; group++)
            _ = ReadAsync(group, stop);
    }

    /// <summary>Waits for the first reads. True when they have found no event.</summary>
    public async Task<bool> IsEmptyAsync(CancellationToken stop)
    {
        await UntilAsync(() => _events.Count > 0 || _failure is not null || !_endSeenAt.Contains(null), stop).ConfigureAwait(false);
        lock (_lock)
            return _events.Count == 0 && _failure is null;
    }

    /// <summary>True when all events are removed that the journal had at the feed's start. False when there is other work first.</summary>
    public async Task<bool> HasCaughtUpAsync(CancellationToken stop)
    {
        await UntilAsync(() => _events.Count > 0 || _failure is not null || !_firstEnd.Contains(null), stop).ConfigureAwait(false);
        lock (_lock)
            return _failure is null && !_firstEnd.Contains(null) && _events.All(pending => pending.Place > _firstEnd[pending.Group]);
    }

    /// <summary>Lets <see cref="PeekAsync"/> throw.</summary>
    public void Fail(Exception failure) => Change(() => _failure ??= failure);

    /// <summary>Waits for events, and returns the first ones. They stay in the feed.</summary>
    public async Task<PendingEvent[]> PeekAsync(int limit, CancellationToken stop)
    {
        await UntilAsync(() => _events.Count > 0 || _failure is not null, stop).ConfigureAwait(false);
        lock (_lock)
            return _failure is null ? [.. _events.Take(limit)] : throw _failure;
    }

    public void Remove(int count) => Change(() =>
    {
        for (var i = 0; i < count; i++)
            _bytes -= _events.Dequeue().Bytes;
    });

    private async Task ReadAsync(int group, CancellationToken stop)
    {
        try
        {
            var (tag, client) = (parts.Source.TagName, await journal.ReaderAsync(group).ConfigureAwait(false));
            var listener = parts.NewsOf(client.Group).Listen(Topics.OfTag(tag), stop);
            var pace = new FeedPace(parts, client);
            _ = pace.ListenAsync(stop);
            long? firstEnd = null;
            for (var after = reached[group]; ;)
            {
                await RoomAsync(stop).ConfigureAwait(false);
                var news = listener.NextAsync();
                stop.ThrowIfCancellationRequested();
                var askedAt = parts.Time.GetTimestamp();
                var page = await client.ReadSliceAsync(subscriber, tag, after, long.MaxValue).ConfigureAwait(false);
                await journal.ReaderAsync(group).ConfigureAwait(false);     // the first write may have fixed another number of groups
                if (page.MissesEvents)
                    await gaps.OnEventsGoneAsync(group, after, stop).ConfigureAwait(false);
                await AddAsync(group, client, page.Events, stop).ConfigureAwait(false);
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

    private async ValueTask AddAsync(int group, JournalClient client, IReadOnlyList<StoredEvent> page, CancellationToken stop)
    {
        var foreign = await parts.FindForeignAsync(journal, page.Select(stored => stored.Id)).ConfigureAwait(false);
        var found = new List<(StoredEvent, ReadOnlyMemory<byte>)>(page.Count);
        foreach (var stored in page)
        {
            // A page only refers to its large events. Together they may not fit into memory.
            if (stored.Event.Content.Parts > 0)
            {
                Add(group, found, foreign);
                found.Clear();
                await RoomAsync(stop).ConfigureAwait(false);
            }

            if (await client.FindBytesAsync(stored.Event.Content).ConfigureAwait(false) is { } content)
                found.Add((stored, content));
            else if (!foreign.Contains(stored.Id))
                await gaps.OnPartsGoneAsync(group, stored, stop).ConfigureAwait(false);
        }

        Add(group, found, foreign);
    }

    private void Add(int group, List<(StoredEvent Stored, ReadOnlyMemory<byte> Content)> found, IReadOnlySet<string> foreign)
    {
        lock (_order)
        {
            var events = found.ConvertAll(one =>
            {
                reached[group] = one.Stored.Place;
                Offset offset = reached is [var only] ? new Sequence(only) : new GroupOffsets(reached);
                return new PendingEvent(one.Stored, one.Content, offset, foreign.Contains(one.Stored.Id) ? PassOver : parts.Decode)
                {
                    Group = group,
                    IsReplay = plan.Replays(one.Stored, group),
                };
            });
            events.ForEach(pending => pending.Prepare());
            Change(() =>
            {
                events.ForEach(_events.Enqueue);
                _bytes += events.Sum(pending => pending.Bytes);
            });
        }
    }

    private Task RoomAsync(CancellationToken stop) =>
        UntilAsync(() => _events.Count < 2 * parts.Settings.BatchSize && _bytes < MaxBytes, stop);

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
