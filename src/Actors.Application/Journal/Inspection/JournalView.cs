using System.Runtime.CompilerServices;
using System.Text;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Storage;
using Actors.Wire;
using Akka.Configuration;

namespace Actors.Persistence;

/// <summary>Shows operators the records of one journal, over all its groups. It loads no type of the application.</summary>
/// <remarks>Each call throws <see cref="OperationFailedException"/> when a group refuses it or does not answer.</remarks>
internal sealed class JournalView(JournalGroups groups, IReadOnlyList<string> plugins)
{
    /// <summary>A page ends when this many bytes were read for it.</summary>
    private const int PageBytes = 1 << 20;

    /// <summary>Content with more parts has a payload that is too large for a page.</summary>
    private const int MaxListedParts = (JournalLimits.MaxListedPayloadBytes / Uploads.PartBytes) + 1;

    /// <summary>The names of the journal's groups. The first one names the journal.</summary>
    public IReadOnlyList<string> Groups => groups.Names;

    /// <summary>The ids of the journal plugins and snapshot stores that keep their data here.</summary>
    public IReadOnlyList<string> Plugins => plugins;

    /// <summary>The persistence ids with a prefix that come after an id, in the order of their UTF-8 bytes.</summary>
    /// <param name="withAutomatic">False saves a look-up for each id, and leaves out the automatic snapshots of entities.</param>
    public async Task<IdPage> IdsAsync(
        string prefix, string after, int limit, bool onlyWithSkipped, CancellationToken cancellation, bool withAutomatic = true)
    {
        var pages = await Task.WhenAll(Enumerable.Range(0, groups.Count).Select(async group =>
        {
            var journal = await ReaderAsync(group).ConfigureAwait(false);
            return await journal.ListIdsAsync(prefix, after, limit, onlyWithSkipped, withAutomatic).ConfigureAwait(false);
        })).WaitAsync(cancellation).ConfigureAwait(false);

        // After the end of a group's page, that group may have ids that were not read. So the merged page ends there too.
        var ends = pages.Where(page => page.HasMore).Select(page => page.Ids[^1].Id).ToHashSet();
        var all = pages.SelectMany(page => page.Ids).OrderBy(entry => Encoding.UTF8.GetBytes(entry.Id), BytesComparer.Instance).ToList();
        var complete = ends.Count == 0 ? all.Count : all.FindIndex(entry => ends.Contains(entry.Id)) + 1;
        return new IdPage(all[..Math.Min(complete, limit)], ends.Count > 0 || all.Count > limit);
    }

    /// <summary>The projections that read the journal, each once for each group.</summary>
    public async Task<IReadOnlyList<EventHolder>> HoldersAsync()
    {
        var lists = await Task.WhenAll(Enumerable.Range(0, groups.Count).Select(async group =>
        {
            var journal = await ReaderAsync(group).ConfigureAwait(false);
            return await journal.ListHoldersAsync().ConfigureAwait(false);
        })).ConfigureAwait(false);
        return [.. lists.SelectMany(list => list)];
    }

    /// <summary>Removes the deleted events that are kept for a projection. It then says that it has missed them.</summary>
    public async Task DropKeptEventsAsync(string projection)
    {
        for (var group = 0; group < groups.Count; group++)
        {
            var journal = await ReaderAsync(group).ConfigureAwait(false);
            await journal.DropKeptEventsAsync(projection).ConfigureAwait(false);
        }
    }

    /// <summary>The events or snapshots of an id from a sequence number on. Skipped events are among them.</summary>
    public async Task<RecordPage> RecordsAsync(RecordKind kind, string id, long from, int limit, CancellationToken cancellation)
    {
        var journal = await ReaderAsync(groups.IndexOf(id)).ConfigureAwait(false);
        var (rows, next) = await RowsAsync(journal, kind, id, from, limit).ConfigureAwait(false);
        var (records, bytes) = (new List<JournalRecord>(), 0L);
        foreach (var row in rows)
        {
            cancellation.ThrowIfCancellationRequested();
            if (records.Count == limit || bytes >= PageBytes)
                return new RecordPage(records, row.Record.Number);
            bytes += row.Content.Bytes.Length + (Math.Min(row.Content.Parts, MaxListedParts) * Uploads.PartBytes);
            if (await OpenAsync(journal, kind, row).ConfigureAwait(false) is var (record, _))
                records.Add(record);
        }

        return new RecordPage(records, next);
    }

    /// <summary>The payload of an event or snapshot of any size; null when there is no such record.</summary>
    public async Task<PayloadParts?> PayloadAsync(RecordKind kind, string id, long number, CancellationToken cancellation)
    {
        var journal = await ReaderAsync(groups.IndexOf(id)).ConfigureAwait(false);
        if (await RowAsync(journal, kind, id, number).ConfigureAwait(false) is not { } row
            || await OpenAsync(journal, kind, row).ConfigureAwait(false) is not var (record, beginning))
        {
            return null;
        }

        return new PayloadParts(record.Size, PartsAsync(cancellation));

        async IAsyncEnumerable<ReadOnlyMemory<byte>> PartsAsync([EnumeratorCancellation] CancellationToken stop)
        {
            yield return beginning;
            for (var part = 1; beginning.Length < record.Size && part < row.Content.Parts; part++)
            {
                stop.ThrowIfCancellationRequested();
                yield return await journal.FindPartAsync(row.Content, part).ConfigureAwait(false)
                    ?? throw new OperationFailedException(Outcome.Failed, $"record {number} of '{id}' was deleted while it was read");
            }
        }
    }

