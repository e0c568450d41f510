using System.Buffers;
using Actors.HttpCache.Storage.Disk;

namespace Actors.HttpCache.Storage;

/// <summary>The bytes of one response: one writer, and many readers that need not wait for the end.</summary>
/// <remarks>
/// A body that is kept holds all its bytes in memory, or the last of them if the disk has the others. A body that only passes through holds a window
/// of them: its writer waits for the fastest reader, and a reader that falls too far behind fails. Bytes count as memory in use while the body is
/// written, stored or read. The garbage collector frees them after that, so an eviction disturbs nobody, and no buffer of one client can ever be another's.
/// </remarks>
internal sealed class Body
{
    public const int ChunkSize = 64 * 1024;
    public const long Ahead = 1 << 20;
    public const long Behind = 8 << 20;

    /// <summary>A body of unknown length may be endless. It arrives for this long without a client.</summary>
    private static readonly TimeSpan Unwanted = TimeSpan.FromSeconds(30);

    private readonly MemoryStore _memory;
    private readonly long _limit;
    private readonly Func<DiskChunks>? _createDisk;
    private readonly Lock _gate = new();
    private readonly List<byte[]> _chunks = [];
    private readonly List<Reader> _readers = [];
    private DiskChunks? _disk;
    private Task<bool> _leaving = Task.FromResult(true);
    private Action? _abandoned;
    private TaskCompletionSource? _changed;
    private int _dropped;
    private int _clients;
    private int _users;
    private long? _unwantedSince;       // the timestamp of the first bytes that arrived for no client
    private bool _hadClients;
    private bool _isBroken;

    /// <summary>A body that is about to arrive.</summary>
    /// <param name="limit">A longer one leaves the memory: to the disk if there is one, otherwise it is not kept.</param>
    /// <param name="abandoned">Called when nobody needs the rest.</param>
    public Body(MemoryStore memory, long limit, Action abandoned, Func<DiskChunks>? createDisk = null)
    {
        (_memory, _limit, _abandoned, _createDisk) = (memory, limit, abandoned, createDisk);
        _users = 1; // the writer
    }

    /// <summary>A complete body on the disk.</summary>
    /// <param name="tail">The bytes after the full chunks.</param>
    public Body(MemoryStore memory, DiskChunks disk, byte[] tail)
    {
        (_memory, _disk, _dropped, IsComplete) = (memory, disk, disk.Count, true);
        Length = ((long)disk.Count * ChunkSize) + tail.Length;
        if (tail.Length == 0)
            return;
        _chunks.Add(tail);
        Bytes = tail.Length;
    }

