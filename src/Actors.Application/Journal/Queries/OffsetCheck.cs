using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Persistence;

/// <summary>Reads the pages of a query from one group, and fails it if its offset lies beyond the end. It would skip new events.</summary>
/// <remarks>An empty group may still wait for a restore. A restored one may lack the offset, but gives new events higher ones.</remarks>
internal sealed class OffsetCheck(string tag, long offset)
{
    private bool _isValid = offset == 0;
    private bool _wasEmpty;

    public async Task<(IReadOnlyList<StoredEvent> Events, long Last, long Seen)> ReadAllAsync(JournalClient journal, long after, long to)
    {
        var page = await journal.ReadAllAsync(tag, after, to).ConfigureAwait(false);
        _isValid = _isValid || Has(page.Last) || await IsValidAsync(journal).ConfigureAwait(false);
        return page;
    }

    private bool Has(long last) => offset <= last && !_wasEmpty;

    /// <returns>False when that is not known yet.</returns>
    private async Task<bool> IsValidAsync(JournalClient journal)
    {
        if (await journal.GivesPlacesAboveAsync(offset).ConfigureAwait(false))
            return true;
        var last = await journal.LastPlaceAsync().ConfigureAwait(false);
        _wasEmpty |= last == 0;
        if (last is null or 0)
            return false;
        return Has(last.Value) ? true : throw new OperationFailedException(
            Outcome.Failed,
            $"the offset {offset} lies beyond the end of group '{journal.Group.Id}', so the query would skip new events. "
            + "It is an offset of another journal: start from NoOffset, and rebuild the read model");
    }
}
