namespace Actors.Persistence.Import;

/// <summary>The database's side of an import. It is only read.</summary>
/// <param name="Snapshots">Null when the application keeps its snapshots elsewhere.</param>
internal sealed record SqlSource(SqlEvents Events, SqlSnapshots? Snapshots, RowRate Rate)
{
    public IAsyncEnumerable<Row> SnapshotsAsync(string id, long after, CancellationToken stop) =>
        Snapshots?.OfIdAsync(id, after, stop) ?? AsyncEnumerable.Empty<Row>();

    public IAsyncEnumerable<SqlSummary> SnapshotSummariesAsync(IReadOnlyList<string>? ids, CancellationToken stop) =>
        Snapshots?.SummariesAsync(ids, stop) ?? AsyncEnumerable.Empty<SqlSummary>();

    /// <summary>The numbers of one id, by its rows up to an ordering.</summary>
    public async Task<IdSummary> NumbersAsync(string id, long to, CancellationToken stop) =>
        (await Events.SummariesAsync([id], to, stop).FirstOrDefaultAsync(stop).ConfigureAwait(false)).Summary;

    public async Task<SqlTotals> TotalsAsync(CancellationToken stop) =>
        await Events.SummariesAsync(null, long.MaxValue, stop).Concat(SnapshotSummariesAsync(null, stop))
            .AggregateAsync(default(SqlTotals), (totals, id) => totals.Add(id), stop).ConfigureAwait(false);
}
