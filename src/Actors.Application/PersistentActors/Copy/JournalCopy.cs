using Akka;
using Akka.Actor;
using Akka.Persistence;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Actors.Persistence;

/// <summary>A journal and its snapshot store, by the paths of their settings.</summary>
/// <param name="Journal">Such as <c>akka.persistence.journal.sql</c>.</param>
/// <param name="SnapshotStore">Such as <c>akka.persistence.snapshot-store.sql</c>.</param>
public sealed record JournalPlugins(string Journal, string SnapshotStore)
{
    /// <summary>The plugins of this package.</summary>
    public static JournalPlugins Replicated { get; } = new("akka.persistence.journal.replicated", "akka.persistence.snapshot-store.replicated");
}

/// <summary>How many persistence ids a copy has read, and how many events and snapshots it has written.</summary>
public readonly record struct CopyCounts(long Ids, long Events, long Snapshots);

/// <summary>Imports persistent actors from another journal plugin, or exports them to one.</summary>
public static class JournalCopy
{
    private const int IdsAtOnce = 16;
    private const int PageEvents = 500;

    /// <summary>Copies the events of each id with their sequence numbers, and its newest snapshot. A second call copies only the events and snapshots that the target lacks.</summary>
    /// <remarks>
    /// Events that the source has deleted since an earlier copy are deleted in the target too. Offsets and the order between ids are
    /// lost, and events are read and written again with today's classes. <c>ImportFromSql</c> keeps all that.
    /// If the last event of an id is skipped, another kind of journal uses its sequence number again.
    /// An entity with waiting messages, timers or effects is refused. Receipts and automatic snapshots are not copied.
    /// <see cref="JournalMove"/> carries all that between replicated journals.
    /// </remarks>
    /// <param name="system">An actor system with the settings of all four plugins, and the serializers of the events.</param>
    /// <param name="ids">
    /// The persistence ids. For Akka.Persistence.Sql, select them from its tables of events and snapshots: its
    /// <c>CurrentPersistenceIds()</c> leaves out the actors that have only a snapshot.
    /// </param>
    /// <param name="from">The source, which is only read.</param>
    /// <param name="to">The target. No actor may use these ids there yet.</param>
    /// <param name="cancellation">Stops the copy.</param>
    /// <exception cref="InvalidOperationException">A plugin failed, or the target has other events for an id. The message names the id.</exception>
    public static Task<CopyCounts> CopyAsync(ActorSystem system, Source<string, NotUsed> ids, JournalPlugins from, JournalPlugins to, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(from);
        ArgumentNullException.ThrowIfNull(to);
        var (source, target) = (new PluginClient(system, from, cancellation), new PluginClient(system, to, cancellation));
        return ids
            .SelectAsyncUnordered(IdsAtOnce, async id =>
            {
                await source.RequireNoBacklogAsync(id).ConfigureAwait(false);
                var snapshot = await source.LoadSnapshotAsync(id).ConfigureAwait(false);     // first, so that it is not ahead of the copied events
                var events = await CopyEventsAsync(id, source, target, snapshot?.Metadata).ConfigureAwait(false);
                return (Events: events, HasSnapshot: snapshot is not null && await target.SaveIfNewerAsync(snapshot).ConfigureAwait(false));
            })
            .RunAggregate(default(CopyCounts), (sum, id) => new CopyCounts(sum.Ids + 1, sum.Events + id.Events, sum.Snapshots + (id.HasSnapshot ? 1 : 0)), system.Materializer());
    }

    private static async Task<long> CopyEventsAsync(string id, PluginClient source, PluginClient target, SnapshotMetadata? snapshot)
    {
        var (_, copied) = await target.ReplayAsync(id, 1, 0, 0).ConfigureAwait(false);
        var (oldest, highest) = await source.ReplayAsync(id, 1, long.MaxValue, 1).ConfigureAwait(false);
        if (highest == 0 && snapshot is not null)
            highest = snapshot.SequenceNr;      // the snapshot has outlived its journal, and the actor continues with its number
        if (copied > highest || (copied > 0 && await DifferAsync(id, copied, source, target).ConfigureAwait(false)))
            throw new InvalidOperationException($"'{id}' was not copied: the target has its own events for this id, up to number {copied}");

        // The actor would otherwise recover what it has deleted since an earlier copy.
        if (copied > 0 && oldest is [{ SequenceNr: > 1 and var kept }, ..])
            await target.DeleteEventsAsync(id, Math.Min(kept - 1, copied)).ConfigureAwait(false);
        if (copied > 0 && oldest is [] && snapshot is null)
            await target.DeleteSnapshotsAsync(id).ConfigureAwait(false);

        var count = 0L;
        for (var next = copied + 1; next <= highest; next += PageEvents)
        {
            if (oldest is [var first, ..])
                next = Math.Max(next, first.SequenceNr);
            var (page, _) = await source.ReplayAsync(id, next, Math.Min(next + PageEvents - 1, highest), PageEvents).ConfigureAwait(false);
            foreach (var run in Runs(page))
            {
                await target.WriteAsync(run, after: copied).ConfigureAwait(false);
                (copied, count) = (run[^1].SequenceNr, count + run.Count);
            }
        }

        if (highest > 0 && oldest.Count == 0 && count == 0)
            await target.KeepOnlyNumberAsync(id, highest, after: copied).ConfigureAwait(false);
        else if (copied < highest)
            await target.TrySkipAsync(id, highest).ConfigureAwait(false);       // the last events are marked as skipped
        return count;
    }

    private static async Task<bool> DifferAsync(string id, long number, PluginClient source, PluginClient target)
        => await source.FindAsync(id, number).ConfigureAwait(false) is { } original
            && await target.FindAsync(id, number).ConfigureAwait(false) is { } copy && !target.IsCopy(copy, original);

    /// <summary>Cuts a page where numbers are missing. Other journals have such gaps after a rejected event.</summary>
    private static IEnumerable<List<IPersistentRepresentation>> Runs(IReadOnlyList<IPersistentRepresentation> page)
    {
        if (page.GroupBy(item => item.SequenceNr).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new InvalidOperationException($"'{page[0].PersistenceId}' has several events with number {twice.Key}: copy without event adapters that split events");
        return page.Index().GroupBy(pair => pair.Item.SequenceNr - pair.Index, pair => pair.Item).Select(run => run.ToList());
    }
}
