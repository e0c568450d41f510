using System.Runtime.CompilerServices;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Persistence.Projections;

/// <summary>Decides which groups a slice scans, and reads their events in the order of ids and numbers.</summary>
/// <param name="start">The offset at which the slice continues.</param>
internal sealed class SliceScans(ProjectionParts parts, JournalGroups journal, Subscriber subscriber, SliceOffset start, GapCheck gaps)
{
    /// <summary>The groups to scan, one after the other, because an offset has room for one scan.</summary>
    /// <remarks>An unfinished scan comes first, also if the settings have changed.</remarks>
    public List<int> Groups()
    {
        List<int> unfinished = start.Scan is { } scan ? [scan.Group] : [];
        if (parts.Settings.Order is not EventOrder.PerId)
            return unfinished;
        return [.. unfinished.Union(Enumerable.Range(0, journal.Count).Where(group => start.Places[group] == 0))];
    }

    /// <summary>The place up to which the group is scanned. Null when the slice reads the whole list instead.</summary>
    public async Task<long?> FindCutAsync(int group, CancellationToken stop)
    {
        if (UnfinishedIn(group) is { } unfinished)
            return unfinished.Cut;
        var client = await journal.ReaderAsync(group).ConfigureAwait(false);
        return await ScanQueries.FindCutAsync(client, subscriber, parts.Source.TagName, stop).ConfigureAwait(false);
    }

    /// <summary>Gives the events page by page.</summary>
    /// <exception cref="GapException">Events of the next page's ids are gone.</exception>
    public async IAsyncEnumerable<IReadOnlyList<StoredEvent>> ReadAsync(
        int group, long cut, [EnumeratorCancellation] CancellationToken stop)
    {
        var client = await journal.ReaderAsync(group).ConfigureAwait(false);
        var from = UnfinishedIn(group) is { } unfinished ? new ScanCursor(unfinished.Id, unfinished.Number + 1) : ScanCursor.Start;
        await foreach (var page in new ScanReader(client, subscriber, parts.Source.TagName, cut).ReadAsync(from).ConfigureAwait(false))
        {
            stop.ThrowIfCancellationRequested();
            if (page.Last < cut && !await client.GivesPlacesAboveAsync(cut).ConfigureAwait(false))
                throw new OperationFailedException(Outcome.Unavailable, $"group '{client.Group.Id}' has answered from a replica that lags");
            if (page.Gaps.Count > 0)
                await gaps.OnIdsIncompleteAsync(group, page.Gaps, stop).ConfigureAwait(false);
            yield return page.Events;
        }
    }

    private ScanPosition? UnfinishedIn(int group) => start.Scan?.Group == group ? start.Scan : null;
}
