namespace Actors.Persistence.Import;

/// <summary>Makes single ids in the journal equal to the database. It tries the usual case first, which reads few rows.</summary>
/// <param name="copied">Rows after this ordering are left to the copy.</param>
internal sealed class IdRepair(SqlSource sql, ImportTarget journal, long token, long copied)
{
    private const int IdsAtOnce = 8;

    public static Task ForEachAsync(IEnumerable<string> ids, Func<string, CancellationToken, ValueTask> repair, CancellationToken stop) =>
        Parallel.ForEachAsync(ids, new ParallelOptions { MaxDegreeOfParallelism = IdsAtOnce, CancellationToken = stop }, repair);

    /// <summary>Usually, the oldest events were deleted.</summary>
    public async ValueTask EventsAsync(string id, CancellationToken stop)
    {
        await sql.Events.RefuseOtherSpellingsAsync(id, stop).ConfigureAwait(false);
        var writer = new ImportWriter(journal.Client, token);
        var theirs = await sql.NumbersAsync(id, copied, stop).ConfigureAwait(false);
        var ours = await journal.SummaryAsync(id).ConfigureAwait(false);
        var left = ours with { Deleted = Math.Max(ours.Deleted, theirs.Deleted) };
        await foreach (var deleted in journal.EventsAsync(id, Math.Min(theirs.Deleted, ours.Highest)).ConfigureAwait(false))
        {
            await writer.RemoveAsync(deleted).ConfigureAwait(false);
            left = left with { Events = left.Events - 1, EventSum = left.EventSum - IdSummary.HashOfEvent(deleted.Place, deleted.Content) };
        }

        if (left.Numbers != theirs)
        {
            await writer.FlushAsync().ConfigureAwait(false);
            var pairs = Row.Pairs(sql.Events.OfIdAsync(id, theirs, copied, stop), journal.EventsAsync(id, ours.Highest), row => row.Number);
            var sum = 0L;
            await foreach (var pair in pairs.ConfigureAwait(false))
            {
                await writer.MendAsync(pair).ConfigureAwait(false);
                sum += pair.Sql is { } row ? IdSummary.HashOfEvent(row.Place, row.Content) : 0;
            }

            await writer.SetEventSumAsync(id, sum).ConfigureAwait(false);
        }

        await writer.SetNumbersAsync(id, theirs).ConfigureAwait(false);
    }

    /// <summary>Usually, a newer snapshot was saved.</summary>
    public async ValueTask SnapshotsAsync(string id, CancellationToken stop)
    {
        var writer = new ImportWriter(journal.Client, token);
        var known = await journal.Client.ListIdsAsync(id, "", 1, onlyWithSkipped: false).ConfigureAwait(false);
        var newest = known.Ids.FirstOrDefault(entry => entry.Id == id)?.Snapshot;
        await foreach (var row in sql.SnapshotsAsync(id, newest ?? -1, stop).ConfigureAwait(false))
            await writer.PutAsync(row).ConfigureAwait(false);
        await writer.FlushAsync().ConfigureAwait(false);
        if (newest is null)
            return;
        var theirs = await sql.SnapshotSummariesAsync([id], stop).ToListAsync(stop).ConfigureAwait(false);
        var ours = await journal.SummaryAsync(id).ConfigureAwait(false);
        if (theirs is not [var only] || only.Summary != ours.Snapshots)
            await AllSnapshotsAsync(id, stop).ConfigureAwait(false);
    }

    /// <summary>Compares byte for byte.</summary>
    public async ValueTask AllSnapshotsAsync(string id, CancellationToken stop)
    {
        var writer = new ImportWriter(journal.Client, token);
        var pairs = Row.Pairs(sql.SnapshotsAsync(id, -1, stop), journal.SnapshotsAsync(id), row => row.Number);
        await foreach (var pair in pairs.ConfigureAwait(false))
            await writer.MendAsync(pair).ConfigureAwait(false);
        await writer.FlushAsync().ConfigureAwait(false);
    }
}
