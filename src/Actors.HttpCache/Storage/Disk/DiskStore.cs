using System.Collections.Concurrent;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.HttpCache.Storage.Disk;

/// <summary>Responses on the disk, in segments that are written in order. The oldest segment goes when space is needed.</summary>
/// <remarks>
/// The memory holds where each response lies, found by the hash of its URL. The URL itself stands on the disk and is compared after it was read.
/// Only purges are synced. After a power failure, checksums tell what had been written.
/// </remarks>
internal sealed class DiskStore : IDisposable
{
    /// <summary>The weight of a response that waits to be written, beside its body. Its fetch waits with it.</summary>
    private const int WaitingBytes = 32 << 10;

    /// <summary>After a failed write, nothing is stored for this long.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private readonly long _capacity;
    private readonly long _segmentSize;
    private readonly MemoryStore _memory;
    private readonly ILogger _log;
    private readonly DiskFolder _folder;
    private readonly Lock _gate = new();
    private readonly DiskIndex _index;
    private readonly WidePurges _widePurges = new();
    private readonly ConcurrentDictionary<int, Segment> _segments = new();
    private readonly Queue<Segment> _order = new();
    private readonly SemaphoreSlim _syncing = new(1);
    private readonly List<Purge> _unsynced = [];
    private Segment _current;
    private Segment? _removed;
    private long _sequence;
    private long _pausedUntil;
    private long _entries;
    private long _unsaved;

    /// <param name="memory">Counts the bytes of bodies that are read.</param>
    /// <exception cref="IOException">The folder cannot be used. The message says why.</exception>
    public DiskStore(string path, string owner, long capacity, int maxVariants, MemoryStore memory, ILogger log)
    {
        (_capacity, _memory, _log) = (capacity, memory, log);
        _segmentSize = Math.Min(capacity / 64, 2L << 30);
        _index = new DiskIndex(maxVariants);
        _folder = new DiskFolder(path, owner);
        try
        {
            _current = Restore();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>A longer body does not fit beside the segments that are being filled and removed.</summary>
    public long MaxBodyBytes => _capacity - (3 * _segmentSize);

    /// <summary>URLs that have responses.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _index.Count;
        }
    }

    /// <summary>Of all responses, those included that were replaced and still take space.</summary>
    public long Bytes
    {
        get
        {
            lock (_gate)
                return _order.Sum(segment => segment.Length);
        }
    }

    /// <summary>The index takes at most half of the memory.</summary>
    private long MaxEntries => Math.Max(_memory.Use.Capacity / 2 / DiskIndex.EntryBytes, 4096);

    private long MaxWidePurges => Math.Min(_capacity / 4096, 250_000);

    public bool Contains(CacheKey key)
    {
        lock (_gate)
            return _index.Find(key) is not null;
    }

    /// <summary>Reads the response for the key that fits the request's headers: of several, the newest by its <c>Date</c>.</summary>
    public async Task<(DiskEntry Entry, StoredResponse Response)?> FindAsync(CacheKey key, IHeaderDictionary request)
    {
        DiskEntry? entry;
        lock (_gate)
            entry = _index.Find(key);
        (DiskEntry Entry, StoredResponse Response)? newest = null;
        for (; entry is not null; entry = entry.Next)
        {
            if (await ReadAsync(key, entry, other => other.Vary.Matches(request) && !(newest?.Response.Date >= other.Date)) is { } response)
                newest = (entry, response);
        }

        return newest;
    }

    /// <summary>Forgets one response until the next start.</summary>
    public void Drop(DiskEntry entry)
    {
        lock (_gate)
            _index.Remove(entry);
    }

    /// <summary>Runs the action if the response was not removed since it was found.</summary>
    public bool IfStillThere(CacheKey key, DiskEntry entry, StoredResponse response, Action action)
    {
        lock (_gate)
        {
            var isThere = _index.Contains(entry)
                && !_widePurges.Cover(key, response.Headers, entry.Sequence);
            if (isThere)
                action();
            return isThere;
        }
    }

    /// <summary>Stores a complete response in place of an older one with the same <c>Vary</c> values.</summary>
    /// <param name="isWanted">False once the URL was purged.</param>
    public async Task SaveAsync(CacheKey key, StoredResponse response, Func<bool> isWanted)
    {
        // Responses that wait for a slow disk must not fill the memory.
        var size = response.Body.Bytes + WaitingBytes;
        try
        {
            if (Interlocked.Add(ref _unsaved, size) - size < Math.Max(_memory.Use.Capacity / 2, 16 << 20))
                await AddAsync(key, response, isWanted);
        }
        finally
        {
            Interlocked.Add(ref _unsaved, -size);
        }
    }

    /// <summary>Frees space for another file on a full disk: the oldest segment goes, and storing pauses.</summary>
    /// <returns>False if nothing can be freed.</returns>
    public bool GiveWay()
    {
        Volatile.Write(ref _pausedUntil, Environment.TickCount64 + (long)Pause.TotalMilliseconds);
        lock (_gate)
        {
            var hasFreed = (Bytes > 0 && TryRemoveOldest()) || _removed is not null;
            _removed?.Release();        // an open file keeps its space
            _removed = null;
            return hasFreed;
        }
    }

