using System.Data.Common;
using Actors.Hosting.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Timing;

namespace Actors.Persistence.Projections;

/// <summary>Waits until a projection has committed the events that a persistence id has stored so far.</summary>
/// <remarks>It reads the offset in the target, so it works on each node. The journal says if an event follows that offset.</remarks>
internal static class ProjectionWait
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    private static readonly Backoff Backoff = new(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(100));

    /// <inheritdoc cref="RunAsync(ProjectionParts, Task{JournalGroups}, string, TimeSpan, CancellationToken)" path="/exception"/>
    public static Task RunAsync(ProjectionParts parts, string id, TimeSpan timeout, CancellationToken cancellation) =>
        RunAsync(parts, storedIn: parts.Journal, id, timeout, cancellation);

    /// <param name="storedIn">The journal of the id.</param>
    /// <exception cref="OperationFailedException">The time is up.</exception>
    /// <exception cref="InvalidOperationException">The projection does not read this persistence id.</exception>
    public static async Task RunAsync(
        ProjectionParts parts, Task<JournalGroups> storedIn, string id, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            var waiting = UntilCommittedAsync(parts, id, storedIn, timeout, cancellation);
            await waiting.WaitAsync(timeout, parts.Time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new OperationFailedException(
                Outcome.Unavailable,
                $"projection '{parts.Name}' has not caught up within {timeout.TotalSeconds} s: 'actors projections' shows its lag");
        }
    }

    private static InvalidOperationException NotRead(ProjectionParts parts, string why) =>
        new($"projection '{parts.Name}' does not read this entity, {why}: wait at one that it reads");

    /// <summary>False when that cannot be known: the id has no events yet, or has deleted some.</summary>
    private static async Task<bool> LacksTagAsync(JournalClient client, string id, string tag, Action requireTime)
    {
        // The newest events come first, because the caller's own write usually has the tag.
        var highest = await client.HighestAsync(id).ConfigureAwait(false);
        for (var (to, width) = (highest, 1L); to > 0; to -= width, width *= 2)
        {
            for (var next = Math.Max(1, to - width + 1); next <= to;)
            {
                requireTime();
                var (events, after) = await client.ReadAsync(id, next, to, withSkipped: true).ConfigureAwait(false);
                var hasAll = events.Count > 0 && events.Count == after - next;
                if (!hasAll || events.Any(stored => stored.Event.Tags.Contains(tag)))
                    return false;
                next = after;
            }
        }

        return highest > 0;
    }

    private static async Task UntilCommittedAsync(
        ProjectionParts parts, string id, Task<JournalGroups> storedIn, TimeSpan timeout, CancellationToken stop)
    {
        var start = parts.Time.GetTimestamp();
        var journal = await parts.Journal.WaitAsync(stop).ConfigureAwait(false);
        if ((await storedIn.WaitAsync(stop).ConfigureAwait(false)).Names[0] != journal.Names[0])
            throw NotRead(parts, "which is in another journal");
        if ((await parts.FindForeignAsync(journal, [id]).ConfigureAwait(false)).Contains(id))
            throw NotRead(parts, $"which is of another class, or has another persistence id than '{id}'");
        var (group, client) = (journal.IndexOf(id), await journal.ReaderAsync(id).ConfigureAwait(false));
        var (slice, tag) = (IdSlice.Of(id, parts.Settings.Slices), parts.Source.TagName);
        if (tag.Length > 0 && await LacksTagAsync(client, id, tag, RequireTime).ConfigureAwait(false))
            throw NotRead(parts, $"because none of its events has the tag '{tag}'");
        var last = (await client.ReadAllAsync(tag, 0, 0).ConfigureAwait(false)).Last;
        var awaited = 0L;       // the place of an event that the slice was seen to lack
        for (var pause = Backoff.First; ; pause = Backoff.Next(pause))
        {
            RequireTime();
            var progress = await ProgressAsync(parts, slice, journal, group, stop).ConfigureAwait(false);
            if (progress is var (subscriber, places) && places[group] >= awaited)
            {
                if (await NextPlaceAsync(subscriber, places[group]).ConfigureAwait(false) is { } next)
                    awaited = next;
                else if (places[group] <= last || await journal.HasReachedAsync(places).ConfigureAwait(false))
                    return;     // otherwise the offset is of another journal
            }

            if (parts.Time.GetElapsedTime(start) > FeedPace.ShortPause)
                _ = client.Waiters.GiveAsync();
            await parts.Time.PauseAsync(pause, stop).ConfigureAwait(false);
        }

        void RequireTime()
        {
            stop.ThrowIfCancellationRequested();
            if (timeout != Timeout.InfiniteTimeSpan && parts.Time.GetElapsedTime(start) > timeout)
                throw new TimeoutException();
        }

        async Task<long?> NextPlaceAsync(Subscriber subscriber, long after)
        {
            while (after < last)
            {
                RequireTime();
                var page = await client.ReadSliceAsync(subscriber, tag, after, last).ConfigureAwait(false);
                if (page.Events.FirstOrDefault(stored => stored.Id == id) is { } own)
                    return own.Place;
                (after, last) = (page.Seen, Math.Min(last, page.Last));      // an accepted loss takes places back
            }

            return null;
        }
    }

    /// <returns>Null while the projection has no offset that fits this program, or a scan has yet to pass the group.</returns>
    private static async Task<(Subscriber, long[])?> ProgressAsync(
        ProjectionParts parts, IdSlice slice, JournalGroups journal, int group, CancellationToken stop)
    {
        var record = (await parts.AskAsync(new ControlRequest.Look(parts.Name)).ConfigureAwait(false)).Record;
        if (record is not { IsClearing: false } || record.Shape != parts.Shape)
            return null;
        string offset;
        try
        {
            offset = await parts.Target.ReadOffsetAsync(parts.Name, slice.Index, stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationFailedException or DbException)
        {
            // The target is away. What the slice has reported is older, but true.
            offset = record.Slices[slice.Index].Report?.Offset ?? "";
        }

        if (record.Start is null && parts.Settings.StartFrom is StartFrom.Now && offset.Length == 0)
            return null;
        var (places, scan) = new SlicePlan(parts, record, ProjectionHistory.None).StartAfter(offset, journal);
        if (places.Length != journal.Count || (scan is not null && places[group] == 0))
            return null;
        return (new Subscriber(parts.Name, record.Generation, slice), places);
    }
}
