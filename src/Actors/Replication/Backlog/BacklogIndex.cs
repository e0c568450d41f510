using System.Buffers.Binary;

namespace Actors.Replication.Backlog;

/// <summary>The key of a row in the index: its list, its time, and its key in the state machine.</summary>
internal readonly record struct IndexKey(byte[] Bytes)
{
    private const int Head = 2 + sizeof(long);

    public BacklogList List => (BacklogList)Bytes[1];

    public long Time => BinaryPrimitives.ReadInt64BigEndian(Bytes.AsSpan(2));

    public byte[] Row => Bytes[Head..];

    public static IndexKey Of(BacklogMark mark, ReadOnlySpan<byte> row = default)
    {
        var bytes = new byte[Head + row.Length];
        (bytes[0], bytes[1]) = (StateSpace.BacklogSpace, (byte)mark.List);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(2), mark.Time);
        row.CopyTo(bytes.AsSpan(Head));
        return new IndexKey(bytes);
    }
}

/// <summary>The backlog of a group by time. The index is in the state, so a waiting row takes no memory.</summary>
/// <remarks>It follows each change of the state machine's rows. So a split or a restore needs to know nothing about it.</remarks>
internal sealed class BacklogIndex(StateSpace space, IBacklogRows rows)
{
    private const int Lists = InnerLists.Count;

    private static readonly byte[] FloorKey = [StateSpace.BacklogSpace, byte.MaxValue - 1, 1];

    private readonly List<(IndexKey Key, bool IsAdded)> _uncommitted = [];
    private readonly long[] _counts = new long[Lists];
    private readonly long[] _floors = new long[Lists];      // no row is earlier, so scans need not pass the store's deleted keys
    private long _total;
    private bool _isSaved = true;

    public IBacklogRows Rows => rows;

    public bool IsEmpty => _total == 0;

    /// <summary>False when the index has nothing that an operator sees.</summary>
    public bool HasItems => _total > CountOf(InnerLists.Channels);

    public BacklogSweep Sweep { get; } = new(space, rows);

    /// <summary>The highest stamp in the channels that this group has forgotten. It never falls, and moves with each range.</summary>
    public long ChannelFloor => space.GetFull(FloorKey) is { } floor ? BitConverter.ToInt64(floor) : 0;

    public void RaiseChannelFloor(long floor)
    {
        if (floor > ChannelFloor)
            space.Set(FloorKey, BitConverter.GetBytes(floor));
    }

    /// <summary>Hears of each new row.</summary>
    public Action<IndexKey>? Added { get; set; }

    public long CountOf(BacklogList list) => _counts[(int)list];

    public void Load()
    {
        for (var list = 0; list < Lists; list++)
            _total += _counts[list] = space.GetFull(CountKey(list)) is { } count ? BitConverter.ToInt64(count) : 0;
        Sweep.Load();
    }

    public void Save()
    {
        for (var list = 0; list < Lists && !_isSaved; list++)
            space.Set(CountKey(list), _counts[list] > 0 ? BitConverter.GetBytes(_counts[list]) : null);
        _isSaved = true;
    }

    /// <summary>Called before a row changes. A null value removes it.</summary>
    public void Note(byte[] key, byte[]? value, bool isNew = false)
    {
        if (!rows.MayHaveMark(key))
            return;
        if (!isNew && (_total > 0 || _uncommitted.Count > 0) && space.Get(key) is { } old && rows.MarkOf(key, old) is { } before)
            _uncommitted.Add((IndexKey.Of(before, key), false));
        if (value is not null && rows.MarkOf(key, value) is { } after)
            _uncommitted.Add((IndexKey.Of(after, key), true));
    }

    public void Undo() => _uncommitted.Clear();

    public void Commit()
    {
        foreach (var (key, isAdded) in _uncommitted)
        {
            var (list, change) = ((int)key.List, isAdded ? 1 : -1);
            (_counts[list], _total, _isSaved) = (_counts[list] + change, _total + change, false);
            if (!isAdded)
            {
                space.Set(key.Bytes, null);
                continue;
            }

            space.AddFull(key.Bytes, []);
            _floors[list] = _counts[list] == 1 ? key.Time : Math.Min(_floors[list], key.Time);
            Added?.Invoke(key);
        }

        _uncommitted.Clear();
    }

    /// <summary>The rows of a list, from the bytes of a key on.</summary>
    public IEnumerable<IndexKey> Scan(BacklogList list, byte[] from)
    {
        if (CountOf(list) == 0)
            yield break;
        var floor = IndexKey.Of(new BacklogMark(list, _floors[(int)list])).Bytes;
        var isFirst = from.AsSpan().SequenceCompareTo(floor) <= 0;
        foreach (var (key, _) in space.ScanFull(isFirst ? floor : from, [StateSpace.BacklogSpace, (byte)(list + 1)]))
        {
            if (isFirst)
                (_floors[(int)list], isFirst) = (new IndexKey(key).Time, false);
            yield return new IndexKey(key);
        }
    }

    public BacklogStatus StatusAt(DateTimeOffset time)
    {
        var age = AgeAt(time, BacklogList.Messages, BacklogList.Timers, BacklogList.Effects);
        return new(
            CountOf(BacklogList.Messages), CountOf(BacklogList.Timers), CountOf(BacklogList.Paused), CountOf(BacklogList.Parked), age)
        {
            Effects = InnerLists.PartsOf(BacklogList.Effects).Sum(CountOf),
            FailingEffects = CountOf(InnerLists.Failing),
        };
    }

    /// <summary>How long the earliest row of these lists is overdue.</summary>
    public TimeSpan AgeAt(DateTimeOffset time, params BacklogList[] lists)
    {
        var now = time.ToUnixTimeMilliseconds();
        return TimeSpan.FromMilliseconds(lists.Max(AgeOf));

        long AgeOf(BacklogList list) =>
            _floors[(int)list] >= now ? 0 : Math.Max(0, Scan(list, []).Select(key => now - key.Time).FirstOrDefault());
    }

    private static byte[] CountKey(int list) => [StateSpace.BacklogSpace, byte.MaxValue, (byte)list];
}
