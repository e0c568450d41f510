namespace Actors.Persistence.Import;

/// <summary>The database's side of an import. It is only read.</summary>
/// <param name="Snapshots">Null when the application keeps its snapshots elsewhere.</param>
internal sealed record SqlSource(SqlEvents Events, SqlSnapshots? Snapshots, RowRate Rate, SqlTimeouts Timeouts)
{
    /// <summary>True when a plugin that stays on SQL writes to the same table of events.</summary>
    public bool SharesEvents { get; init; }

    public bool SharesSnapshots { get; init; }

    public IAsyncEnumerable<Row> SnapshotsAsync(string id, long after, CancellationToken stop) =>
        Snapshots?.OfIdAsync(id, after, stop) ?? AsyncEnumerable.Empty<Row>();

    public IAsyncEnumerable<SqlSummary> SnapshotSummariesAsync(IReadOnlyList<string>? ids, CancellationToken stop) =>
        Snapshots?.SummariesAsync(ids, stop) ?? AsyncEnumerable.Empty<SqlSummary>();

    /// <summary>The numbers of one id, by its rows up to an ordering.</summary>
    public async Task<IdSummary> NumbersAsync(string id, long to, CancellationToken stop) =>
        (await Events.SummariesAsync([id], to, stop).FirstOrDefaultAsync(stop).ConfigureAwait(false)).Summary;

    /// <inheritdoc cref="SqlTable.RefuseStandbyAsync"/>
    public async Task RefuseStandbyAsync(CancellationToken stop)
    {
        await Events.Rows.RefuseStandbyAsync(stop).ConfigureAwait(false);
        if (Snapshots is not null)
            await Snapshots.Rows.RefuseStandbyAsync(stop).ConfigureAwait(false);
    }

    /// <summary>A shared table of snapshots does not count.</summary>
    public Task<SqlTotals> TotalsAsync(CancellationToken stop)
    {
        var events = Events.SummariesAsync(ids: null, long.MaxValue, stop);
        var all = SharesSnapshots ? events : events.Concat(SnapshotSummariesAsync(ids: null, stop));
        return Timeouts.MeasureScanAsync(() => all.AggregateAsync(default(SqlTotals), (totals, id) => totals.Add(id), stop).AsTask());
    }
}
