using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Typed;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Persistence.Moves;

/// <summary>Reads the rows of all entities in a closed source, and stores them in a target. Their keys are whole.</summary>
internal static class MovedRows
{
    /// <summary>The rows that no entity owns come before this key. The target makes its own.</summary>
    private static readonly byte[] FirstKey = [JournalKeys.EntityKind, 0, 1];

    public static ReadOnlySpan<byte> Inner(byte[] key) => key.AsSpan(EntitySpace.PrefixLength(key));

    /// <summary>Answers <see cref="JournalRequest.ReadMove"/>: with a cursor a page of rows, and otherwise the group's part.</summary>
    public static void Answer(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        if (reader.Remaining == 0)
        {
            answer.Block(MoveState.In(state).Encode());
            answer.Int64(JournalCounters.Of(state).Ids);
            answer.Int64(new Receipts(state).LatestCall);
            return;
        }

        var after = reader.Block();
        var rows = state.Scan(after.IsEmpty ? FirstKey : [.. after.Span, 0], JournalKeys.All.To);
        EntityQueries.WritePage(rows.Select(row => Inner(row.Key) is [(byte)EntityRow.Token, ..] ? Receipt(row) : row), answer);

        // The erasure that its request has made comes first. An answer that is larger than a page is left out.
        KeyValuePair<byte[], byte[]> Receipt(KeyValuePair<byte[], byte[]> row) => new(
            row.Key, [.. Cells.BytesOf(Receipts.ErasureBy(state, row.Key)), .. row.Value.Length > Content.MaxInline ? [] : row.Value]);
    }

    /// <summary>Stores one row, and the shared rows that refer to it. The rows of an entity come in order, and after its events.</summary>
    public static void Put(ApplyContext context, byte[] wholeKey, byte[] value)
    {
        var space = new EntitySpace(context.State, context, wholeKey[..EntitySpace.PrefixLength(wholeKey)]);
        var key = Inner(wholeKey).ToArray();
        switch (key)
        {
            case [(byte)EntityRow.Head]:
                var head = new ByteReader(value);
                EntityHead.Read(ref head).Advance(space);       // a version is a revision of its group
                break;
            case [(byte)EntityRow.Snapshot]:
                EntitySnapshot.Decode(value).SaveTo(space);
                break;
            case [(byte)EntityRow.Token, .. var token]:
                var receipts = new Receipts(context.State);
                receipts.Add(space, new RequestId(Time: 0, BitConverter.ToUInt128(token)), value[sizeof(long)..], Cells.NumberIn(value));
                receipts.SaveTo(context.State);
                break;
            case [(byte)EntityRow.DueKey, (byte)DueKind.Inbox]:
                new Inbox(space).Announce(Parcel.Decode(WaitingRow.Decode(new Inbox(space).After(0).First().Value).Command));
                break;
            case [(byte)EntityRow.DueKey, (byte)DueKind.Effect]:
                DueList.ReviewEffects(space);
                break;
            case [(byte)EntityRow.Erasure]:     // it is open again, because an earlier copy may have brought the erased events
                space.Put(key, value);
                ErasureLedger.Add(space, Cells.NumberIn(value), context.WallTime);
                new Receipts(context.State).NoteErasure(context.State);
                break;
            default:
                space.Put(key, value);
                space.RegisterId();
                break;
        }
    }

    /// <summary>Removes some rows from a key on, the shared ones too. Returns where to continue; empty at the end.</summary>
    public static byte[] Clear(ApplyContext context, byte[] cursor)
    {
        var state = context.State;
        var rows = state.Scan(cursor is [] ? [JournalKeys.EntityKind] : cursor, JournalKeys.All.To).Take(JournalMachine.MaxSteps).ToList();
        foreach (var (key, value) in rows)
        {
            if (Inner(key) is [(byte)EntityRow.Snapshot])
                Uploads.Remove(state, EntitySnapshot.Decode(value).Content);
            state.Delete(key);
        }

        return rows.Count == JournalMachine.MaxSteps ? rows[^1].Key : [];
    }
}
