using System.Runtime.InteropServices;
using Actors.Storage;
using Row = System.Collections.Generic.KeyValuePair<byte[], byte[]?>;

namespace Actors.Replication;

/// <summary>One batch of a <see cref="StateSpace"/>: the latest value of each changed key, or null for a removed key.</summary>
/// <remarks>
/// Writes keep no order, because most batches are never scanned. A scan walks the keys that have changed since the last sort. When
/// these walks have cost as much as a sort, the next scan sorts.
/// </remarks>
internal sealed class ChangedRows(int capacity = 0)
{
    /// <summary>Sorting a key takes about as long as so many walks over it.</summary>
    private const int WalksPerSort = 16;

    /// <summary>Hides a sorted row that is no change any more.</summary>
    private static readonly byte[] Forgotten = [0];

    private readonly Dictionary<byte[], byte[]?> _rows = new(capacity, BytesComparer.Instance);
    private Row[] _sorted = [];             // never changed, because running scans read it
    private HashSet<byte[]>? _unsorted;     // null before the first sort
    private long _sortedAtSteps;

    public IReadOnlyDictionary<byte[], byte[]?> All => _rows;

    /// <summary>The ranges that are deleted before the rows of this batch are written. A change replaces the array.</summary>
    public KeyRange[] Cleared { get; set; } = [];

    public long Bytes { get; private set; }

    /// <summary>The bytes of the values that this batch is known to have replaced, its own included.</summary>
    public long OverwrittenBytes { get; set; }

    /// <summary>How many unsorted keys all scans have walked over.</summary>
    public long Steps { get; private set; }

    /// <summary>A copy of the rows between two keys, in order.</summary>
    /// <remarks>Most scans end after one page. So a heap sorts only the rows that are read.</remarks>
    public static IEnumerable<Row> Ordered(IEnumerable<Row> rows, byte[] from, byte[] to) =>
        InOrder([.. rows.Where(row => IsBetween(row.Key, from, to))]);

    /// <summary>Merges two ordered sequences. Where both have a key, the newer row counts.</summary>
    public static IEnumerable<Row> Merged(IEnumerable<Row> older, IEnumerable<Row> newer)
    {
        using var old = older.GetEnumerator();
        var hasOld = old.MoveNext();
        foreach (var row in newer)
        {
            for (; hasOld && Compare(old.Current.Key, row.Key) is <= 0 and var order; hasOld = old.MoveNext())
            {
                if (order < 0)
                    yield return old.Current;
            }

            yield return row;
        }

        for (; hasOld; hasOld = old.MoveNext())
            yield return old.Current;
    }

    public bool TryGet(byte[] key, out byte[]? value) => _rows.TryGetValue(key, out value) || IsCleared(Cleared, key);

    /// <summary>The rows of an older batch, without those that this one has cleared so far.</summary>
    public IEnumerable<Row> WithoutCleared(IEnumerable<Row> older) =>
        Cleared is { Length: > 0 } cleared ? older.Where(row => !IsCleared(cleared, row.Key)) : older;

    /// <summary>True when the key was changed before, to <paramref name="old"/>.</summary>
    public bool Set(byte[] key, byte[]? value, out byte[]? old)
    {
        ref var change = ref CollectionsMarshal.GetValueRefOrAddDefault(_rows, key, out var was);
        (old, change) = (change, value);
        Bytes += (value?.Length ?? 0) - (old?.Length ?? 0) + (was ? 0 : key.Length);
        OverwrittenBytes += old?.Length ?? 0;
        _unsorted?.Add(key);
        return was;
    }

    /// <summary>Takes the change of a key back. False when there is none.</summary>
    public bool Forget(byte[] key, out byte[]? old)
    {
        if (!_rows.Remove(key, out old))
            return false;
        Bytes -= key.Length + (old?.Length ?? 0);
        OverwrittenBytes += old?.Length ?? 0;
        _unsorted?.Add(key);
        if (_unsorted?.Count > 2 * _rows.Count)
            (_sorted, _unsorted) = ([], null);      // short-lived keys must not pile up
        return true;
    }

    /// <summary>The rows between two keys, in order. Later changes do not show.</summary>
    public IEnumerable<Row> Between(byte[] from, byte[] to)
    {
        var count = _unsorted?.Count ?? _rows.Count;
        Steps += count;
        if (Steps - _sortedAtSteps > (WalksPerSort * count) + (2 * _sorted.Length))
        {
            _sorted = [.. WithUnsorted(_sorted, _ => true)];
            (_unsorted, _sortedAtSteps) = (new(BytesComparer.Instance), Steps);
        }

        var first = PlaceOf(from);
        return WithUnsorted(new ArraySegment<Row>(_sorted, first, Math.Max(0, PlaceOf(to) - first)), key => IsBetween(key, from, to));
    }

    public static bool IsCleared(KeyRange[] ranges, byte[] key)
    {
        foreach (var range in ranges)
        {
            if (range.Contains(key))
                return true;
        }

        return false;
    }

    private static int Compare(byte[] a, byte[] b) => a.AsSpan().SequenceCompareTo(b);

    private static bool IsBetween(byte[] key, byte[] from, byte[] to) => Compare(key, from) >= 0 && Compare(key, to) < 0;

    private static IEnumerable<Row> InOrder(List<Row> rows)
    {
        var heap = new PriorityQueue<byte[]?, byte[]>(rows.ConvertAll(row => (row.Value, row.Key)), BytesComparer.Instance);
        while (heap.TryDequeue(out var value, out var key))
            yield return new(key, value);
    }

    private IEnumerable<Row> WithUnsorted(IEnumerable<Row> sorted, Func<byte[], bool> isWanted)
    {
        if (_unsorted is null)
            return InOrder([.. _rows.Where(row => isWanted(row.Key))]);
        List<Row> newer = [.. _unsorted.Where(isWanted).Select(key => new Row(key, _rows.GetValueOrDefault(key, Forgotten)))];
        return newer.Count == 0 ? sorted : Merged(sorted, InOrder(newer)).Where(row => row.Value != Forgotten);
    }

    private int PlaceOf(byte[] key) => _sorted.AsSpan().BinarySearch(new Sought(key)) is var place && place < 0 ? ~place : place;

    private readonly struct Sought(byte[] key) : IComparable<Row>
    {
        public int CompareTo(Row other) => Compare(key, other.Key);
    }
}
