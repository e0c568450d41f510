using System.Globalization;
using System.Text;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>Answers an <see cref="InspectionQuery"/> from the stored rows. It calls neither the application nor its codec.</summary>
/// <param name="backlog">Null in a prefetch.</param>
internal sealed class InspectionReader(MachineCall call, IBacklogRows? backlog)
{
    public const int MaxShownBytes = 256 << 10;

    /// <summary>A page ends after so many rows, even if it shows none of them, so that other requests need not wait long.</summary>
    private const int MaxReadRows = 2 * Paging.MaxLimit;

    /// <summary>The stored kind of each <see cref="CollectionKind"/>.</summary>
    private static readonly CellKind[] Kinds = [CellKind.Dictionary, CellKind.List, CellKind.Set, CellKind.Counter];

    private readonly ByteWriter _items = new();

    /// <summary>Reads the rows of a page, with nothing of the replica's state machine.</summary>
    public static void Prefetch(InspectionQuery query, IStateReader stored)
    {
        var call = new MachineCall(JsonCodec.Default);
        call.Begin(stored, null);
        new InspectionReader(call, backlog: null).Answer(query);
    }

    public byte[] Answer(InspectionQuery query)
    {
        var next = query.List switch
        {
            InspectedList.Collections => Fill(query, FirstRowsOfCollections(query.From), WriteCollection),
            InspectedList.Items => Fill(query, new Cells(call, Kinds[(int)query.Kind], query.Name).From(query.From), WriteItem),
            _ => Fill(query, BacklogRows(query.From), WriteWaiting),
        };
        var answer = new ByteWriter();
        answer.Raw(InspectionQuery.AnswerMark);
        answer.Block(next);
        answer.Raw(_items.Written);
        return answer.ToArray();

        void WriteItem(byte[] key, byte[] value)
        {
            var shownKey = query.Kind is CollectionKind.List ? DigitsOf(Cells.NumberIn(key)) : key;
            _items.Block(Cut(shownKey));
            _items.Block(Cut(value));
            _items.Int32(shownKey.Length + value.Length);
        }
    }

    private static byte[] DigitsOf(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    // A text must stay UTF-8, so the cut goes before the bytes that continue a character.
    private static ReadOnlySpan<byte> Cut(byte[] bytes)
    {
        const int MaxContinuationBytes = 3;
        if (bytes.Length <= MaxShownBytes)
            return bytes;
        var end = MaxShownBytes;
        while (end > MaxShownBytes - MaxContinuationBytes && (bytes[end] & 0xC0) == 0x80)
            end--;
        return bytes.AsSpan(0, end);
    }

    private static byte[] Later(byte[] one, byte[] other) => one.AsSpan().SequenceCompareTo(other) > 0 ? one : other;

    /// <summary>A position after all keys that begin with <paramref name="prefix"/> and then a byte below 255.</summary>
    private static byte[] After(ReadOnlySpan<byte> prefix) => [.. prefix, byte.MaxValue];

    /// <returns>The shortest position between the last row of the page and the next row, because it must fit a URL.</returns>
    private byte[] Fill(InspectionQuery query, IEnumerable<(byte[] Key, byte[] Value)> rows, Action<byte[], byte[]> write)
    {
        var shown = 0;
        byte[] last = [];
        foreach (var (read, (key, value)) in rows.Index())
        {
            var isFull = shown == query.Limit || _items.Length >= Paging.AnswerBytes;
            if (isFull || read == MaxReadRows)
                return key[..(key.AsSpan().CommonPrefixLength(last) + 1)];
            var before = _items.Length;
            write(key, value);
            if (_items.Length > before)
                shown++;
            last = key;
        }

        return [];
    }

    private IEnumerable<(byte[] Key, byte[] Value)> FirstRowsOfCollections(byte[] from)
    {
        var position = Later(from, [(byte)CellKind.Dictionary]);
        while (call.State.Scan(position, [(byte)CellKind.Effects]).FirstOrDefault() is ({ } key, var value))
        {
            yield return (key, value);
            position = After(Cells.PrefixOf((CellKind)key[0], Cells.NameIn(key)));
        }
    }

    private void WriteCollection(byte[] key, byte[] value)
    {
        var (kind, name) = ((CellKind)key[0], Cells.NameIn(key));
        _items.Byte((byte)Array.IndexOf(Kinds, kind));
        _items.Text(name);
        _items.Int64(new Cells(call, kind, name).Count);
    }

    // A shard key may have a row for each of a million senders. So the kinds that never wait are passed by a seek.
    private IEnumerable<(byte[] Key, byte[] Value)> BacklogRows(byte[] position) =>
        from kind in Enum.GetValues<RowKind>()
        let range = RowKeys.All(kind)
        let start = Later(position, range.From)
        where kind is not RowKind.Channel && backlog?.MayHaveMark(range.From) is not false
        where start.AsSpan().SequenceCompareTo(range.To) < 0
        from row in call.State.Scan(start, range.To)
        select (row.Key, row.Value);

    private void WriteWaiting(byte[] key, byte[] value)
    {
        if (backlog?.MarkOf(key, value) is not { } mark)
            return;
        var hasCommand = RowKeys.KindOf(key) is RowKind.Message or RowKind.Timer;
        _items.Byte((byte)(InnerLists.PartsOf(BacklogList.Effects).Contains(mark.List) ? BacklogList.Effects : mark.List));
        _items.Int64(mark.Time);
        _items.Text(backlog.Describe(key, value, call.State));
        _items.Block(hasCommand ? WaitingRow.Decode(value).Command.Span : []);
    }
}
