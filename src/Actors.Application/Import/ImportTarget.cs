using System.Text;
using Actors.Wire;

namespace Actors.Persistence.Import;

/// <summary>Reads the journal's side of an import.</summary>
internal sealed class ImportTarget(JournalClient journal)
{
    /// <summary>So many ids are compared at once. Most databases take that many parameters.</summary>
    public const int PageIds = 500;

    private const int MaxQueryBytes = 48 << 10;

    public JournalClient Client => journal;

    public async Task<ImportState> StateAsync() =>
        ImportState.FromAnswer(await journal.QueryAsync(JournalClient.Begin(JournalRequest.ReadImport)).ConfigureAwait(false));

    public async Task<IdSummary> SummaryAsync(string id) => (await SummariesAsync([id]).ConfigureAwait(false))[0];

    public async Task<List<IdSummary>> SummariesAsync(IReadOnlyList<string> ids)
    {
        var summaries = new List<IdSummary>(ids.Count);
        while (summaries.Count < ids.Count)
        {
            var query = JournalClient.Begin(JournalRequest.ReadSummariesWithSums);
            for (var next = summaries.Count; next < ids.Count && query.Length < MaxQueryBytes; next++)
                query.Text(ids[next]);
            var answer = new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false));
            while (answer.Remaining > 0)
                summaries.Add(IdSummary.Read(ref answer));
        }

        return summaries;
    }

    /// <summary>The pages of the ids that follow one, in the order of their bytes.</summary>
    public async IAsyncEnumerable<IReadOnlyList<JournalId>> IdsAsync(string after = "")
    {
        for (var hasMore = true; hasMore;)
        {
            (var ids, hasMore) = await journal.ListIdsAsync("", after, PageIds, onlyWithSkipped: false).ConfigureAwait(false);
            if (ids.Count == 0)
                yield break;
            yield return ids;
            after = ids[^1].Id;
        }
    }

    /// <summary>The events after one place and up to another.</summary>
    public async IAsyncEnumerable<Row> EventsAsync(long after, long to)
    {
        while (after < to)
        {
            (var events, var last, after) = await journal.ReadAllAsync("", after, to).ConfigureAwait(false);
            to = Math.Min(to, last);
            foreach (var stored in events)
            {
                if (await RowOfAsync(stored).ConfigureAwait(false) is { } row)
                    yield return row;
            }
        }
    }

    /// <summary>The events of an id up to a number that is at most its highest one.</summary>
    public async IAsyncEnumerable<Row> EventsAsync(string id, long to)
    {
        await foreach (var stored in journal.ReplayAsync(id, 1, to, long.MaxValue).ConfigureAwait(false))
        {
            if (await RowOfAsync(stored).ConfigureAwait(false) is { } row)
                yield return row;
        }
    }

    public async IAsyncEnumerable<Row> SnapshotsAsync(string id)
    {
        for (var (from, hasMore) = (0L, true); hasMore;)
        {
            (var snapshots, hasMore) = await journal.ListSnapshotsAsync(id, from, JournalLimits.MaxPageRecords).ConfigureAwait(false);
            foreach (var stored in snapshots)
            {
                from = stored.Number + 1;
                if (await journal.FindBytesAsync(stored.Content).ConfigureAwait(false) is { } content)
                    yield return new Row(id, stored.Number, content) { Time = stored.Time.Ticks };
            }
        }
    }

    /// <exception cref="InvalidDataException">The journal cannot store this id.</exception>
    public static string Checked(string id) => id.Length > 0 && Encoding.UTF8.GetByteCount(id) <= JournalLimits.MaxIdBytes
        ? id
        : throw new InvalidDataException(
            $"the persistence id '{id[..Math.Min(id.Length, 32)]}' is refused: give it 1 to {JournalLimits.MaxIdBytes} bytes");

    private async ValueTask<Row?> RowOfAsync(StoredEvent stored) =>
        await journal.FindBytesAsync(stored.Event.Content).ConfigureAwait(false) is { } content
            ? new Row(stored.Id, stored.Number, content) { Place = stored.Place, Tags = stored.Event.Tags }
            : null;
}
