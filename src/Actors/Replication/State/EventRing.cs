using System.Buffers.Binary;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The latest published changes, for watchers that start or resume, also after a restart.</summary>
/// <remarks>
/// They are stored in the same write as the state, as one record for all changes since the last write. They are not part of the state. Another replica may hold more or fewer of them,
/// and a state transfer does not include them.
/// </remarks>
internal sealed class EventRing(int capacity)
{
    /// <summary>A larger record is not stored, and the stored changes begin after it. It would double the disk's work when the disk is busiest.</summary>
    public const int MaxRecordBytes = 3 << 20;

    /// <summary>The memory of a change beside its key and payload.</summary>
    private const int EventBytes = 64;

    private readonly Deque<GroupEvent> _events = new();
    private readonly Arena _arena = new();
    private readonly Queue<long> _records = new();      // the stored records; each is named by the index of its last change
    private long _saved;                                // changes up to this index are in the records
    private long _skipped;                              // the last change that is not stored, although it may be held
    private bool _isOutdated;                           // the stored records do not belong to the present state
    private long _bytes;

    /// <summary>The memory that the changes may take after <see cref="Trim"/>.</summary>
    public long BytesLimit { get; set; } = long.MaxValue;

    /// <summary>The lowest index after which every change is held.</summary>
    public long CompleteAfter { get; private set; }

    /// <summary>The index of the newest change held, or <see cref="CompleteAfter"/> when none is.</summary>
    public long Latest => _events.Count > 0 ? _events[_events.Count - 1].Index : CompleteAfter;

    /// <summary>An index in the middle of the changes that may be held. Half of them have come after it.</summary>
    public long Middle => _events.Count > capacity / 2 ? _events[_events.Count - 1 - capacity / 2].Index
        : _bytes > BytesLimit / 2 ? _events[_events.Count / 2].Index
        : 0;

    /// <summary>Starts empty after <paramref name="index"/>.</summary>
    public void StartAfter(long index)
    {
        CompleteAfter = index;
        DropUpTo(index);
    }

    /// <summary>Adds a change. When there are too many, the oldest are dropped. Changes with the same index are dropped together.</summary>
    public void Add(in GroupEvent change)
    {
        _events.PushBack(change with { Key = _arena.Keep(change.Key), Payload = _arena.Keep(change.Payload) });
        _bytes += BytesOf(change);
        while (_events.Count > capacity)
            StartAfter(_events[0].Index);
        DropUpTo(CompleteAfter);
    }

    /// <summary>Drops the oldest changes that exceed <see cref="BytesLimit"/>. Call it after the watchers have got the new ones.</summary>
    public void Trim()
    {
        while (_bytes > BytesLimit)
            StartAfter(_events[0].Index);
    }

    /// <summary>Drops the changes up to <paramref name="index"/>. A watch that has seen the last of them can still resume.</summary>
    public void Forget(long index)
    {
        while (_events.Count > 0 && _events[0].Index <= index)
            StartAfter(_events[0].Index);
    }

    /// <summary>Removes all stored changes from the store. They stay in memory.</summary>
    public void ForgetStored(WriteSet writes, StateKeys keys)
    {
        writes.DeleteRange(Table.State, keys.Of([]), keys.End);
        _records.Clear();
        _skipped = Math.Max(_skipped, Math.Min(Latest, _saved));
        writes.PutOwned(Table.State, keys.Of([]), Head());
    }

    public static int BytesOf(in GroupEvent change) => EventBytes + change.Key.Length + change.Payload.Length;

    /// <summary>The changes with an index above <paramref name="after"/> to keys that begin with <paramref name="prefix"/>, oldest first.</summary>
    public List<GroupEvent> After(long after, ReadOnlyMemory<byte> prefix)
    {
        var result = new List<GroupEvent>();
        for (var i = _events.Count - 1; i >= 0 && _events[i].Index > after; i--)
        {
            if (_events[i].Key.Span.StartsWith(prefix.Span))
                result.Add(_events[i] with { More = result.Count > 0 && result[^1].Index == _events[i].Index });
        }

        result.Reverse();
        return result;
    }

    /// <summary>Adds the new changes to the write that stores the state at <paramref name="index"/>, and removes records that are no longer needed.</summary>
    public void SaveTo(WriteSet writes, StateKeys keys, long index)
    {
        if (_isOutdated)
            writes.DeleteRange(Table.State, keys.Of([]), keys.End);
        _isOutdated = false;
        var (first, bytes) = Unsaved();
        if (bytes > MaxRecordBytes)
        {
            _skipped = Latest;
        }
        else if (Latest > _saved)
        {
            writes.PutOwned(Table.State, keys.Of(Key(index)), Record(first, (int)bytes));
            _records.Enqueue(index);
        }

        while (_records.TryPeek(out var oldest) && oldest <= StoredAfter)
            writes.Delete(Table.State, keys.Of(Key(_records.Dequeue())));
        _saved = index;
        writes.PutOwned(Table.State, keys.Of([]), Head());
    }

    /// <summary>Reads the changes that were stored with the state at <paramref name="index"/>. Starts empty if a program that stores no changes has written the state since.</summary>
    public void Load(IStore store, StateKeys keys, long index)
    {
        StartAfter(index);
        if (store.Get(Table.State, keys.Of([])) is not { } bytes)
            return;
        var head = new ByteReader(bytes);
        _isOutdated = head.Int64() != index;
        if (_isOutdated)
            return;
        (_saved, CompleteAfter) = (index, head.Int64());
        foreach (var (key, record) in store.Scan(Table.State, keys.Of(Key(0)), keys.End))
        {
            _records.Enqueue(BinaryPrimitives.ReadInt64BigEndian(keys.Inner(key)));
            var reader = new ByteReader(record);
            for (var i = reader.Count(16); i > 0; i--)
                Add(new GroupEvent(reader.Int64(), reader.Block(), reader.Block()));
            Trim();
        }
    }

    private long StoredAfter => Math.Max(CompleteAfter, _skipped);

    private byte[] Head()
    {
        var writer = new ByteWriter(16);
        writer.Int64(_saved);
        writer.Int64(StoredAfter);
        return writer.ToArray();
    }

    private (int First, long Bytes) Unsaved()
    {
        var (first, bytes) = (_events.Count, 4L);
        for (; first > 0 && _events[first - 1].Index > _saved; first--)
            bytes += 16 + _events[first - 1].Key.Length + _events[first - 1].Payload.Length;
        return (first, bytes);
    }

    private ReadOnlyMemory<byte> Record(int first, int bytes)
    {
        var writer = new ByteWriter(bytes);
        writer.Int32(_events.Count - first);
        for (var i = first; i < _events.Count; i++)
        {
            writer.Int64(_events[i].Index);
            writer.Block(_events[i].Key.Span);
            writer.Block(_events[i].Payload.Span);
        }

        return writer.Memory;
    }

    private static byte[] Key(long index)
    {
        var key = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(key, index);
        return key;
    }

    private void DropUpTo(long index)
    {
        while (_events.Count > 0 && _events[0].Index <= index)
            _bytes -= BytesOf(_events.PopFront());
    }
}
