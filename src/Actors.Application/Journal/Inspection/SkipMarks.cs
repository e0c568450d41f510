using System.Buffers.Binary;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The marks with which an operator makes recoveries and queries pass over an event.</summary>
/// <remarks>
/// They follow the event in its own row. So a read needs no second look-up, and a deletion removes the reasons with the event.
/// </remarks>
internal static class SkipMarks
{
    /// <summary>An event keeps its latest marks only, so that its row still fits a page.</summary>
    public const int MaxKept = 10;

    private const int MinMarkBytes = 17;

    /// <summary>Applies <see cref="JournalRequest.Mark"/>. The answer says whether the event exists. A repeat changes nothing.</summary>
    public static void Apply(ref ByteReader reader, ApplyContext context, ByteWriter answer)
    {
        var state = context.State;
        if (state.Level < JournalMachine.SecondLevel)      // replies are replicated state, so these are the words of earlier versions
            throw new CommandRejectedException($"{(byte)JournalRequest.Mark} is not a command of this version");
        var id = reader.Block();
        var number = reader.Int64();
        var mark = new SkipMark(reader.Bool(), reader.Text(), context.Timestamp.UtcDateTime, reader.Text());
        var rows = new EventRows(state, id);
        var row = number > IdRecord.Of(state, id.Span)?.Deleted ? rows.Get(number) : default;
        answer.Bool(!row.IsEmpty);
        if (row.IsEmpty || IsSkipped(row) == mark.Skipped)
            return;

        var changed = new ByteWriter();
        changed.Raw(row.Span[..EndOfEvent(row)]);
        var marks = Of(row).Append(mark).TakeLast(MaxKept).ToList();
        changed.Int32(marks.Count);
        foreach (var kept in marks)
        {
            changed.Bool(kept.Skipped);
            changed.Text(kept.By);
            changed.Int64(kept.Time.Ticks);
            changed.Text(kept.Reason);
        }

        rows.Remove(state, number);
        state.Put(JournalKeys.Event(id.Span, number), changed.ToArray());
        Count(state, id.Span, mark.Skipped ? 1 : -1);
        HistoryChanges.OnMarked(context, id.Span);
    }

    /// <summary>The marks in the row of an event, the oldest first.</summary>
    public static IReadOnlyList<SkipMark> Of(ReadOnlyMemory<byte> row)
    {
        var reader = new ByteReader(row[EndOfEvent(row)..]);
        return Read(ref reader);
    }

    /// <summary>Reads the marks that follow an <see cref="EventRecord"/>.</summary>
    public static IReadOnlyList<SkipMark> Read(ref ByteReader reader) => reader.Remaining == 0 ? [] : ByteReader.Array(
        ref reader,
        MinMarkBytes,
        (ref ByteReader mark) => new SkipMark(mark.Bool(), mark.Text(), new DateTime(mark.Int64(), DateTimeKind.Utc), mark.Text()));

    public static bool IsSkipped(ReadOnlyMemory<byte> row) => Of(row) is [.., { Skipped: true }];

    /// <summary>How many events of an id are skipped.</summary>
    public static long CountOf(IStateReader state, ReadOnlySpan<byte> id)
        => state.Get(JournalKeys.Skipped(id)) is { } count ? BinaryPrimitives.ReadInt64LittleEndian(count) : 0;

    /// <summary>Changes the number of the skipped events of an id.</summary>
    public static void Count(IStateSpace state, ReadOnlySpan<byte> id, int change)
    {
        var count = CountOf(state, id) + change;
        if (count > 0)
            state.Put(JournalKeys.Skipped(id), EventLists.RowOf(count));
        else
            state.Delete(JournalKeys.Skipped(id));
    }

    /// <summary>Passes the place and the <see cref="EventRecord"/>. Every read of an event does this, so it allocates nothing.</summary>
    private static int EndOfEvent(ReadOnlyMemory<byte> row)
    {
        var reader = new ByteReader(row[sizeof(long)..]);
        Content.Read(ref reader);
        for (var tags = reader.Int32(); tags > 0; tags--)
            reader.Block();
        return row.Length - reader.Remaining;
    }
}