    private async Task AddAsync(CacheKey key, StoredResponse response, Func<bool> isWanted)
    {
        if ((response.Body.Length < Body.ChunkSize ? new DiskChunks(this, key) : await response.Body.WriteChunksAsync()) is not { } chunks)
            return;
        var record = ResponseRecord.Write(key, response, chunks.Places, response.Body.Tail.Span);
        if (await WriteAsync(record) is not { } place)
            return;
        DiskEntry entry;
        lock (_gate)
        {
            if (!isWanted() || chunks.IsGone || place.Segment.IsRemoved)
                return;
            entry = new DiskEntry(
                DiskEntry.HashOf(key), ResponseRecord.HashOf(response.Vary), ++_sequence,
                place.Segment, place.Offset, record.Length, chunks.Count > 0 ? chunks.Places[0].Segment : place.Segment);
            Index(entry);
        }

        try
        {
            entry.Segment.WriteIndex(entry);
        }
        catch (Exception e) when (IsOfDisk(e))
        {
            Fail(e);
        }
    }

    /// <summary>Appends bytes. Null if the disk does not take them.</summary>
    public async ValueTask<DiskChunks.Place?> WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        if (Environment.TickCount64 < Volatile.Read(ref _pausedUntil))
            return null;
        try
        {
            Segment segment;
            long offset;
            lock (_gate)
            {
                var isFull = _current.Length + bytes.Length > _segmentSize || _current.Records >= MaxEntries / 16;
                if (isFull && _current.Length > 0 && !StartAnewIfDeleted())
                    _current = Begin(_current.Number + 1);
                segment = _current;
                offset = segment.Length;
                segment.Length += bytes.Length;
            }

            await segment.WriteAsync(bytes, offset);
            return new DiskChunks.Place(segment, (uint)offset, 0);
        }
        catch (Exception e) when (IsOfDisk(e))
        {
            Fail(e);
            return null;
        }
    }

    /// <summary>Removes the responses of one URL. <see cref="SyncAsync"/> makes it last.</summary>
    /// <returns>Whether there may have been any.</returns>
    public bool Remove(CacheKey key)
    {
        lock (_gate)
        {
            if (!_index.Remove(key))
                return false;
            _unsynced.Add(new Purge(++_sequence, new PurgeTarget(PurgeKind.Url, key.Url)));
            return true;
        }
    }

    /// <summary>Removes the responses of more than one URL. <see cref="SyncAsync"/> makes it last.</summary>
    public void RemoveAll(PurgeTarget target)
    {
        lock (_gate)
        {
            if (_index.Count == 0)
                return;
            var purge = new Purge(++_sequence, target);
            _unsynced.Add(purge);
            Apply(purge, _current);
            while (_widePurges.Count > MaxWidePurges && _index.Count > 0 && TryRemoveOldest())
                _log.LogWarning("The disk remembers at most {Count} purges of prefixes and tags. The oldest stored responses go with their purges.", MaxWidePurges);
        }
    }

    /// <summary>Waits until all removals until now would survive a power failure. A full disk gets room for them: its oldest segments go.</summary>
    /// <returns>False if the disk takes no purge, and its files cannot be deleted either.</returns>
    public async Task<bool> SyncAsync()
    {
        await _syncing.WaitAsync();
        try
        {
            while (true)
            {
                List<Purge> purges;
                Segment segment;
                lock (_gate)
                {
                    // An empty disk has nothing that could come back.
                    if (_order.Count == 1 && _current.Length == 0)
                        _unsynced.Clear();
                    (purges, segment) = ([.. _unsynced], _current);
                }

                if (purges.Count == 0)
                    return true;
                try
                {
                    if (StartAnewIfDeleted())
                        continue;
                    await Task.Run(() => Purge.Append(segment.PurgesPath, purges));
                }
                catch (Exception e) when (IsOfDisk(e))
                {
                    _log.LogWarning("The disk takes no purge ({Reason}). The oldest stored responses make room.", e.Message);
                    if (TryRemoveOldest())
                        continue;
                    return false;
                }

                lock (_gate)
                    _unsynced.RemoveRange(0, purges.Count);
            }
        }
        finally
        {
            _syncing.Release();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var segment in _order)
                segment.Release();
            _order.Clear();
            _removed?.Release();
            _removed = null;
            _folder.Dispose();
        }
    }

    private static bool IsOfDisk(Exception e) => e is IOException or UnauthorizedAccessException or ObjectDisposedException;

    /// <summary>Reads what the folder has from before.</summary>
    private Segment Restore()
    {
        var numbers = Segment.NumbersIn(_folder.Path).ToList();
        var purges = new List<Purge>();
        foreach (var number in numbers)
        {
            var segment = Open(number);
            if (Purge.Read(segment.PurgesPath) is not { } known)
            {
                // A purged response must not come back. Everything that the lost purges may have meant goes.
                _log.LogWarning("The purges in {Path} are damaged. Responses that were stored before them are dropped.", segment.PurgesPath);
                while (_order.Count > 0)
                    RemoveOldest();
                purges.Clear();
                continue;
            }

            purges.AddRange(known);
            foreach (var purge in known.Where(purge => purge.Target.Kind != PurgeKind.Url))
                Apply(purge, segment);
        }

        while (_order.Count > 1 && _order.Sum(segment => segment.Records) > MaxEntries)
            RemoveOldest();
        foreach (var entry in _order.SelectMany(segment => segment.ReadIndex(_segments)).OrderBy(entry => entry.Sequence))
        {
            Index(entry);
            _sequence = entry.Sequence;
        }

        foreach (var purge in purges)
        {
            _sequence = Math.Max(_sequence, purge.Sequence);
            if (purge.Target.Kind == PurgeKind.Url)
                _index.RemoveBefore(purge);
        }

        return _order.Count > 0 ? _order.Last() : Begin(numbers.LastOrDefault() + 1);
    }

    private void Index(DiskEntry entry)
    {
        _index.Add(entry);
        CountEntries(entry.Oldest is null ? 0 : 1);
    }

    private void CountEntries(long change)
    {
        _entries += change;
        _memory.Use.AddOverhead(change * DiskIndex.EntryBytes);
    }

    private Segment Open(int number)
    {
        var segment = new Segment(_folder.Path, number);
        _segments[number] = segment;
        _order.Enqueue(segment);
        return segment;
    }

    /// <summary>Opens a new segment and makes room for it, and for the one whose last readers are not done.</summary>
    private Segment Begin(int number)
    {
        var segment = Open(number);
        while (_order.Count > 1
            && (_order.Sum(other => other.Length) + (2 * _segmentSize) > _capacity || _entries > MaxEntries / 16 * 15))
            RemoveOldest();
        return segment;
    }

    /// <summary>Operators empty a cache by deleting its files. Purges may be among them, so all responses go.</summary>
    private bool StartAnewIfDeleted()
    {
        lock (_gate)
        {
            if (_order.Count == 0 || !_folder.MakeAgainIfDeleted())
                return false;
            _log.LogWarning("The files in {Path} were deleted. The disk begins empty, and responses in memory stay.", _folder.Path);
            _current = Open(_current.Number + 1);
            while (_order.Count > 1)
                RemoveOldest();
            return true;
        }
    }

    private bool TryRemoveOldest()
    {
        lock (_gate)
        {
            try
            {
                if (_order.Count == 1 && _current.Length == 0)
                    return true;
                if (_order.Count == 1)
                    _current = Open(_current.Number + 1);
                RemoveOldest();
                return true;
            }
            catch (Exception e) when (IsOfDisk(e))
            {
                return false;
            }
        }
    }

    private void RemoveOldest()
    {
        var segment = _order.Dequeue();
        segment.IsRemoved = true;
        _segments.TryRemove(segment.Number, out _);
        foreach (var entry in segment.Entries)
            _index.Remove(entry);
        CountEntries(-segment.Entries.Count);
        segment.Entries.Clear();        // a body in memory may still refer to the segment
        segment.Entries.TrimExcess();
        segment.WidePurges.ForEach(_widePurges.Remove);
        segment.Delete();

        // A request that has just found a response here still gets it.
        _removed?.Release();
        _removed = segment;
    }

    /// <summary>Remembers a purge of many URLs until the responses from before it are gone.</summary>
    private void Apply(Purge purge, Segment segment)
    {
        _widePurges.Add(purge);
        segment.WidePurges.Add(purge);
    }

    /// <summary>Null if the response is damaged, gone or not wanted.</summary>
    private async Task<StoredResponse?> ReadAsync(CacheKey key, DiskEntry entry, Func<StoredResponse, bool> isWanted)
    {
        try
        {
            var record = new byte[entry.Length];
            if (await entry.Segment.ReadAsync(record, entry.Offset)
                && ResponseRecord.Read(record, key, _segments, (places, tail) => new Body(_memory, new DiskChunks(this, key, places), tail)) is { } response)
            {
                if (!isWanted(response))
                    return null;
                await response.Body.LoadAsync();
                return response;
            }
        }
        catch (Exception e) when (IsOfDisk(e))
        {
            // As if it were damaged.
        }

        lock (_gate)
        {
            if (entry.Oldest is { IsRemoved: false })
                _log.LogWarning("The stored response for {Url} is damaged on the disk and was dropped.", key.Url);
            _index.Remove(entry);
        }

        return null;
    }

    private void Fail(Exception e)
    {
        var now = Environment.TickCount64;
        if (Interlocked.Exchange(ref _pausedUntil, now + (long)Pause.TotalMilliseconds) > now)
            return;
        _log.LogWarning("The disk takes no responses ({Reason}). The oldest stored ones make room, and storing pauses for {Seconds} s.", e.Message, Pause.TotalSeconds);
        TryRemoveOldest();
    }
}
