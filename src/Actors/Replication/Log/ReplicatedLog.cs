using Actors.Membership;
using Actors.Storage;

namespace Actors.Replication;

/// <summary>The result of an attempt to take entries from a primary.</summary>
internal enum Offered
{
    /// <summary>The entries are in the log. They have replaced any others in their place.</summary>
    Taken,

    /// <summary>The entry before them is missing here, or is a different one.</summary>
    NoMatch,

    /// <summary>The entries do not follow each other by index and hash, so they were damaged on the way. Those before the damage are in the log.</summary>
    Broken,
}

/// <summary>One replica's copy of the group's log: the entries after <see cref="Base"/>, linked by their hashes. The last ones may not be durable yet.</summary>
/// <remarks>
/// Entries up to the base were cut, because the state covers them. They were committed, so they are the same in every log.
/// Invariants: entries are consecutive, and each follows the one before by its hash. 0 ≤ <see cref="Durable"/> ≤ Last.Index. A crash loses only entries
/// that were not durable, and only from the end. Log matching: Ongaro and Ousterhout, ATC 2014, section 5.3.
/// Writes leave through <see cref="TakeWrites"/> in order, and come back as <see cref="Synced"/>.
/// </remarks>
internal sealed class ReplicatedLog
{
    private const int MarksPerLimit = 8;
    private const int MaxStamps = 32;

    /// <summary>With more entries of an earlier run, the estimate of their size may be wrong by many MiB.</summary>
    private const int FewEntries = 256;

    /// <summary>The cache keeps this many bytes even when no reader is known. A new primary sends these entries first.</summary>
    private const int RecentBytes = 32 << 10;

    private readonly IStore _store;
    private readonly GroupKeys _keys;
    private readonly Queue<(long Ticket, long UpTo, long Base)> _inFlight = new();
    private WriteSet _writes = new();

    // The newest entries, oldest first. Entries that are not durable stay in the cache, because the store cannot return them yet.
    private readonly Deque<LogEntry> _cache = new();
    private long _cacheBytes;
    private readonly Arena _arena = new();

    // Each part of a large entry names the entry before it. Once the store has returned a large entry, such look-ups are cached.
    private Dictionary<long, (LogPosition Position, UInt128 Hash)>? _stamps;

    // Places where the log may be cut, oldest first. Each has the number of bytes between the place before it and itself.
    private readonly Deque<(LogBase Base, long Bytes)> _marks = new();
    private long _markedBytes;      // of all marks
    private long _bytesSinceMark;
    private long _estimatedUpTo;    // the size of the entries up to here is not measured

    /// <param name="store">The store that holds the entries.</param>
    /// <param name="keys">The keys of the group in that store.</param>
    /// <param name="cacheBytesLimit">The bytes of durable entries that are kept in memory.</param>
    /// <param name="limitBytes">The bytes of entries above which the log may be cut.</param>
    public ReplicatedLog(IStore store, GroupKeys keys, long cacheBytesLimit, long limitBytes)
    {
        _store = store;
        _keys = keys;
        CacheBytesLimit = cacheBytesLimit;
        BytesLimit = limitBytes;
        if (store.Get(Table.Meta, keys.Base) is { } start)
            Base = LogBase.Decode(start);
        DurableBase = Base.Position.Index;
    }

    /// <summary>The entry before the first one.</summary>
    public LogBase Base { get; private set; }

    /// <summary>No crash brings the entries up to this index back.</summary>
    public long DurableBase { get; private set; }

    /// <summary>The position of the last entry.</summary>
    public LogPosition Last { get; private set; }

    /// <summary>The hash of the last entry, which identifies the whole log.</summary>
    public UInt128 LastHash { get; private set; }

    /// <summary>The log time of the last entry.</summary>
    public long LastTimestamp { get; private set; }

    /// <summary>The last index that is durable.</summary>
    public long Durable { get; private set; }

    /// <summary>About how many bytes the entries have.</summary>
    public long Bytes => _markedBytes + _bytesSinceMark;

