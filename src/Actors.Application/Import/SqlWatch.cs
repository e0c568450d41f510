namespace Actors.Persistence.Import;

/// <summary>Looks for writes to the database after the switch. A new event shows at once, and any other write at the next scan.</summary>
internal sealed class SqlWatch(SqlSource sql, TimeProvider time)
{
    private readonly WorkPacing _scans = new(time, TimeSpan.FromSeconds(5), factor: 200);

    public async Task<bool> HasWritesAsync(ImportTarget journal, ImportState state, CancellationToken stop)
    {
        var hasNewRows = await sql.Events.EndAsync(stop).ConfigureAwait(false) > state.Copied;
        if (hasNewRows && !sql.SharesEvents)
            return true;
        if (!_scans.IsDue)
            return false;
        var start = time.GetTimestamp();
        var hasWrites = sql.SharesEvents
            ? await HasForkAsync(journal, state.Copied, stop).ConfigureAwait(false)
            : (await sql.TotalsAsync(stop).ConfigureAwait(false)).Exceeds(state.AtSwitch);
        if (hasWrites)
            return true;
        _scans.Done(start);
        return false;
    }

    /// <summary>A row does not name its plugin. So in a shared table, only an id counts that has new events on both sides.</summary>
    private async Task<bool> HasForkAsync(ImportTarget journal, long copied, CancellationToken stop)
    {
        await foreach (var id in sql.Events.IdsAfterAsync(copied, stop).ConfigureAwait(false))
        {
            var highest = await journal.Client.HighestAsync(id).ConfigureAwait(false);
            var last = await journal.Client.ReadAsync(id, highest, highest).ConfigureAwait(false);
            if (last.Events.Any(stored => stored.Place > copied))
                return true;
        }

        return false;
    }
}
