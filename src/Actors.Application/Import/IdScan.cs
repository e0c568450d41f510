namespace Actors.Persistence.Import;

/// <summary>Scans each table once, and finds the ids that have another <see cref="IdSummary"/> in the journal.</summary>
/// <remarks>This finds what leaves no new ordering: late commits, replaced rows, deletions, and all changes of snapshots.</remarks>
internal sealed class IdScan
{
    /// <summary>Further ids are left to the next scan, so that the memory is bounded.</summary>
    private const int MaxIds = 200_000;

    private readonly SqlSource _sql;
    private readonly ImportTarget _journal;
    private readonly CancellationToken _stop;

    private IdScan(SqlSource sql, ImportTarget journal, CancellationToken stop) => (_sql, _journal, _stop) = (sql, journal, stop);

    public HashSet<string> OtherNumbers { get; } = [];

    public HashSet<string> OtherSnapshots { get; } = [];

    public SqlTotals Totals { get; private set; }

    public bool IsClean => OtherNumbers.Count + OtherSnapshots.Count == 0;

    public bool IsCut => OtherNumbers.Count == MaxIds || OtherSnapshots.Count == MaxIds;

    /// <summary>Rows after those that were copied do not count.</summary>
    public static async Task<IdScan> RunAsync(SqlSource sql, ImportTarget journal, CancellationToken stop)
    {
        var (scan, state) = (new IdScan(sql, journal, stop), await journal.StateAsync().ConfigureAwait(false));
        var numbers = new Part(ids => sql.Events.SummariesAsync(ids, state.Copied, stop), all => all.Numbers, scan.OtherNumbers);
        var snapshots = new Part(ids => sql.SnapshotSummariesAsync(ids, stop), all => all.Snapshots, scan.OtherSnapshots);
        return await sql.Timeouts.MeasureScanAsync(async () =>
        {
            await scan.CompareAsync(numbers, state.IdsWithNumbers).ConfigureAwait(false);
            await scan.CompareAsync(snapshots, state.IdsWithSnapshots).ConfigureAwait(false);
            return scan;
        }).ConfigureAwait(false);
    }

    /// <param name="expected">How many ids have this part in the journal.</param>
    private async Task CompareAsync(Part part, long expected)
    {
        List<string> onlySnapshots = [];
        await foreach (var page in part.Read(null).Chunk(ImportTarget.PageIds).ConfigureAwait(false))
        {
            var ours = await _journal.SummariesAsync([.. page.Select(theirs => theirs.Id)]).ConfigureAwait(false);
            foreach (var (theirs, own) in page.Zip(ours))
            {
                Totals = Totals.Add(theirs);
                expected -= part.Of(own) == default ? 0 : 1;
                part.Compare(theirs.Id, theirs.Summary, own);
                if ((theirs.Summary.Highest, own.Highest) is (0, 0) && onlySnapshots.Count < MaxIds)
                    onlySnapshots.Add(theirs.Id);
            }
        }

        // Not during the scan: in SQLite, a writer would wait for the scan, and this query for the writer.
        foreach (var ids in onlySnapshots.Chunk(ImportTarget.PageIds))
            await RefuseEventsOfOtherSpellingsAsync(ids).ConfigureAwait(false);
        if (expected != 0)
            await FindVanishedAsync(part).ConfigureAwait(false);
    }

    private async Task FindVanishedAsync(Part part)
    {
        await foreach (var page in _journal.IdsAsync().ConfigureAwait(false))
        {
            List<string> ids = [.. page.Select(entry => entry.Id)];
            var theirs = await part.Read(ids).ToLookupAsync(each => each.Id, cancellationToken: _stop).ConfigureAwait(false);
            foreach (var (id, own) in ids.Zip(await _journal.SummariesAsync(ids).ConfigureAwait(false)))
                part.Compare(id, theirs[id].FirstOrDefault().Summary, own);
        }
    }

    /// <summary>An id that seems to have only snapshots may have its events under another spelling.</summary>
    private async Task RefuseEventsOfOtherSpellingsAsync(string[] ids)
    {
        var found = _sql.Events.SummariesAsync(ids, long.MaxValue, _stop);
        if (!await found.AnyAsync(theirs => !ids.Contains(theirs.Id), _stop).ConfigureAwait(false))
            return;
        foreach (var id in ids)
            await _sql.Events.RefuseOtherSpellingsAsync(id, _stop).ConfigureAwait(false);
    }

    /// <summary>The part of the summaries that one table decides.</summary>
    private sealed record Part(
        Func<IReadOnlyList<string>?, IAsyncEnumerable<SqlSummary>> Read, Func<IdSummary, IdSummary> Of, HashSet<string> Differing)
    {
        public void Compare(string id, IdSummary theirs, IdSummary ours)
        {
            if (Of(theirs) != Of(ours) && Differing.Count < MaxIds)
                Differing.Add(id);
        }
    }
}