    /// <summary>Marks an event as skipped, or takes that back. Returns its marks; null when there is no such event.</summary>
    public async Task<IReadOnlyList<SkipMark>?> MarkAsync(
        string id, long number, bool isSkipped, string by, string reason, CancellationToken cancellation)
    {
        var journal = await ReaderAsync(groups.IndexOf(id)).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        return await journal.MarkAsync(id, number, isSkipped, by, reason).ConfigureAwait(false)
            ? (await RowAsync(journal, RecordKind.Event, id, number).ConfigureAwait(false))?.Record.Marks
            : null;
    }

    /// <summary>One page of the group, and the number at which its next one begins.</summary>
    private static async Task<(IEnumerable<Row> Rows, long? Next)> RowsAsync(
        JournalClient journal, RecordKind kind, string id, long from, int limit)
    {
        if (kind is RecordKind.Snapshot)
        {
            var (snapshots, hasMore) = await journal.ListSnapshotsAsync(id, from, limit).ConfigureAwait(false);
            long? end = hasMore ? snapshots[^1].Number + 1 : null;
            var rows = snapshots.Select(Row.Of);
            var automatic = (await journal.Entities.ReadStartAsync(id).ConfigureAwait(false)).Snapshot;
            if (automatic is not null && automatic.Number >= from && automatic.Number < (end ?? long.MaxValue))
                rows = rows.Append(Row.Of(automatic));

            // A number names one record, so an ordinary actor's snapshot hides the automatic one of the same event.
            return (rows.DistinctBy(row => row.Record.Number).OrderBy(row => row.Record.Number), end);
        }

        var highest = await journal.HighestAsync(id).ConfigureAwait(false);
        var (events, next) = await journal.ReadAsync(id, from, highest, withSkipped: true).ConfigureAwait(false);
        return (events.Select(Row.Of), next <= highest ? next : null);
    }

    private static async Task<Row?> RowAsync(JournalClient journal, RecordKind kind, string id, long number)
        => (await RowsAsync(journal, kind, id, number, 1).ConfigureAwait(false)).Rows.FirstOrDefault(row => row.Record.Number == number);

    /// <summary>Reads the content of a row, or the first and last part of a large one. Null when it was deleted meanwhile.</summary>
    /// <returns>The record, and its whole payload or the share of the first part.</returns>
    private static async Task<(JournalRecord Record, ReadOnlyMemory<byte> Beginning)?> OpenAsync(
        JournalClient journal, RecordKind kind, Row row)
    {
        var (content, isWhole) = (row.Content, row.Content.Parts <= MaxListedParts);
        if (await journal.FindBytesAsync(isWhole ? content : content with { Parts = 1 }).ConfigureAwait(false) is not { } bytes)
            return null;
        var unread = 0L;
        if (!isWhole)
        {
            if (await journal.FindPartAsync(content, content.Parts - 1).ConfigureAwait(false) is not { } last)
                return null;
            unread = ((content.Parts - 2L) * Uploads.PartBytes) + last.Length;
        }

        var (record, payload) = Describe(kind, row.Record, bytes);
        record = record with { Size = payload.Length + unread };
        return (isWhole && record.Size <= JournalLimits.MaxListedPayloadBytes ? record with { Payload = payload } : record, payload);
    }

    /// <summary>Adds the fields before the payload. A damaged record is shown too, because an operator may look for it.</summary>
    private static (JournalRecord Record, ReadOnlyMemory<byte> Payload) Describe(
        RecordKind kind, JournalRecord record, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var reader = new ByteReader(bytes);
            var described = record;
            if (kind is RecordKind.Event)
            {
                var (ticks, writer, manifest) = PayloadCodec.ReadEventHeader(ref reader);
                DateTime? time = ticks >= 0 && ticks <= DateTime.MaxValue.Ticks ? new DateTime(ticks, DateTimeKind.Utc) : null;
                described = record with { Time = time, AdapterManifest = manifest, Context = PayloadCodec.SplitWriter(writer).Context };
            }

            var (serializer, type) = PayloadCodec.ReadPayloadHeader(ref reader);
            return (described with { Serializer = serializer, Manifest = type }, bytes[^reader.Remaining..]);
        }
        catch (MalformedException)
        {
            return (record, bytes);
        }
    }

    private async ValueTask<JournalClient> ReaderAsync(int group)
    {
        try
        {
            return await groups.UngatedAsync(group).ConfigureAwait(false);
        }
        catch (ConfigurationException e)
        {
            throw new OperationFailedException(Outcome.Failed, e.Message);
        }
    }

    /// <summary>What a row says about a record before its content is read.</summary>
    private sealed record Row(JournalRecord Record, Content Content)
    {
        public static Row Of(StoredEvent stored)
            => new(new JournalRecord(stored.Number, 0, null) { Tags = stored.Event.Tags, Marks = stored.Marks }, stored.Event.Content);

        public static Row Of(StoredSnapshot stored)
            => new(new JournalRecord(stored.Number, 0, null) { Time = stored.Time }, stored.Content);

        public static Row Of(EntitySnapshot stored) => new(new JournalRecord(stored.Number, Size: 0, Payload: null), stored.Content);
    }
}
