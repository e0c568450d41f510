using System.Text;
using Actors.Persistence.IndexStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>Removes what entities have stored before their <see cref="ErasureMark"/>, during one command.</summary>
/// <remarks>A command does a limited amount of work. An erasure that needs more is unfinished, and later commands continue it.</remarks>
internal sealed class Erasures(ApplyContext context)
{
    private static readonly byte[] LastKey = EntitySpace.Key(EntityRow.Erasure);
    private static readonly byte[] Unfinished = EntitySpace.SharedKey(EntityRow.Erasing);
    private static readonly byte[] UnfinishedEnd = EntitySpace.SharedKey(EntityRow.Erasing + 1);

    private long _stepsLeft = JournalMachine.MaxSteps;

    /// <summary>The number of the entity's last mark; 0 for none.</summary>
    public static long LastIn(EntitySpace space) => space.CountAt(LastKey);

    public static bool IsUnfinished(IStateReader state, ReadOnlySpan<byte> id) => state.Get([.. Unfinished, .. id]) is not null;

    public static bool AnyUnfinished(IStateReader state) => state.Scan(Unfinished, UnfinishedEnd).Any();

    /// <summary>Call it when the mark is in its lists. From then on, no recovery gets an earlier event.</summary>
    /// <param name="time">In milliseconds since 1970.</param>
    public void Begin(EntitySpace space, long mark, long time)
    {
        if (IdRecord.Of(context.State, space.Id) is not { } record || mark > record.Highest)
            throw new CommandRejectedException($"the mark of an erasure must be an event of its commit, and event {mark} is none");
        (record with { Deleted = Math.Max(record.Deleted, mark - 1) }).Save(context.State, space.Id);
        space.Put(LastKey, Cells.BytesOf(mark));
        if (space.Level >= JournalMachine.TenthLevel)
            ErasureLedger.Add(space, mark, time);
        EntitySnapshot.Remove(space);
        Advance(space, cursor: []);
    }

    /// <summary>Erases a restored entity again, unless it has that mark already or has stored nothing.</summary>
    public void Repeat(ListedErasure erasure, long time)
    {
        var space = EntitySpace.Of(context, Encoding.UTF8.GetBytes(erasure.Id));
        var record = IdRecord.Of(context.State, space.Id);
        var hasNothing = record is null && EntityHead.In(space).Version == 0;
        if (hasNothing || LastIn(space) >= erasure.Mark)
            return;

        var row = new ByteWriter();
        var content = ErasureMark.Create(DateTimeOffset.FromUnixTimeMilliseconds(time).UtcTicks);
        new EventRecord(new Content(Upload: 0, Parts: 0, content), Tags: []).Write(row);
        var events = new ByteWriter();
        events.Int32(1);
        events.Block(row.Written);
        var reader = new ByteReader(events.Memory);
        var writes = new EventWrites(context);
        var mark = writes.Append(space.Id, record, (record?.Highest ?? 0) + 1, ref reader);
        writes.End();
        new Receipts(context.State).NoteErasure(context.State);
        IndexedCommits.OnErased(context, space);
        Begin(space, mark, time);
    }

    /// <summary>False when no erasure was unfinished.</summary>
    public bool TryContinue()
    {
        var rows = context.State.Scan(Unfinished, UnfinishedEnd).Take(JournalMachine.MaxSteps).ToList();
        foreach (var (key, cursor) in rows.TakeWhile(_ => _stepsLeft > 0))
            Advance(EntitySpace.Of(context, key.AsSpan(Unfinished.Length)), cursor);
        return rows.Count > 0;
    }

    // The entity itself drops a return or a result that waits for its handler, because it can write a line to the log.
    private static void Erase(EntitySpace space, byte[] key, byte[] value, long mark)
    {
        if (key is [(byte)EntityRow.Token, ..])
        {
            Receipts.EraseToken(space, key, mark);
            return;
        }

        var isTimer = RowKeys.KindOf(key) is RowKind.Timer;
        if (!isTimer && !Inbox.IsParcel(key))
            return;
        var row = WaitingRow.Decode(value);
        var parcel = Parcel.Decode(row.Command);
        if (!parcel.IsErasedBy(mark))
            return;
        if (isTimer)
            space.Delete(key);
        else if (parcel.Kind is ParcelKind.Timer || row.List is not BacklogList.Messages)
            new Inbox(space).Remove(key);
    }

    /// <param name="cursor">The rows of the space before this key are done.</param>
    private void Advance(EntitySpace space, byte[] cursor)
    {
        var mark = LastIn(space);
        var next = _stepsLeft > 0 && TryRemoveHistory(space.Id.ToArray(), mark) ? EraseRows(space, cursor, mark) : cursor;
        if (next is not null)
            context.State.Put([.. Unfinished, .. space.Id], next);
        else if (IsUnfinished(context.State, space.Id))
            context.State.Delete([.. Unfinished, .. space.Id]);
    }

    /// <summary>False when events or snapshots of an ordinary actor are left.</summary>
    private bool TryRemoveHistory(byte[] id, long mark)
    {
        var record = IdRecord.Of(context.State, id)!.Value;
        var events = Math.Max(0, mark - 1 - record.Removed);
        var hasMore = events > 0 && EventDeletions.Apply(context, id, mark - 1);
        if (record.Snapshot >= 0)
            hasMore |= JournalMachine.DeleteSnapshots(context, id, JournalMachine.AnySnapshot with { MaxNumber = mark - 1 });
        _stepsLeft -= hasMore ? JournalMachine.MaxSteps : events;
        return !hasMore;
    }

    /// <summary>Returns the key at which the work must continue; null at the end.</summary>
    private byte[]? EraseRows(EntitySpace space, byte[] cursor, long mark)
    {
        List<KeyValuePair<byte[], byte[]>> rows = [];
        byte[]? next = null;
        foreach (var row in space.Scan(cursor, to: null))
        {
            if (_stepsLeft <= 0 && rows.Count > 0)
            {
                next = row.Key;
                break;
            }

            _stepsLeft -= 1 + (row.Value.Length / DeletedEvent.BytesPerStep);
            rows.Add(row);
        }

        rows.ForEach(row => Erase(space, row.Key, row.Value, mark));
        return next;
    }
}