    /// <summary>The bytes that this run has added, including those that are cut.</summary>
    public long AppendedBytes { get; private set; }

    /// <summary>The bytes of entries above which the log may be cut.</summary>
    public long BytesLimit { get; set; }

    /// <summary>The bytes of durable entries that are kept in memory.</summary>
    public long CacheBytesLimit
    {
        get;
        set
        {
            field = value;
            Trim();
        }
    }

    /// <summary>True when there is something to write.</summary>
    public bool HasWrites => _writes.Count > 0;

    private long FirstCached => Last.Index - _cache.Count + 1;

    /// <summary>Reads the entries after <paramref name="from"/> from the store and passes each to <paramref name="visit"/>.</summary>
    /// <param name="from">The position up to which the state was applied, with its hash and log time.</param>
    /// <param name="hash">The hash of the entry at <paramref name="from"/>.</param>
    /// <param name="timestamp">The log time at <paramref name="from"/>.</param>
    /// <param name="visit">Called for every entry in order.</param>
    /// <exception cref="StoreFailedException">An entry is missing or damaged.</exception>
    public void Recover(LogPosition from, UInt128 hash, long timestamp, Action<LogEntry> visit)
    {
        if (from.Index < Base.Position.Index)
            throw Damaged(Base.Position.Index, $"the log begins after it, but the state was applied only up to {from}");
        var isBase = from.Index == Base.Position.Index;
        var applied = isBase ? default : ReadFromStore(from.Index);
        var (position, hashThere) = isBase ? (Base.Position, Base.Hash) : Stamp(applied);
        if (position != from || hashThere != hash)
            throw Damaged(from.Index, $"it has position {position}, but the state was applied up to {from}");
        (Last, LastHash, LastTimestamp) = (from, hash, timestamp);
        _estimatedUpTo = from.Index;
        Mark((from.Index - Base.Position.Index) * applied.Bytes);      // an estimate, because the entries before it are not read
        foreach (var (_, frame) in _store.Scan(Table.Log, _keys.Entry(from.Index + 1), _keys.Entry(long.MaxValue)))
        {
            var entry = Decoded(frame, Last.Index + 1);
            Push(Undamaged(entry, LastHash));
            visit(entry);
            Trim(CacheBytesLimit, Last.Index);      // a replaced state may be far behind its log
        }

        Durable = Last.Index;
    }

    /// <summary>Appends a new entry after the last one.</summary>
    public LogEntry Append(Epoch epoch, long timestamp, in EntryDraft draft)
    {
        var entry = LogEntry.Create(new LogPosition(epoch, Last.Index + 1), LastHash, Math.Max(timestamp, LastTimestamp), draft, _arena.Take(LogEntry.SizeOf(draft)));
        Push(entry);
        _writes.PutOwned(Table.Log, _keys.Entry(entry.Index), entry.Frame);
        return entry;
    }

    /// <summary>Takes entries from a primary. Skips entries that are here already, removes those that differ, and appends the rest.</summary>
    /// <param name="previous">The position before the first of <paramref name="entries"/>.</param>
    /// <param name="previousHash">The hash of the entry there.</param>
    /// <param name="entries">Consecutive entries.</param>
    /// <param name="committed">The highest committed index. No entry up to it may be removed.</param>
    /// <param name="appended">Called for each entry that is new here.</param>
    /// <param name="truncated">Called with the first removed index, before anything is appended.</param>
    /// <exception cref="ContradictionException">The primary contradicts an entry that is known to be committed here.</exception>
    /// <exception cref="InvariantViolation">The same position has two hashes.</exception>
    public Offered Offer(
        LogPosition previous,
        UInt128 previousHash,
        IReadOnlyList<LogEntry> entries,
        long committed,
        Action<LogEntry> appended,
        Action<long> truncated)
    {
        if (previous.Index > Last.Index)
            return Offered.NoMatch;
        var hash = previousHash;
        if (previous.Index < Base.Position.Index)
        {
            // Epochs never fall along a log, so no entry before the base has a higher epoch than the base.
            ContradictionException.Require(previous.Epoch <= Base.Position.Epoch, previous, Base.Position);
        }
        else
        {
            (var position, hash) = At(previous.Index);
            if (position != previous)
            {
                ContradictionException.Require(previous.Index > committed, previous, position);
                return Offered.NoMatch;
            }

            InvariantViolation.Require(hash == previousHash, $"two entries {previous} have different hashes: {hash:x32} here, {previousHash:x32} at the primary");
        }

        var index = previous.Index;
        foreach (var entry in entries)
        {
            index++;
            if (entry.Index != index || !entry.Follows(hash))
                return Offered.Broken;
            hash = entry.Hash;
            if (index < Base.Position.Index)
                continue;
            if (index <= Last.Index)
            {
                if (At(index).Hash == hash)
                    continue;
                ContradictionException.Require(index > committed, entry.Position, At(index).Position);
                Truncate(index);
                truncated(index);
            }

            Push(entry);
            _writes.PutOwned(Table.Log, _keys.Entry(index), entry.Frame);
            appended(entry);
        }

        return Offered.Taken;
    }

