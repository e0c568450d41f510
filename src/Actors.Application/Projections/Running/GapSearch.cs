using Actors.Wire;

namespace Actors.Persistence.Projections;

/// <summary>Searches one group of the journal for a persistence id whose deleted events a slice would have read.</summary>
/// <remarks>The journal forgets the places and tags of removed events. So an id also counts when they may have been the slice's.</remarks>
internal sealed class GapSearch(ProjectionParts parts, JournalGroups journal, int group, Subscriber subscriber)
{
    private List<string> _withKeptEvents = [];
    private long? _searchedAt;

    /// <summary>For so long after a search, only events that were kept at its time can go.</summary>
    private TimeSpan SearchLasts =>
        parts.KeepsDeletedEventsFor < Subscriptions.PurgeGrace ? parts.KeepsDeletedEventsFor : Subscriptions.PurgeGrace;

    /// <summary>Null when the slice gets all its events after this place.</summary>
    public async Task<string?> FindAsync(long after, CancellationToken stop)
    {
        var client = await journal.ReaderAsync(group).ConfigureAwait(false);
        if (_searchedAt is { } at && parts.Time.GetElapsedTime(at) < SearchLasts)
            return await FindAmongAsync(client, _withKeptEvents, after, kept: []).ConfigureAwait(false);

        var start = parts.Time.GetTimestamp();
        List<string> kept = [];
        await foreach (var page in client.ListIdPagesAsync(prefix: "").ConfigureAwait(false))
        {
            stop.ThrowIfCancellationRequested();
            var ids = await OwnAmongAsync(page.Where(each => each.DeletedTo > 0).Select(each => each.Id)).ConfigureAwait(false);
            if (await FindAmongAsync(client, ids, after, kept).ConfigureAwait(false) is { } id)
                return id;
        }

        _withKeptEvents = kept;
        _searchedAt = start;
        return null;
    }

    /// <summary>As <see cref="FindAsync"/>, for some of the slice's own ids.</summary>
    public async Task<string?> FindAmongAsync(List<string> ids, long after) =>
        await FindAmongAsync(await journal.ReaderAsync(group).ConfigureAwait(false), ids, after, kept: []).ConfigureAwait(false);

    /// <summary>Leaves out the ids that the slice does not read.</summary>
    public async Task<List<string>> OwnAmongAsync(IEnumerable<string> ids)
    {
        var own = ids.Where(MayBeOwn).ToList();
        var foreign = await parts.FindForeignAsync(journal, own).ConfigureAwait(false);
        own.RemoveAll(foreign.Contains);
        return own;
    }

    /// <summary>False when each place after this one still has its event.</summary>
    public async Task<bool> HasHoleAsync(long after, CancellationToken stop)
    {
        var client = await journal.ReaderAsync(group).ConfigureAwait(false);
        for (var end = long.MaxValue; after < end;)
        {
            stop.ThrowIfCancellationRequested();
            var (events, last, seen) = await client.ReadAllAsync("", after, end, withErasures: true).ConfigureAwait(false);
            if (events.Count < seen - after)
                return true;
            after = seen;
            end = Math.Min(end, last);
        }

        return false;
    }

    // Cluster.Sharding deletes its own events after each snapshot. They belong into no read model.
    private bool MayBeOwn(string id) => subscriber.Slice.Contains(id)
        && !id.StartsWith(AkkaInternals.ShardingActors.ShardIdPrefix, StringComparison.Ordinal)
        && !id.StartsWith(AkkaInternals.ShardingActors.CoordinatorIdPrefix, StringComparison.Ordinal);

    /// <param name="kept">Gets the ids whose deleted events are still there.</param>
    private async Task<string?> FindAmongAsync(JournalClient client, List<string> ids, long after, List<string> kept)
    {
        foreach (var some in ids.Chunk(StreamQueries.MaxIds))
        {
            var states = await StreamQueries.ReadDeletionsAsync(client, subscriber, some, after).ConfigureAwait(false);
            if (Array.IndexOf(states, DeletionState.Gone) is >= 0 and var gone)
                return some[gone];
            kept.AddRange(some.Where((_, index) => states[index] is DeletionState.Kept));
        }

        return null;
    }
}
