using Actors.Hosting.Projections;

namespace Actors.Persistence.Projections;

/// <summary>A slice lacks deleted events, and nobody has accepted that. The message is that of <see cref="GapStop"/>.</summary>
internal sealed class GapException(string message) : Exception(message);

/// <summary>Decides whether a slice may continue although events are gone. Erased events and those of other classes are no gap.</summary>
/// <param name="onMissed">Called for each gap, also for an accepted one.</param>
internal sealed class GapCheck(ProjectionParts parts, JournalGroups journal, Subscriber subscriber, SlicePlan plan, Func<Task> onMissed)
{
    private readonly GapSearch[] _searches =
        [.. Enumerable.Range(0, journal.Count).Select(group => new GapSearch(parts, journal, group, subscriber))];

    private volatile bool _hasMissed;

    /// <summary>For a slice that begins. Its subscription knows nothing of earlier deletions.</summary>
    /// <exception cref="GapException">Events after these places are gone.</exception>
    public async Task RequireCompleteAsync(long[] places, CancellationToken stop)
    {
        for (var group = 0; group < journal.Count; group++)
        {
            if (parts.Settings.AcceptGaps || plan.AcceptedIn(group) is not null)
                return;
            if (await _searches[group].FindAsync(places[group], stop).ConfigureAwait(false) is not { } id)
                continue;

            // With StartFrom.Now, the deleted events may all lie before the beginning.
            if (places[group] == 0 || await _searches[group].HasHoleAsync(places[group], stop).ConfigureAwait(false))
                await OnGapAsync(id, isAccepted: false, stop).ConfigureAwait(false);
        }
    }

    /// <summary>The subscription has lost an event after this place.</summary>
    /// <inheritdoc cref="RequireCompleteAsync" path="/exception"/>
    public async Task OnEventsGoneAsync(int group, long after, CancellationToken stop)
    {
        var accepted = plan.AcceptedIn(group) ?? 0;
        var isAccepted = parts.Settings.AcceptGaps || (accepted > after && !await LosesEventsAsync(group, accepted).ConfigureAwait(false));
        if (isAccepted && _hasMissed)
            return;
        var from = isAccepted ? after : Math.Max(after, accepted);
        if (await _searches[group].FindAsync(from, stop).ConfigureAwait(false) is { } id)
            await OnGapAsync(id, isAccepted, stop).ConfigureAwait(false);
    }

    /// <summary>A scan has reached these ids, and finds events of each one removed.</summary>
    /// <inheritdoc cref="RequireCompleteAsync" path="/exception"/>
    public async Task OnIdsIncompleteAsync(int group, IReadOnlyList<string> ids, CancellationToken stop)
    {
        if (parts.Settings.AcceptGaps && _hasMissed)
            return;
        var own = await _searches[group].OwnAmongAsync(ids).ConfigureAwait(false);
        if (own is not [var first, ..])
            return;
        if (parts.Settings.AcceptGaps || plan.AcceptedIn(group) is not { } accepted)
        {
            await OnGapAsync(first, isAccepted: parts.Settings.AcceptGaps, stop).ConfigureAwait(false);
            return;
        }

        var losesMore = await LosesEventsAsync(group, accepted).ConfigureAwait(false);
        var unaccepted = losesMore ? await _searches[group].FindAmongAsync(own, accepted).ConfigureAwait(false) : null;
        if (unaccepted is not null || !_hasMissed)
            await OnGapAsync(unaccepted ?? first, isAccepted: unaccepted is null, stop).ConfigureAwait(false);
    }

    /// <summary>A large event was removed between the reads of its row and of its parts.</summary>
    /// <inheritdoc cref="RequireCompleteAsync" path="/exception"/>
    public async Task OnPartsGoneAsync(int group, StoredEvent stored, CancellationToken stop)
    {
        var client = await journal.ReaderAsync(group).ConfigureAwait(false);
        var isErased = stored.Number < (await client.Entities.ReadStartAsync(stored.Id).ConfigureAwait(false)).Erasure;
        var isAccepted = parts.Settings.AcceptGaps || stored.Place <= plan.AcceptedIn(group);
        if (!isErased && subscriber.Generation > 0)
            await OnGapAsync(stored.Id, isAccepted, stop).ConfigureAwait(false);
    }

    private async Task<bool> LosesEventsAsync(int group, long after)
    {
        var client = await journal.ReaderAsync(group).ConfigureAwait(false);
        return (await client.ReadSliceAsync(subscriber, parts.Source.TagName, after, after).ConfigureAwait(false)).MissesEvents;
    }

    private async Task OnGapAsync(string id, bool isAccepted, CancellationToken stop)
    {
        // A feed that was stopped may be behind its successor, and misses only what that one has committed.
        stop.ThrowIfCancellationRequested();
        await onMissed().ConfigureAwait(false);
        _hasMissed = true;
        if (isAccepted)
            return;
        var (_, end) = await LastEvents.FindAsync(journal, "", count: 0).ConfigureAwait(false);
        throw new GapException(GapStop.ErrorOf(parts.Name, string.Join('.', end), id));
    }
}
