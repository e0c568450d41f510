namespace Actors.Persistence.Import;

/// <summary>Looks for writes to the database after the switch. A new event shows at once, and any other write at the next scan.</summary>
internal sealed class SqlWatch(SqlSource sql, TimeProvider time)
{
    private readonly WorkPacing _scans = new(time, TimeSpan.FromSeconds(5), factor: 200);

    public async Task<bool> HasWritesAsync(ImportState state, CancellationToken stop)
    {
        if (await sql.Events.EndAsync(stop).ConfigureAwait(false) > state.Copied)
            return true;
        if (!_scans.IsDue)
            return false;
        var start = time.GetTimestamp();
        if ((await sql.TotalsAsync(stop).ConfigureAwait(false)).Exceeds(state.AtSwitch))
            return true;
        _scans.Done(start);
        return false;
    }
}
