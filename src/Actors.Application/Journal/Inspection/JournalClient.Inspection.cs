using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The requests of operators.</summary>
internal sealed partial class JournalClient
{
    /// <summary>Longer names are cut, because a row must fit a page.</summary>
    private const int MaxOperatorLength = 200;

    /// <summary>Reads a page of the persistence ids with a prefix, in the order of their bytes.</summary>
    /// <param name="withAutomatic">True counts the automatic snapshots of entities too.</param>
    public async Task<IdPage> ListIdsAsync(string prefix, string after, int limit, bool onlyWithSkipped, bool withAutomatic = false)
    {
        var query = Begin(JournalRequest.ListIds, prefix);
        query.Text(after);
        query.Int32(limit);
        query.Bool(onlyWithSkipped);
        query.Bool(withAutomatic);
        var page = new ByteReader(await QueryAsync(query).ConfigureAwait(false));
        var (hasMore, ids) = (page.Bool(), new List<JournalId>());
        while (page.Remaining > 0)
            ids.Add(new JournalId(page.Text(), page.Int64(), page.Int64(), page.Int64() is >= 0 and var last ? last : null, page.Int64()));
        return new IdPage(ids, hasMore);
    }

    /// <summary>Reads all pages of <see cref="ListIdsAsync"/>.</summary>
    public async IAsyncEnumerable<IReadOnlyList<JournalId>> ListIdPagesAsync(string prefix)
    {
        const int IdsPerPage = 1_000;
        for (var after = ""; after is not null;)
        {
            var page = await ListIdsAsync(prefix, after, IdsPerPage, onlyWithSkipped: false).ConfigureAwait(false);
            yield return page.Ids;
            after = page.HasMore ? page.Ids[^1].Id : null;
        }
    }

    /// <summary>Reads a page of the snapshots of an id, the oldest first.</summary>
    public async Task<(IReadOnlyList<StoredSnapshot> Snapshots, bool HasMore)> ListSnapshotsAsync(string id, long from, int limit)
    {
        var query = Begin(JournalRequest.ListSnapshots, id);
        query.Int64(from);
        query.Int32(limit);
        var page = new ByteReader(await QueryAsync(query).ConfigureAwait(false));
        var (hasMore, snapshots) = (page.Bool(), new List<StoredSnapshot>());
        while (page.Remaining > 0)
            snapshots.Add(ReadSnapshot(ref page));
        return (snapshots, hasMore);
    }

    /// <summary>Marks an event as skipped, or takes that back. Returns false when there is no such event.</summary>
    public async Task<bool> MarkAsync(string id, long number, bool isSkipped, string by, string reason)
    {
        var command = Begin(JournalRequest.Mark, id);
        command.Int64(number);
        command.Bool(isSkipped);
        command.Text(by[..Math.Min(by.Length, MaxOperatorLength)]);
        command.Text(reason);
        return new ByteReader(await SubmitAsync(command).ConfigureAwait(false)).Bool();
    }

    /// <summary>The projections with a subscription.</summary>
    public async Task<List<EventHolder>> ListHoldersAsync()
    {
        var answer = new ByteReader(await QueryAsync(Begin(JournalRequest.ListHolders)).ConfigureAwait(false));
        List<EventHolder> holders = [];
        while (answer.Remaining > 0)
            holders.Add(new EventHolder(answer.Text(), answer.Int64(), answer.Bool()));
        return holders;
    }

    /// <summary>Removes the deleted events that are kept for a projection.</summary>
    public async Task DropKeptEventsAsync(string projection)
    {
        while (new ByteReader(await SubmitAsync(Begin(JournalRequest.DropKeptEvents, projection)).ConfigureAwait(false)).Bool())
        {
            // One command removes a limited number of events.
        }
    }
}
