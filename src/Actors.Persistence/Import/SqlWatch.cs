namespace Actors.Persistence.Import;

/// <summary>Looks for writes to the database after the switch. A new event shows at once, and any other write at the next scan.</summary>
internal sealed class SqlWatch(SqlSource sql, TimeProvider time)
{
    private readonly Pacing _scans = new(time, TimeSpan.FromSeconds(5), factor: 200);
    private bool _hasWrites;

    public async Task<bool> HasWritesAsync(ImportState state, CancellationToken stop)
    {
        _hasWrites = _hasWrites || await sql.Events.EndAsync(stop).ConfigureAwait(false) > state.Copied;
        if (!_hasWrites && _scans.IsDue)
        {
            var start = time.GetTimestamp();
            _hasWrites = (await sql.TotalsAsync(stop).ConfigureAwait(false)).Exceeds(state.AtSwitch);
            _scans.Done(start);
        }

        return _hasWrites;
    }
}
