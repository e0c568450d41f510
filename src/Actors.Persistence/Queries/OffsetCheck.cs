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
        _wasEmpty |= page.Last == 0;
        if (_isValid || page.Last == 0)
            return page;
        _isValid = (offset <= page.Last && !_wasEmpty) || await journal.GivesPlacesAboveAsync(offset).ConfigureAwait(false);
        return _isValid ? page : throw new OperationFailedException(
            Outcome.Failed,
            $"the offset {offset} lies beyond the end of group '{journal.Group.Id}', so the query would skip new events. "
            + "It is an offset of another journal: start from NoOffset, and rebuild the read model");
    }
}
