using Actors.Wire;

namespace Actors.Clustering;

/// <summary>One record of the root. Rows are never deleted.</summary>
/// <param name="Version">The sequence number with which the value was first written. In a write, 0 stands for a new value.</param>
/// <param name="Sequence">Its place among all writes. It is above the version when the root got the row back after a loss.</param>
internal sealed record RootRow(string Key, byte[] Value, long Version = 0, long Sequence = 0)
{
    /// <summary>The bytes of rows in one message or command.</summary>
    private const int BatchBytes = 32 << 10;

    /// <summary>The first rows that fit a message, and at least one.</summary>
    public static List<RootRow> Batch(IEnumerable<RootRow> rows, int limit = BatchBytes)
    {
        var bytes = 0;
        return [.. rows.TakeWhile((row, index) => (bytes += 24 + row.Key.Length + row.Value.Length) <= limit || index == 0)];
    }

    public static RootRow Read(ref ByteReader r) => new(r.Text(), r.Block().ToArray(), r.Int64(), r.Int64());

    public void Write(ByteWriter w)
    {
        w.Text(Key);
        w.Block(Value);
        w.Int64(Version);
        w.Int64(Sequence);
    }
}

/// <summary>The rows with sequence numbers above <paramref name="After"/>, up to <paramref name="Cursor"/>.</summary>
internal sealed record RootPage(long After, long Cursor, bool IsLast, IReadOnlyList<RootRow> Rows)
{
    /// <param name="rows">All later rows, in the order of their sequence numbers.</param>
    /// <param name="end">The last sequence number.</param>
    public static RootPage Of(long after, IEnumerable<RootRow> rows, long end)
    {
        var batch = RootRow.Batch(rows);
        var cursor = batch.Count == 0 ? end : batch[^1].Sequence;
        return new RootPage(after, cursor, cursor == end, batch);
    }

    public static RootPage Read(ref ByteReader r) => new(r.Int64(), r.Int64(), r.Bool(), r.List(RootRow.Read));

    public void Write(ByteWriter w)
    {
        w.Int64(After);
        w.Int64(Cursor);
        w.Bool(IsLast);
        w.List(Rows, row => row.Write(w));
    }
}
