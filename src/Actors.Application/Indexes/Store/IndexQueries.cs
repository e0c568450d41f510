using System.Buffers.Binary;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>The second byte of <see cref="JournalRequest.ReadIndex"/>. The numbers are on the wire.</summary>
internal enum IndexQuery : byte
{
    Read = 1,
    Status = 2,

    /// <summary>The rows with a prefix, for marks, claims and reviews.</summary>
    Rows = 3,

    /// <summary>A page of ids in the store's order, each with what a replay needs.</summary>
    Histories = 4,
}

/// <summary>Answers the queries of <see cref="IndexJournal"/>.</summary>
internal static class IndexQueries
{
    public const string NotBegun = "its build has not begun";

    private const int MaxHistories = 500;

    /// <summary>A history with more events after its snapshot is read by itself.</summary>
    private const int MaxInlineEvents = 100;

    public static QueryReads ReadsOf(ReadOnlySpan<byte> query) => query switch
    {
        [(byte)IndexQuery.Histories, ..] => QueryReads.Scan,
        _ => QueryReads.Lookup,
    };

    public static void Answer(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var query = (IndexQuery)reader.Byte();
        var id = reader.Int64();
        var prefix = reader.Block().Span;
        switch (query)
        {
            case IndexQuery.Read:
                Read(IndexCatalog.In(state).Find(id), prefix, IndexRead.Read(ref reader), state).Write(answer);
                break;
            case IndexQuery.Status:
                answer.Block(state.Get(IndexKeys.Catalog));
                answer.Bool(IndexCatalog.In(state).Find(id) is null && IndexCommands.HasIds(state, prefix));
                answer.Int64(JournalCounters.Of(state).Ids);
                break;
            case IndexQuery.Rows:
                EntityQueries.WritePage(state.Scan([.. prefix, .. reader.Block().Span], IndexKeys.End(prefix)), answer);
                break;
            case IndexQuery.Histories:
                ReadHistories(id, prefix, from: reader.Block().Span, limit: reader.Int32(), state, answer);
                break;
            default:
                throw new CommandRejectedException($"{query} {JournalMachine.UnknownQuery}");
        }
    }

    // A start declares nothing, because a backup is restored only into an empty journal.
    private static IndexAnswer Read(IndexState? index, ReadOnlySpan<byte> idPrefix, IndexRead read, IStateReader state)
    {
        if (index is null)
            return new IndexAnswer { Trouble = IndexCommands.HasIds(state, idPrefix) ? NotBegun : "" };
        if (index.WhyIncomplete(read.AllowsStale) is { } trouble)
            return new IndexAnswer { Trouble = trouble };
        if (read.Kind is IndexReadKind.Total)
        {
            var total = read.From is [] ? index.Total : Total.In(state.Get([.. IndexKeys.Totals(index.Number), .. read.From]));
            return new IndexAnswer { Total = total };
        }

        var answer = new IndexAnswer();
        var entries = IndexKeys.Entries(index.Number);
        var rows = state.Scan([.. entries, .. read.From], [.. entries, .. read.To]);
        if (read.Kind is IndexReadKind.Rows)
        {
            answer.Fill(rows.Select(row => new IndexEntry(row.Key.AsMemory(entries.Length), row.Value.AsMemory(sizeof(long)))), read.Limit);
            return answer;
        }

        foreach (var (key, value) in rows.Take(JournalMachine.MaxSteps))
        {
            answer.Total += new Total(Rows: 1, BinaryPrimitives.ReadInt64LittleEndian(value));
            if (answer.Total.Rows == JournalMachine.MaxSteps)
                answer.Last = key.AsMemory(entries.Length);
        }

        return answer;
    }

    private static void ReadHistories(
        long id, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> from, int limit, IStateReader state, ByteWriter answer)
    {
        var catalog = IndexCatalog.In(state);
        var index = catalog.Find(id);
        var first = from.SequenceCompareTo(prefix) > 0 ? from : prefix;
        var page = new ByteWriter();
        var item = new ByteWriter();
        var left = Math.Min(limit, MaxHistories);
        var hasMore = false;
        foreach (var row in state.Scan(JournalKeys.Id(first), IndexKeys.End(JournalKeys.Id(prefix))))
        {
            hasMore = left == 0;
            if (hasMore)
                break;
            var space = EntitySpace.Of(state, row.Key.AsSpan(1));
            item.Truncate(0);
            WriteHistory(space, index is null ? null : new RowList(space, catalog).Find(index), state, item);
            hasMore = JournalMachine.IsFull(page, item.Length);
            if (hasMore)
                break;
            page.Raw(item.Written);
            left--;
        }

        answer.Bool(hasMore);
        answer.Raw(page.Written);
    }

    private static void WriteHistory(EntitySpace space, RowSet? listed, IStateReader state, ByteWriter item)
    {
        var part = new ByteWriter();
        EntityQueries.ReadStart(state, space, part);
        var start = EntityStart.Decode(part.Memory);
        item.Block(space.Id);
        item.Block(part.Written);
        item.Block(listed is null ? [] : listed.Encode().Span);

        part.Truncate(0);
        if (start.Highest - start.ReplaysAfter <= MaxInlineEvents)
            JournalMachine.ReadEventPage(
                state, space.Id.ToArray(), from: start.ReplaysAfter + 1, to: start.Highest, withSkipped: false, part);
        item.Block(JournalMachine.IsFull(item, part.Length) ? [] : part.Written);
    }
}