    /// <summary>Removes all entries after <paramref name="last"/>.</summary>
    public void Shorten(long last)
    {
        if (last < Last.Index)
            Truncate(last + 1);
    }

    /// <summary>Returns the writes since the last call. <paramref name="ticket"/> identifies them, and must be higher than in earlier calls.</summary>
    public WriteSet TakeWrites(long ticket)
    {
        var writes = _writes;
        _writes = new WriteSet(writes.Count);       // the next batch is usually as large
        _inFlight.Enqueue((ticket, Last.Index, Base.Position.Index));
        return writes;
    }

    /// <summary>Notes that the writes up to <paramref name="ticket"/> are durable.</summary>
    public void Synced(long ticket)
    {
        while (_inFlight.TryPeek(out var write) && write.Ticket <= ticket)
        {
            DurableBase = _inFlight.Dequeue().Base;
            Durable = Math.Max(Durable, Math.Min(write.UpTo, Last.Index));
        }

        Trim();
    }

    /// <summary>Drops the entries before <paramref name="needed"/> from the cache, so that they die young. The store still has them.</summary>
    public void Release(long needed) => Trim(RecentBytes, Math.Min(Durable, needed - 1));

    /// <summary>The position and hash at <paramref name="index"/>, from the base to Last.Index.</summary>
    public (LogPosition Position, UInt128 Hash) At(long index)
    {
        if (index == Last.Index)
            return (Last, LastHash);
        return index == Base.Position.Index ? (Base.Position, Base.Hash) : StampAt(index);
    }

    private (LogPosition Position, UInt128 Hash) StampAt(long index)
    {
        if (_stamps is null || index >= FirstCached)
            return Stamp(Read(index));
        if (_stamps.TryGetValue(index, out var stamp))
            return stamp;
        if (_stamps.Count == MaxStamps)
            _stamps.Clear();
        stamp = Stamp(Read(index));
        _stamps.Add(index, stamp);
        return stamp;
    }

    /// <summary>Cuts off entries that are no longer needed, so that about half of the limit is left.</summary>
    /// <param name="covered">The last index that the stored state covers. No entry after it is cut.</param>
    /// <remarks>The cut is one of the log's next writes. The store keeps them in order after the state that covers the cut, so no crash keeps the cut and loses that state.</remarks>
    public void Cut(long covered)
    {
        if (Bytes <= BytesLimit)
            return;
        var start = Base;
        while (Bytes > BytesLimit / 2 && _marks.Count > 0 && _marks[0].Base.Position.Index <= covered)
        {
            var mark = _marks.PopFront();
            _markedBytes -= mark.Bytes;
            start = mark.Base with { Generation = Base.Generation };
        }

        if (start != Base)
            BeginAt(start);
    }