    /// <summary>Of the whole body, as far as the origin said it.</summary>
    public long? Expected { get; set; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public long Length { get; private set; }
    public bool IsKept { get; private set; } = true;
    public bool IsComplete { get; private set; }

    /// <summary>In memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>More than <see cref="Ahead"/> is still to come, and more than has arrived.</summary>
    private bool IsMostlyMissing => Expected - Length > Math.Max(Ahead, Length);

    private bool SeemsEndless => Expected is null && _unwantedSince is { } since && (Length > _limit || Time.GetElapsedTime(since) > Unwanted);

    /// <summary>A part is neither in memory nor on the disk any more.</summary>
    public bool IsGone => _dropped > 0 && _disk is { IsGone: true };

    /// <summary>The bytes after the full chunks of a complete body.</summary>
    public ReadOnlyMemory<byte> Tail => Length % ChunkSize == 0 ? default : _chunks[^1].AsMemory(0, (int)(Length % ChunkSize));

    /// <summary>Says that a client will read. False if the body cannot be read from its start any more.</summary>
    public bool TryHold()
    {
        lock (_gate)
        {
            if (_isBroken || !IsKept)
                return false;
            _clients++;
            (_hadClients, _unwantedSince) = (true, null);
            return true;
        }
    }

    /// <summary>Takes a successful <see cref="TryHold"/> back. Without clients, the rest of a large body is not worth its way.</summary>
    public void Release()
    {
        lock (_gate)
        {
            _clients--;
            AbandonIfUseless();
        }
    }

    /// <summary>The bytes count as memory in use until <see cref="Leave"/>.</summary>
    public void Use()
    {
        lock (_gate)
        {
            if (_users++ == 0)
                _memory.Use.Add(Bytes);
        }
    }

    /// <summary>Takes <see cref="Use"/> back.</summary>
    public void Leave()
    {
        lock (_gate)
        {
            if (--_users == 0)
                _memory.Use.Add(-Bytes);
        }
    }

    /// <summary>From now on the body only passes through.</summary>
    public void StopKeeping()
    {
        lock (_gate)
        {
            IsKept = false;
            Announce();
            AbandonIfUseless();
        }
    }

    /// <summary>Waits until the length is final, unless the body is not kept.</summary>
    public async Task WaitForLengthAsync(CancellationToken cancellation)
    {
        while (true)
        {
            Task change;
            lock (_gate)
            {
                if (IsComplete || _isBroken || !IsKept)
                    return;
                change = NextChange();
            }

            await change.WaitAsync(cancellation);
        }
    }

    public Reader Open(long position)
    {
        var reader = new Reader(this, position);
        lock (_gate)
        {
            if (!IsComplete)
                _readers.Add(reader);
            Use();
        }

        return reader;
    }

    public async ValueTask AppendAsync(ReadOnlyMemory<byte> data, CancellationToken cancellation)
    {
        while (data.Length > 0)
        {
            Task? change = null;
            lock (_gate)
            {
                if (_hadClients && _clients == 0 && Expected is null)
                {
                    _unwantedSince ??= Time.GetTimestamp();
                    AbandonIfUseless();
                }

                if (_isBroken)
                    throw new IOException("No client waits for this response any more.");
                if (IsKept || Length - _readers.Select(reader => reader.Position).DefaultIfEmpty().Max() < Ahead)
                {
                    data = data[Copy(data.Span)..];
                    Announce();
                }
                else
                {
                    change = NextChange();
                }
            }

            if (change is not null)
                await change.WaitAsync(cancellation);
            else if (IsKept && (Length > _limit || (Length > Ahead && !_memory.HasRoom())))
                await LeaveMemoryAsync();
        }
    }

    /// <summary>The full chunks on the disk, after those that were missing there were written. Null if the disk does not take them.</summary>
    public async Task<DiskChunks?> WriteChunksAsync()
    {
        await _leaving;
        return await WriteMissingChunksAsync();
    }

    private async Task<DiskChunks?> WriteMissingChunksAsync()
    {
        var disk = _disk is null or { IsGone: true } && _dropped == 0 ? _createDisk?.Invoke() : _disk;
        while (disk is { IsGone: false })
        {
            int index;
            byte[] chunk;
            lock (_gate)
            {
                index = disk.Count;
                if (index == Length / ChunkSize)
                    return _disk = disk;
                chunk = _chunks[index - _dropped];
            }

            if (!await disk.TryWriteAsync(index, chunk))
                return null;
        }

        return null;
    }

    /// <summary>Reads a short body from the disk into memory.</summary>
    /// <exception cref="IOException">It is damaged.</exception>
    public async Task LoadAsync()
    {
        if (_dropped == 0 || Length > Ahead)
            return;
        var held = new List<Segment>();
        var chunks = new byte[_dropped][];
        try
        {
            for (var i = 0; i < chunks.Length; i++)
                await _disk!.ReadAsync(i, chunks[i] = new byte[ChunkSize], held);
        }
        finally
        {
            held.ForEach(segment => segment.Release());
        }

        lock (_gate)
        {
            _chunks.InsertRange(0, chunks);
            _dropped = 0;
            Count((long)chunks.Length * ChunkSize);
        }
    }

    /// <summary>The last byte has arrived.</summary>
    public void Complete()
    {
        lock (_gate)
        {
            if (_isBroken || IsComplete)
                return;
            var used = (int)(Length % ChunkSize);
            if (used > 0 && _chunks[^1].Length > used)
                Replace(_chunks.Count - 1, _chunks[^1][..used]);
            if (IsKept && _dropped > 0)
                Drop(_disk!.Count - _dropped);
            IsComplete = true;
            _abandoned = null;
            _readers.Clear();
            Leave();
            Announce();
        }
    }

    /// <summary>The rest will never arrive: each reader fails when it gets there.</summary>
    public void Break()
    {
        lock (_gate)
        {
            if (_isBroken || IsComplete)
                return;
            EndBroken();
        }
    }

    /// <summary>Moves all but the newest bytes to the disk while more arrive. A body that the disk does not take is not kept.</summary>
    private async ValueTask LeaveMemoryAsync()
    {
        if (await _leaving)
            _leaving = WriteAndDropAsync();
        else
            StopKeeping();

        async Task<bool> WriteAndDropAsync()
        {
            if (await WriteMissingChunksAsync() is not { } disk)
                return false;
            lock (_gate)
                Drop(Math.Min(disk.Count, (int)((Length - Ahead) / ChunkSize)) - _dropped);
            return true;
        }
    }

    private int Copy(ReadOnlySpan<byte> data)
    {
        var used = (int)(Length % ChunkSize);
        if (used == 0)
        {
            _chunks.Add([]);
            Replace(_chunks.Count - 1, new byte[Math.Clamp(data.Length, 512, ChunkSize)]);
        }
        else if (_chunks[^1].Length == used)
        {
            // Readers may hold the old array, whose bytes stay as they are.
            var larger = new byte[Math.Min(ChunkSize, Math.Max(2 * used, used + data.Length))];
            _chunks[^1].CopyTo(larger, 0);
            Replace(_chunks.Count - 1, larger);
        }

        var count = Math.Min(data.Length, _chunks[^1].Length - used);
        data[..count].CopyTo(_chunks[^1].AsSpan(used));
        Length += count;
        return count;
    }

    private void Replace(int index, byte[] chunk)
    {
        Count(chunk.Length - _chunks[index].Length);
        _chunks[index] = chunk;
    }

    private void Count(long change)
    {
        Bytes += change;
        if (_users > 0)
            _memory.Use.Add(change);
    }

    /// <summary>The next bytes for a reader, or an empty span at the end. Null if it must wait for <paramref name="change"/>, or read the disk if there is none.</summary>
    private ReadOnlyMemory<byte>? Next(Reader reader, out Task? change)
    {
        change = null;
        lock (_gate)
        {
            if (reader.Position < Length)
            {
                var index = (int)(reader.Position / ChunkSize) - _dropped;
                if (index < 0 && _disk?.Count > index + _dropped)
                    return null;
                if (index < 0)
                    throw new LeftBehindException(reader.Position);
                var offset = (int)(reader.Position % ChunkSize);
                var bytes = _chunks[index].AsMemory(offset, (int)Math.Min(ChunkSize - offset, Length - reader.Position));
                reader.Position += bytes.Length;
                if (!IsKept && !IsComplete)
                {
                    DropRead();
                    Announce();
                }

                return bytes;
            }

            if (_isBroken)
                throw new IOException("The origin broke off in the middle of its response.");
            if (IsComplete)
                return ReadOnlyMemory<byte>.Empty;
            change = NextChange();
            return null;
        }
    }

    /// <summary>Frees the chunks that all readers have passed, and those that are too far behind the fastest one, for which the writer waits.</summary>
    private void DropRead()
    {
        var slowest = _clients > _readers.Count ? 0 : _readers.Min(reader => reader.Position); // some may not have begun to read
        var from = Math.Max(_readers.Max(reader => reader.Position) - Behind, slowest);
        Drop(Math.Min((int)(from / ChunkSize) - _dropped, _chunks.Count - 1));
    }

    private void Drop(int count)
    {
        if (count <= 0)
            return;
        Count(-_chunks.Take(count).Sum(chunk => (long)chunk.Length));
        _chunks.RemoveRange(0, count);
        _dropped += count;
    }

    private void AbandonIfUseless()
    {
        if (_clients > 0 || IsComplete || _isBroken || (IsKept && !IsMostlyMissing && !SeemsEndless))
            return;
        var abandoned = _abandoned;
        EndBroken();
        abandoned?.Invoke();
    }

    private void EndBroken()
    {
        _isBroken = true;
        _abandoned = null;
        Leave();
        Announce();
    }

    private Task NextChange() => (_changed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    private void Announce()
    {
        _changed?.SetResult();
        _changed = null;
    }

    private void Close(Reader reader)
    {
        lock (_gate)
        {
            _readers.Remove(reader);
            Leave();
        }
    }

    /// <summary>One client's place in the body.</summary>
    internal sealed class Reader(Body body, long position) : IDisposable
    {
        private readonly List<Segment> _held = [];
        private byte[]? _buffer;

        public long Position { get; set; } = position;

        /// <summary>The next bytes as soon as there are some; empty at the end. They are valid until the next call.</summary>
        /// <exception cref="IOException">The rest cannot be had.</exception>
        public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken cancellation)
        {
            while (true)
            {
                if (body.Next(this, out var change) is { } bytes)
                    return bytes;
                if (change is null)
                    return await ReadDiskAsync();
                await change.WaitAsync(cancellation);
            }
        }

        public void Dispose()
        {
            body.Close(this);
            _held.ForEach(segment => segment.Release());
            if (_buffer is null)
                return;
            ArrayPool<byte>.Shared.Return(_buffer);
            body._memory.Use.Add(-ChunkSize);
        }

        private async ValueTask<ReadOnlyMemory<byte>> ReadDiskAsync()
        {
            if (_buffer is null)
            {
                _buffer = ArrayPool<byte>.Shared.Rent(ChunkSize);
                body._memory.Use.Add(ChunkSize);
            }

            await body._disk!.ReadAsync((int)(Position / ChunkSize), _buffer.AsMemory(0, ChunkSize), _held);
            var offset = (int)(Position % ChunkSize);
            Position += ChunkSize - offset;
            return _buffer.AsMemory(offset, ChunkSize - offset);
        }
    }
}
