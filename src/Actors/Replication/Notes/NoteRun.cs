using System.Buffers.Binary;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>Reads the notes of one flush: its deleted ranges, and its changed keys in order.</summary>
/// <remarks>A run has small rows, because a merge holds one row of each run. The first row has their number, and the ranges.</remarks>
internal sealed class NoteRun
{
    private const int RowBytes = 2 << 10;

    private readonly Func<long, byte[]> _readRow;
    private ReadOnlyMemory<byte> _rest;
    private long _nextRow;

    public NoteRun(long firstRow, Func<long, byte[]> readRow)
    {
        var row = readRow(firstRow);
        var r = new ByteReader(row);
        (_readRow, _nextRow, EndRow) = (readRow, firstRow + 1, firstRow + r.Int32());
        Cleared = KeyRange.ReadAll(ref r);
        _rest = row.AsMemory(row.Length - r.Remaining);
    }

    /// <summary>The first row of the next run.</summary>
    public long EndRow { get; }

    public KeyRange[] Cleared { get; }

    public static byte[] KeyOf(long row)
    {
        var key = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(key, row);
        return key;
    }

    /// <summary>The rows for a batch; none when it changes no key of the state machine.</summary>
    public static List<byte[]> RowsOf(ChangedRows batch)
    {
        var keys = batch.All.Keys.Where(key => key[0] == StateSpace.MachineSpace).ToList();
        if (keys.Count == 0 && batch.Cleared.Length == 0)
            return [];
        keys.Sort(BytesComparer.Instance);
        var (rows, w) = (new List<byte[]>(), new ByteWriter());
        w.Int32(0);
        KeyRange.WriteAll(w, batch.Cleared);
        foreach (var key in keys)
        {
            if (w.Length >= RowBytes)
            {
                rows.Add(w.ToArray());
                w.Truncate(0);
            }

            w.Block(key);
        }

        rows.Add(w.ToArray());
        BinaryPrimitives.WriteInt32LittleEndian(rows[0], rows.Count);
        return rows;
    }

    /// <summary>The next key that is not before <paramref name="from"/>; null at the end.</summary>
    public byte[]? NextKey(byte[] from)
    {
        while (!_rest.IsEmpty || _nextRow < EndRow)
        {
            var r = new ByteReader(_rest = _rest.IsEmpty ? _readRow(_nextRow++) : _rest);
            var key = r.Block();
            _rest = _rest[^r.Remaining..];
            if (KeyRange.Compare(key.Span, from) >= 0)
                return key.ToArray();
        }

        return null;
    }
}