    /// <summary>As <see cref="Cut"/>, but cuts off all entries up to <paramref name="covered"/>, however short the log is.</summary>
    public void CutAll(long covered)
    {
        if (covered <= Base.Position.Index)
            return;
        var entry = Read(covered);
        while (_marks.Count > 0 && _marks[0].Base.Position.Index <= covered)
            _markedBytes -= _marks.PopFront().Bytes;
        if (covered == Last.Index)
            _bytesSinceMark = 0;
        BeginAt(new LogBase(entry.Position, entry.Hash, entry.Timestamp, Base.Generation));
    }

    /// <summary>True when the log is longer than <paramref name="bytes"/>, or its size is uncertain after a restart.</summary>
    public bool MayExceed(long bytes) => Bytes > bytes || _estimatedUpTo - Base.Position.Index > FewEntries;

    /// <summary>As <see cref="CutAll"/>, but keeps as many of the last covered entries as fit <paramref name="bytes"/>.</summary>
    public void CutAllBut(long bytes, long covered)
    {
        if (covered < Base.Position.Index)
            return;
        var kept = Tail(Base.Position.Index, covered, bytes);
        CutAll(kept.After);

        // The marks are too far apart to tell the size of so short a log.
        var rest = Tail(covered, Last.Index, bytes);
        if (rest.After > covered)
            return;
        while (_marks.Count > 0)
            _markedBytes -= _marks.PopFront().Bytes;
        Mark(kept.Bytes + rest.Bytes);
        _estimatedUpTo = 0;
    }

    /// <summary>The last entries of a range that fit <paramref name="maxBytes"/>: the index before them, and their size.</summary>
    private (long After, long Bytes) Tail(long after, long last, long maxBytes)
    {
        var bytes = 0L;
        for (var index = last; index > after; index--)
        {
            var entry = index >= FirstCached ? Read(index) : Stored(index);
            if (bytes + entry.Bytes > maxBytes)
                return (index, bytes);
            bytes += entry.Bytes;
        }

        return (after, bytes);
    }

    private void BeginAt(LogBase start)
    {
        _writes.DeleteRange(Table.Log, _keys.Entry(Base.Position.Index + 1), _keys.Entry(start.Position.Index + 1));
        _writes.Put(Table.Meta, _keys.Base, start.Encode());
        Base = start;
        while (FirstCached <= Base.Position.Index)
            _cacheBytes -= _cache.PopFront().Bytes;
    }

    /// <summary>The entry at <paramref name="index"/>, from the one after the base to Last.Index.</summary>
    public LogEntry Read(long index) => index >= FirstCached ? _cache[(int)(index - FirstCached)] : ReadFromStore(index);

    /// <summary>The entries from <paramref name="from"/> to <paramref name="to"/>, as far as they fit <paramref name="maxBytes"/>. The first entry is included even if it is larger.</summary>
    public IReadOnlyList<LogEntry> Slice(long from, long to, int maxBytes)
    {
        var slice = new List<LogEntry>((int)Math.Clamp(to - from + 1, 0, 256));
        var bytes = 0;
        for (var index = from; index <= to; index++)
        {
            var entry = index >= FirstCached ? _cache[(int)(index - FirstCached)]
                : slice.Count == 0 ? ReadFromStore(index)
                : Undamaged(Stored(index), slice[^1].Hash);
            bytes += entry.Bytes;
            if (bytes > maxBytes && slice.Count > 0)
                break;
            slice.Add(entry);
        }

        return slice;
    }

    /// <summary>True when the entries from <paramref name="from"/> on fill <paramref name="bytes"/>.</summary>
    public bool HasBatch(long from, int bytes)
    {
        if (from < FirstCached)
            return true;        // entries before the cache are so far back that there are many
        for (var index = from; index <= Last.Index && bytes > 0; index++)
            bytes -= _cache[(int)(index - FirstCached)].Bytes;
        return bytes <= 0;
    }

    /// <summary>The last position up to <paramref name="index"/> with an epoch of at most <paramref name="epoch"/>, or the base. Another log that differs here may agree there.</summary>
    public LogPosition LastAtOrBefore(Epoch epoch, long index)
    {
        var position = At(Math.Clamp(index, Base.Position.Index, Last.Index)).Position;
        while (position.Epoch > epoch && position.Index > Base.Position.Index)
            position = At(position.Index - 1).Position;
        return position;
    }

