using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Typed;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>The second byte of <see cref="JournalRequest.ReadEntity"/>. The numbers are on the wire.</summary>
internal enum EntityQuery : byte
{
    Start = 1,
    Receipt = 2,
    Inbox = 3,
    Effect = 4,
    HasBacklog = 5,

    /// <summary>It names a <see cref="DueList"/> in place of a persistence id.</summary>
    Due = 6,
    Waiting = 7,
}

/// <summary>Answers the queries of <see cref="EntityJournal"/>.</summary>
internal static class EntityQueries
{
    private const int PageRows = 256;

    public static void Answer(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var query = (EntityQuery)reader.Byte();
        var subject = reader.Block().Span;
        var space = EntitySpace.Of(state, subject);
        switch (query)
        {
            case EntityQuery.Start:
                ReadStart(state, space, answer);
                if (reader.Remaining > 0)
                    TransactionRows.LeftoversOf(state, space, TermKey.Read(ref reader))?.Write(answer);
                break;
            case EntityQuery.Receipt:
                ReadReceipt(ref reader, state, space, answer);
                break;
            case EntityQuery.Inbox:
                answer.Int64(EntityHead.In(space).Version);
                WritePage(new Inbox(space).After(reader.Int64()), answer);
                break;
            case EntityQuery.Effect:
                ReadEffect(space, answer);
                break;
            case EntityQuery.HasBacklog:
                var waiting = space.Scan(RowKeys.All(RowKind.Message).From, RowKeys.All(RowKind.EffectNote).To);
                answer.Bool(!new Inbox(space).IsEmpty || waiting.Any());
                break;
            case EntityQuery.Due:
                WritePage(state.Scan([.. subject, .. reader.Block().Span, 0], [.. subject, byte.MaxValue]), answer);
                break;
            case EntityQuery.Waiting:
                WritePage(WaitingItems.Of(space, state, WaitingItems.ReadTargets(ref reader)).Skip(reader.Int32()), answer);
                break;
            default:
                throw new CommandRejectedException($"{query} {JournalMachine.UnknownQuery}");
        }
    }

    public static void ReadStart(IStateReader state, EntitySpace space, ByteWriter answer)
    {
        var record = IdRecord.Of(state, space.Id) ?? IdRecord.New;
        EntityHead.In(space).Write(answer);
        answer.Int64(record.Highest);
        answer.Int64(record.Deleted);
        answer.Int64(record.Snapshot);
        answer.Int64(SkipMarks.CountOf(state, space.Id));
        answer.Bool(!new Inbox(space).IsEmpty);
        answer.Block(EntitySnapshot.In(space)?.Encode());
        var erasure = Erasures.LastIn(space);
        answer.Int64(erasure);
        answer.Bool(erasure > 0 && Erasures.IsUnfinished(state, space.Id));
    }

    // A reply may be larger than a page.
    private static void ReadReceipt(ref ByteReader reader, IStateReader state, EntitySpace space, ByteWriter answer)
    {
        var id = RequestId.Decode(reader.Block());
        var receipt = state.Get(Receipts.KeyOf(space, id)) ?? [];
        var rest = receipt.AsSpan(Math.Clamp(reader.Int32(), 0, receipt.Length));
        answer.Int64(EntityHead.In(space).Version);
        answer.Bool(new Receipts(state).MayHaveForgotten(id));
        answer.Int32(receipt.Length);
        answer.Block(rest[..Math.Min(rest.Length, Uploads.PartBytes)]);
    }

    private static void ReadEffect(EntitySpace space, ByteWriter answer)
    {
        if (new EntityBacklog().OfferIn(space) is not { } offer)
            return;
        answer.Block(new EffectNote(offer.Id, offer.Key, offer.Trace).Encode());
        answer.Int64(offer.Version);
        answer.Int32(offer.Attempts);
        answer.Block(offer.Value);
    }

    public static void WritePage(IEnumerable<KeyValuePair<byte[], byte[]>> rows, ByteWriter answer)
    {
        var page = new ByteWriter();
        var hasMore = false;
        foreach (var (index, (key, value)) in rows.Index())
        {
            hasMore = index == PageRows || JournalMachine.IsFull(page, key.Length + value.Length);
            if (hasMore)
                break;
            page.Block(key);
            page.Block(value);
        }

        answer.Bool(hasMore);
        answer.Raw(page.Written);
    }
}
