using System.Buffers.Binary;
using Actors.Replication;

namespace Actors.Persistence;

/// <summary>The stored events of one id. Each has its place, its <see cref="EventRecord"/> and its <see cref="SkipMarks"/>.</summary>
/// <remarks>
/// Small events with neighbouring numbers share a row, a run. It grows in memory, so the store gets few rows. It has only one id, so a
/// recovery reads few rows, and a deletion rewrites at most one. Large and marked events, those of an id that writes seldom, and those
/// from before the third level have a row each.
/// </remarks>
internal struct EventRows(IStateReader state, ReadOnlyMemory<byte> id)
{
    /// <summary>Each event copies its run, and may store it again. So runs are short.</summary>
    public const int RunEvents = 8;
    public const int MaxSharedBytes = 512;

    /// <summary>Before each event of a run: its slot in one byte, and its length in two.</summary>
    private const int HeadBytes = 3;

    private (long Number, byte[]? Row) _run = (-1, null);

    /// <param name="shares">False gives the event a row of its own.</param>
    public static void Add(IStateSpace state, ReadOnlySpan<byte> id, long number, long place, ReadOnlySpan<byte> record, bool shares)
    {
        var length = sizeof(long) + record.Length;
        shares &= length <= MaxSharedBytes;
        var key = shares ? JournalKeys.Run(id, RunOf(number)) : JournalKeys.Event(id, number);
        var before = (shares && SlotOf(number) > 0 ? state.Get(key) : null) ?? [];
        var row = new byte[shares ? before.Length + HeadBytes + length : length];
        if (shares)
        {
            before.CopyTo(row, 0);
            row[before.Length] = SlotOf(number);
            BinaryPrimitives.WriteUInt16LittleEndian(row.AsSpan(before.Length + 1), (ushort)length);
        }

        BinaryPrimitives.WriteInt64LittleEndian(row.AsSpan(^length), place);
        record.CopyTo(row.AsSpan(^record.Length));
        state.Put(key, row);
    }

    /// <returns>Empty if there is no such event.</returns>
    public ReadOnlyMemory<byte> Get(long number) => InRun(number) is { IsEmpty: false } shared ? shared : Alone(number);

    /// <param name="isAlone">A guess whether the event has a row of its own. The call corrects it.</param>
    public ReadOnlyMemory<byte> Get(long number, ref bool isAlone)
    {
        var guessed = isAlone ? Alone(number) : InRun(number);
        if (!guessed.IsEmpty)
            return guessed;
        isAlone = !isAlone;
        return isAlone ? Alone(number) : InRun(number);
    }

    public ReadOnlyMemory<byte> InRun(long number) => InRun(RowOfRun(number), number);

    /// <returns>Empty if the event is not in this row of its run.</returns>
    public static ReadOnlyMemory<byte> InRun(byte[]? run, long number) =>
        Find(run ?? [], number) is var (start, end) ? run.AsMemory((start + HeadBytes)..end) : default;

    public readonly ReadOnlyMemory<byte> Alone(long number) => state.Get(JournalKeys.Event(id.Span, number));

    /// <summary>Removes an event that exists.</summary>
    /// <param name="last">The caller removes all events up to this one, in order. A run among them is not rewritten.</param>
    public void Remove(IStateSpace space, long number, long? last = null)
    {
        if (Find(number) is not var (start, end))
        {
            space.Delete(JournalKeys.Event(id.Span, number));
            return;
        }

        var (run, goesWhole) = (_run.Row!, last - number >= RunEvents - 1 - SlotOf(number));
        if (goesWhole ? end == run.Length : end - start == run.Length)
            space.Delete(JournalKeys.Run(id.Span, _run.Number));
        else if (!goesWhole)
            space.Put(JournalKeys.Run(id.Span, _run.Number), _run.Row = [.. run.AsSpan(..start), .. run.AsSpan(end..)]);
    }

    /// <summary>Removes events that exist, and leaves those between them. The numbers must ascend.</summary>
    public void RemoveAll(IStateSpace space, List<long> numbers)
    {
        foreach (var ofRun in numbers.GroupBy(RunOf))
        {
            var isChanged = false;
            foreach (var number in ofRun)
            {
                if (Find(number) is not var (start, end))
                {
                    space.Delete(JournalKeys.Event(id.Span, number));
                    continue;
                }

                _run.Row = [.. _run.Row.AsSpan(..start), .. _run.Row.AsSpan(end..)];
                isChanged = true;
            }

            if (isChanged && _run.Row is [])
                space.Delete(JournalKeys.Run(id.Span, ofRun.Key));
            else if (isChanged)
                space.Put(JournalKeys.Run(id.Span, ofRun.Key), _run.Row!);
        }
    }

    public static long RunOf(long number) => (number - 1) / RunEvents;

    private static byte SlotOf(long number) => (byte)((number - 1) % RunEvents);

    private byte[]? RowOfRun(long number)
    {
        if (_run.Number != RunOf(number))
            _run = (RunOf(number), state.Get(JournalKeys.Run(id.Span, RunOf(number))));
        return _run.Row;
    }

    private (int Start, int End)? Find(long number) => Find(RowOfRun(number) ?? [], number);

    private static (int Start, int End)? Find(byte[] run, long number)
    {
        for (var start = 0; start < run.Length;)
        {
            var end = start + HeadBytes + BinaryPrimitives.ReadUInt16LittleEndian(run.AsSpan(start + 1));
            if (run[start] == SlotOf(number))
                return (start, end);
            start = end;
        }

        return null;
    }
}