    private void Push(LogEntry entry)
    {
        _cache.PushBack(entry);
        _cacheBytes += entry.Bytes;
        (Last, LastHash, LastTimestamp) = (entry.Position, entry.Hash, entry.Timestamp);
        AppendedBytes += entry.Bytes;
        _bytesSinceMark += entry.Bytes;
        if (_bytesSinceMark >= BytesLimit / MarksPerLimit)
            Mark(_bytesSinceMark);
    }

    private void Mark(long bytes)
    {
        _marks.PushBack((new LogBase(Last, LastHash, LastTimestamp, 0), bytes));
        _markedBytes += bytes;
        _bytesSinceMark = 0;
    }

    private void Truncate(long from)
    {
        _writes.DeleteRange(Table.Log, _keys.Entry(from), _keys.Entry(Last.Index + 1));
        _stamps?.Clear();
        (var before, var hash) = At(from - 1);
        var timestamp = from - 1 == Base.Position.Index ? Base.Timestamp : Read(from - 1).Timestamp;
        while (_cache.Count > 0 && Last.Index >= from)
        {
            _cacheBytes -= _cache.PopBack().Bytes;
            Last = Last with { Index = Last.Index - 1 };
        }

        while (_marks.Count > 0 && _marks[_marks.Count - 1].Base.Position.Index >= from)
        {
            var (_, bytes) = _marks.PopBack();
            _markedBytes -= bytes;
            _bytesSinceMark += bytes;       // this includes the few bytes of entries that are removed
        }

        (Last, LastHash, LastTimestamp) = (before, hash, timestamp);
        Durable = Math.Min(Durable, before.Index);

        // Writes that are on their way contain removed entries. Their completion does not make the new entries durable.
        for (var i = _inFlight.Count; i > 0; i--)
        {
            var (ticket, upTo, start) = _inFlight.Dequeue();
            _inFlight.Enqueue((ticket, Math.Min(upTo, before.Index), start));
        }
    }

    private void Trim() => Trim(CacheBytesLimit, Durable);

    private void Trim(long bytes, long upTo)
    {
        while (_cacheBytes > bytes && _cache.Count > 1 && FirstCached <= upTo)
            _cacheBytes -= _cache.PopFront().Bytes;
    }

    // The hash is checked against the entry before it, so that damage is found here and not sent to others.
    private LogEntry ReadFromStore(long index) => Undamaged(Stored(index), index - 1 == Base.Position.Index ? Base.Hash : Stored(index - 1).Hash);

    private static (LogPosition Position, UInt128 Hash) Stamp(in LogEntry entry) => (entry.Position, entry.Hash);

    private LogEntry Stored(long index)
    {
        var entry = Decoded(_store.Get(Table.Log, _keys.Entry(index)) ?? throw Damaged(index, "it is missing"), index);
        if (EntryPart.IsNeededFor(entry))
            _stamps ??= [];
        return entry;
    }

    /// <summary>Returns the entry, if it follows an entry with this hash.</summary>
    /// <exception cref="StoreFailedException">The entry does not follow.</exception>
    public static LogEntry Undamaged(LogEntry entry, UInt128 previousHash)
        => entry.Follows(previousHash) ? entry : throw Damaged(entry.Index, "its hash does not follow from the entry before");

    /// <summary>Decodes the entry in a frame from the store.</summary>
    /// <exception cref="StoreFailedException">The frame is not the entry at <paramref name="index"/>.</exception>
    public static LogEntry Decoded(byte[] frame, long index)
    {
        try
        {
            var entry = LogEntry.FromFrame(frame);
            return entry.Index == index ? entry : throw Damaged(index, $"entry {entry.Position} stands in its place");
        }
        catch (Wire.MalformedException e)
        {
            throw Damaged(index, e.Message);
        }
    }

    /// <summary>The exception for an entry that cannot be used.</summary>
    public static StoreFailedException Damaged(long index, string why) => new($"log entry {index} is damaged: {why}") { IsDamage = true };
}
