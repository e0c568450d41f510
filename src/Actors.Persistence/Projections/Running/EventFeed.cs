using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>Reads the events of a slice from all groups of a journal, a little ahead of their commit.</summary>
/// <param name="reached">For each group, the place after which the events begin.</param>
/// <param name="onMissed">Called when an event is gone. No later event enters the feed before it has ended.</param>
internal sealed class EventFeed(
    ProjectionParts parts, JournalGroups journal, Subscriber subscriber, SlicePlan plan, long[] reached, Func<Task> onMissed)
{
    private const int MaxBytes = 4 << 20;

    /// <summary>The pause of a feed that keeps up with a busy journal. Each batch costs a read and a commit, however small it is.</summary>
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly Lock _order = new();       // events enter the queue in the order of their offsets
    private readonly Queue<PendingEvent> _events = [];
    private TaskCompletionSource? _changed;
    private Exception? _failure;
    private long _bytes;
    private int _groupsAtEnd;       // those that have been read to their end at least once

    /// <summary>The <see cref="PendingEvent.Timestamp"/> of the next event; null when none waits.</summary>
    public long? WaitsSince
    {
        get
        {
            lock (_lock)
                return _events.TryPeek(out var next) ? next.Timestamp : null;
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
        await UntilAsync(() => _events.Count > 0 || _failure is not null || _groupsAtEnd == journal.Count, stop).ConfigureAwait(false);
        lock (_lock)
            return _events.Count == 0 && _failure is null;
    }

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
            for (var (after, wasAtEnd) = (reached[group], false); ;)
            {
                await RoomAsync(stop).ConfigureAwait(false);
                var news = listener.NextAsync();
                stop.ThrowIfCancellationRequested();
                var page = await client.ReadSliceAsync(subscriber, tag, after, long.MaxValue).ConfigureAwait(false);
                await journal.ReaderAsync(group).ConfigureAwait(false);     // the first write may have fixed another number of groups
                if (page.MissesEvents)
                    await MissedAsync(stop).ConfigureAwait(false);
                await AddAsync(group, client, page.Events, stop).ConfigureAwait(false);
                after = page.Seen;
                if (after < page.Last)
                    continue;
                if (!wasAtEnd)
                    Change(() => _groupsAtEnd++);
                wasAtEnd = true;
                if (page.Events.Count > 1)
                    await parts.PauseAsync(BusyPause, stop).ConfigureAwait(false);
                await news.ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            Change(() => _failure ??= e);
        }
    }

    // A feed that was stopped may be behind its successor, and misses only what that one has committed.
    private Task MissedAsync(CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        return onMissed();
    }

    private async ValueTask AddAsync(int group, JournalClient client, IReadOnlyList<StoredEvent> page, CancellationToken stop)
    {
        var found = new List<(StoredEvent, ReadOnlyMemory<byte>)>(page.Count);
        foreach (var stored in page)
        {
            // A page only refers to its large events. Together they may not fit into memory.
            if (stored.Event.Content.Parts > 0)
            {
                Add(group, found);
                found.Clear();
                await RoomAsync(stop).ConfigureAwait(false);
            }

            if (await client.FindBytesAsync(stored.Event.Content).ConfigureAwait(false) is { } content)
                found.Add((stored, content));
            else
                await MissedAsync(stop).ConfigureAwait(false);
        }

        Add(group, found);
    }

    private void Add(int group, List<(StoredEvent Stored, ReadOnlyMemory<byte> Content)> found)
    {
        lock (_order)
        {
            var events = found.ConvertAll(one =>
            {
                reached[group] = one.Stored.Place;
                Offset offset = reached is [var only] ? new Sequence(only) : new GroupOffsets(reached);
                return new PendingEvent(one.Stored, one.Content, offset, parts.Decode) { IsReplay = plan.Replays(one.Stored, group) };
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
