using System.Text;

namespace Actors.Persistence.Moves;

/// <summary>Gives a target the events, marks and snapshots that it lacks, as they are stored, and repeats the deletions.</summary>
/// <remarks>While the source is open, a pass may miss what changes meanwhile. The next one brings that.</remarks>
internal sealed class HistoryCopy(JournalGroups source, JournalGroups target, long run)
{
    private const int IdsAtOnce = 256;
    private const int PageItems = 1_000;

    private static readonly JournalId NoCopy = new(Id: "", Highest: 0, DeletedTo: 0, Snapshot: null, Skipped: 0);

    private readonly JournalClient[] _writers =
        [.. target.Unchecked.Select(each => new JournalClient(each.Group, each.Time, each.Patience) { MoveRun = run })];

    public async Task RunAsync(CancellationToken cancellation)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = IdsAtOnce, CancellationToken = cancellation };
        foreach (var group in source.Unchecked)
        {
            await Parallel.ForEachAsync(ChangedIdsAsync(group), options, (pair, stop) => CopyAsync(group, pair.Original, pair.Copy, stop))
                .ConfigureAwait(false);
        }
    }

    private static async IAsyncEnumerable<JournalId> IdsAsync(JournalClient group)
    {
        await foreach (var page in group.ListIdPagesAsync(prefix: "").ConfigureAwait(false))
        {
            foreach (var id in page)
                yield return id;
        }
    }

    private static async Task<List<StoredSnapshot>> SnapshotsAsync(JournalClient group, JournalId id)
    {
        List<StoredSnapshot> all = [];
        for (var hasMore = id.Snapshot is not null; hasMore;)
        {
            var from = all.Count == 0 ? 0 : all[^1].Number + 1;
            var page = await group.ListSnapshotsAsync(id.Id, from, PageItems).ConfigureAwait(false);
            all.AddRange(page.Snapshots);
            hasMore = page.HasMore;
        }

        return all;
    }

    private static async Task CopySnapshotsAsync(JournalClient from, JournalId original, JournalClient to, JournalId copy)
    {
        var originals = await SnapshotsAsync(from, original).ConfigureAwait(false);
        var copies = await SnapshotsAsync(to, copy).ConfigureAwait(false);
        foreach (var number in copies.Select(each => each.Number).Except(originals.Select(each => each.Number)))
        {
            var range = JournalMachine.AnySnapshot with { MinNumber = number, MaxNumber = number };
            await to.DeleteSnapshotsAsync(copy.Id, range).ConfigureAwait(false);
        }

        foreach (var snapshot in originals.ExceptBy(copies.Select(each => (each.Number, each.Time)), each => (each.Number, each.Time)))
        {
            if (await from.FindBytesAsync(snapshot.Content).ConfigureAwait(false) is { } bytes)
                await to.SaveSnapshotAsync(copy.Id, snapshot.Number, snapshot.Time, bytes).ConfigureAwait(false);
        }
    }

    /// <summary>Cuts a page where numbers are missing, and before each event in parts, so that few of those are in memory.</summary>
    private static List<List<StoredEvent>> Runs(IEnumerable<StoredEvent> events)
    {
        List<List<StoredEvent>> runs = [];
        foreach (var stored in events)
        {
            if (runs.Count == 0 || runs[^1][^1].Number + 1 != stored.Number || stored.Event.Content.Upload != 0)
                runs.Add([]);
            runs[^1].Add(stored);
        }

        return runs;
    }

    private static async Task CopyEventsAsync(
        JournalClient from, JournalId original, JournalClient to, JournalId copy, CancellationToken cancellation)
    {
        var id = original.Id;
        var copied = copy.Highest;
        var mayHaveNewMarks = original.Skipped + copy.Skipped > 0;
        for (var next = mayHaveNewMarks ? 1 : copied + 1; next <= original.Highest;)
        {
            cancellation.ThrowIfCancellationRequested();
            var page = await from.ReadAsync(id, next, original.Highest, withSkipped: true).ConfigureAwait(false);
            foreach (var run in Runs(page.Events.Where(stored => stored.Number > copy.Highest)))
            {
                if (await from.FindBytesAsync(run[0].Event.Content).ConfigureAwait(false) is not { } first)
                    return;     // it was deleted meanwhile
                if (run[0].Number > copied + 1)
                    await to.SkipAsync(id, run[0].Number - 1).ConfigureAwait(false);
                var events = run.Select((stored, index) => (index == 0 ? first : stored.Event.Content.Bytes, stored.Event.Tags));
                await to.WriteAsync(id, run[0].Number, [.. events]).ConfigureAwait(false);
                copied = run[^1].Number;
            }

            foreach (var stored in page.Events)
            {
                if (stored.Marks is [.., var mark])
                    await to.MarkAsync(id, stored.Number, mark.Skipped, mark.By, mark.Reason).ConfigureAwait(false);
            }

            next = page.Next;
        }

        if (copied < original.Highest)
            await to.SkipAsync(id, original.Highest).ConfigureAwait(false);
    }

    /// <summary>All groups list their ids in the order of their bytes, so an unchanged id costs no request of its own.</summary>
    private async IAsyncEnumerable<(JournalId Original, JournalId Copy)> ChangedIdsAsync(JournalClient group)
    {
        var copies = target.Unchecked.Select(each => IdsAsync(each).GetAsyncEnumerator()).ToList();
        await foreach (var original in IdsAsync(group).ConfigureAwait(false))
        {
            var listed = copies[target.IndexOf(original.Id)];
            var hasMore = true;
            while (hasMore && Precedes(listed.Current?.Id, original.Id))
                hasMore = await listed.MoveNextAsync().ConfigureAwait(false);
            var copy = listed.Current?.Id == original.Id ? listed.Current : NoCopy with { Id = original.Id };
            var isSame = original is { Snapshot: null, Skipped: 0 } && original == copy;
            if (!isSame)
                yield return (original, copy);
        }

        static bool Precedes(string? id, string other) =>
            id is null || Encoding.UTF8.GetBytes(id).SequenceCompareTo(Encoding.UTF8.GetBytes(other)) < 0;
    }

    private async ValueTask CopyAsync(JournalClient from, JournalId original, JournalId copy, CancellationToken cancellation)
    {
        var to = _writers[target.IndexOf(original.Id)];
        if (Math.Min(original.DeletedTo, copy.Highest) > copy.DeletedTo)
            await to.DeleteAsync(original.Id, original.DeletedTo).ConfigureAwait(false);
        await CopyEventsAsync(from, original, to, copy, cancellation).ConfigureAwait(false);
        await CopySnapshotsAsync(from, original, to, copy).ConfigureAwait(false);
    }
}
