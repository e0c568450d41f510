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

    /// <summary>What the server holds for a client that reads a long body slowly.</summary>
    private const int ConnectionBytes = 160 * 1024;

    /// <summary>A body of unknown length may be endless. It arrives for this long without a client.</summary>
    private static readonly TimeSpan Unwanted = TimeSpan.FromSeconds(30);

    private readonly MemoryStore _memory;
    private Func<DiskChunks>? _createDisk;
    private Arrival? _arrival;          // null once the body is complete
    private Chunks _chunks;
    private DiskChunks? _disk;
    private Task<bool> _leaving = Task.FromResult(true);
    private int _dropped;
    private int _users;
    private int _reading;
    private bool _isBroken;

    /// <summary>A body that is about to arrive.</summary>
    /// <param name="limit">A longer one leaves the memory: to the disk if there is one, otherwise it is not kept.</param>
    /// <param name="abandoned">Called when nobody needs the rest.</param>
    public Body(MemoryStore memory, long limit, Action abandoned, Func<DiskChunks>? createDisk = null)
    {
        (_memory, _arrival, _createDisk) = (memory, new Arrival(limit, abandoned), createDisk);
        _users = 1; // the writer
    }

    /// <summary>A complete body on the disk.</summary>
    /// <param name="tail">The bytes after the full chunks.</param>
    public Body(MemoryStore memory, DiskChunks disk, byte[] tail)
    {
        (_memory, _disk, _dropped) = (memory, disk.Count > 0 ? disk : null, disk.Count);
        Length = ((long)disk.Count * ChunkSize) + tail.Length;
        if (tail.Length == 0)
            return;
        _chunks.Add(tail);
        Bytes = tail.Length;
    }

    /// <summary>Of the whole body, as far as the origin said it.</summary>
    public long? Expected { get => _arrival?.Expected; set => _arrival?.Expected = value; }

    public TimeProvider Time { private get => _arrival!.Time; init => _arrival!.Time = value; }

    public long Length { get; private set; }
    public bool IsKept { get; private set; } = true;

    /// <summary>Ask this before the length. The volatile read keeps that order on ARM too.</summary>
    public bool IsComplete => Volatile.Read(ref _arrival) is null;

    /// <summary>In memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>More than <see cref="Ahead"/> is still to come, and more than has arrived.</summary>
    private bool IsMostlyMissing => Expected - Length > Math.Max(Ahead, Length);

    /// <summary>A lock of its own would be one more object for each stored response.</summary>
    private object Gate => this;

    private bool SeemsEndless =>
        Expected is null && _arrival!.UnwantedSince is { } since && (Length > _arrival.Limit || Time.GetElapsedTime(since) > Unwanted);

    /// <summary>A part is neither in memory nor on the disk any more.</summary>
    public bool IsGone => _dropped > 0 && _disk is { IsGone: true };

    /// <summary>The bytes after the full chunks of a complete body.</summary>
    public ReadOnlyMemory<byte> Tail => Length % ChunkSize == 0 ? default : _chunks[^1].AsMemory(0, (int)(Length % ChunkSize));

    /// <summary>Says that a client will read. False if the body cannot be read from its start any more.</summary>
    public bool TryHold()
    {
        lock (Gate)
        {
            if (_isBroken || !IsKept)
                return false;
            if (_arrival is { } arrival)
                (arrival.Clients, arrival.HadClients, arrival.UnwantedSince) = (arrival.Clients + 1, true, null);
            return true;
        }
    }

    /// <summary>Takes a successful <see cref="TryHold"/> back. Without clients, the rest of a large body is not worth its way.</summary>
    public void Release()
    {
        lock (Gate)
        {
            _arrival?.Clients -= 1;
            AbandonIfUseless();
        }
    }

    /// <summary>The bytes count as memory in use until <see cref="Leave"/>.</summary>
    public void Use()
    {
        lock (Gate)
        {
            if (_users++ == 0)
                _memory.Use.Add(Bytes);
        }
    }

    /// <summary>Takes <see cref="Use"/> back.</summary>
    public void Leave()
    {
        lock (Gate)
        {
            if (--_users == 0)
                _memory.Use.Add(-Bytes);
        }
    }

    /// <summary>From now on the body only passes through.</summary>
    public void StopKeeping()
    {
        lock (Gate)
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
            lock (Gate)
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
        lock (Gate)
        {
            _arrival?.Readers.Add(reader);
            if (_reading++ == 0)
                _memory.Use.AddBusy(Bytes);
            Use();
        }

        return reader;
    }

    public async ValueTask AppendAsync(ReadOnlyMemory<byte> data, CancellationToken cancellation)
    {
        var arrival = _arrival ?? throw new InvalidOperationException("The response has ended already.");
        while (data.Length > 0)
        {
            Task? change = null;
            lock (Gate)
            {
                if (arrival.HadClients && arrival.Clients == 0 && Expected is null)
                {
                    arrival.UnwantedSince ??= Time.GetTimestamp();
                    AbandonIfUseless();
                }

                if (_isBroken)
                    throw new IOException("No client waits for this response any more.");
                if (IsKept || Length - arrival.Readers.Select(reader => reader.Position).DefaultIfEmpty().Max() < arrival.Window)
                {
                    data = data[Copy(data.Span)..];
                    Announce();
                }
                else
                {
                    change = NextChange();
                }
            }

            arrival.IsCramped = Length > ChunkSize && !_memory.HasRoom(Bytes);
            if (change is not null)
                await WaitForReadersAsync(change, cancellation);
            else if (IsKept && (Length > arrival.Limit || arrival.IsCramped || _dropped > 0))
                await LeaveMemoryAsync(arrival.Window);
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
            lock (Gate)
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
        if (_dropped == 0 || Length > Ahead || !_memory.HasRoom(0))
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

        lock (Gate)
        {
            _chunks.AsList().InsertRange(0, chunks);
            _dropped = 0;
            Count((long)chunks.Length * ChunkSize);
        }
    }

    /// <summary>The last byte has arrived.</summary>
    public void Complete()
    {
        lock (Gate)
        {
            if (_isBroken || IsComplete)
                return;
            var used = (int)(Length % ChunkSize);
            if (used > 0 && _chunks[^1].Length > used)
                Replace(_chunks.Count - 1, _chunks[^1][..used]);
            if (IsKept && _dropped > 0)
                Drop(_disk!.Count - _dropped);
            if (Length < ChunkSize)
                _createDisk = null;
            Leave();
            Announce();
            Volatile.Write(ref _arrival, null);
        }
    }

    /// <summary>The rest will never arrive: each reader fails when it gets there.</summary>
    public void Break()
    {
        lock (Gate)
        {
            if (_isBroken || IsComplete)
                return;
            EndBroken();
        }
    }

    /// <summary><c>WaitAsync</c> would continue by way of the thread pool, which the simulator cannot follow.</summary>
    private async Task WaitForReadersAsync(Task change, CancellationToken cancellation)
    {
        using (cancellation.Register(Wake))
            await change;
        cancellation.ThrowIfCancellationRequested();

        void Wake()
        {
            lock (Gate)
                Announce();
        }
    }

    /// <summary>Moves all but the newest bytes to the disk while more arrive. A body that the disk does not take is not kept.</summary>
    private async ValueTask LeaveMemoryAsync(long window)
    {
        if (await _leaving)
            _leaving = WriteAndDropAsync();
        else
            StopKeeping();

        async Task<bool> WriteAndDropAsync()
        {
            if (await WriteMissingChunksAsync() is not { } disk)
                return false;
            lock (Gate)
                Drop(Math.Min(disk.Count, (int)((Length - window) / ChunkSize)) - _dropped);
            return true;
        }
    }

    private int Copy(ReadOnlySpan<byte> data)
    {
        var used = (int)(Length % ChunkSize);
        if (used == 0)
        {
            var coming = Expected > Length ? Expected.Value - Length : Math.Max(Length, 512);
            _chunks.Add([]);
            Replace(_chunks.Count - 1, new byte[Math.Min(Math.Max(data.Length, coming), ChunkSize)]);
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
        if (_reading > 0)
            _memory.Use.AddBusy(change);
        if (_users > 0)
            _memory.Use.Add(change);
    }

    /// <summary>The next bytes for a reader, or an empty span at the end. Null if it must wait for <paramref name="change"/>, or read the disk if there is none.</summary>
    private ReadOnlyMemory<byte>? Next(Reader reader, out Task? change)
    {
        change = null;
        lock (Gate)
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
        var readers = _arrival!.Readers;
        var slowest = _arrival.Clients > readers.Count ? 0 : readers.Min(reader => reader.Position); // some may not have begun to read
        var from = Math.Max(readers.Max(reader => reader.Position) - (_arrival.IsCramped ? Ahead : Behind), slowest);
        Drop(Math.Min((int)(from / ChunkSize) - _dropped, _chunks.Count - 1));
    }

    private void Drop(int count)
    {
        if (count <= 0)
            return;
        Count(-_chunks.AsList().Take(count).Sum(chunk => (long)chunk.Length));
        _chunks.AsList().RemoveRange(0, count);
        _dropped += count;
    }

    private void AbandonIfUseless()
    {
        if (_arrival is not { Clients: <= 0 } arrival || _isBroken || (IsKept && !IsMostlyMissing && !SeemsEndless))
            return;
        EndBroken();
        arrival.Abandoned();
    }

    private void EndBroken()
    {
        _isBroken = true;
        Leave();
        Announce();
    }

    private Task NextChange() =>
        (_arrival!.Changed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    private void Announce()
    {
        _arrival?.Changed?.SetResult();
        _arrival?.Changed = null;
    }

    private void Close(Reader reader)
    {
        lock (Gate)
        {
            _arrival?.Readers.Remove(reader);
            if (--_reading == 0)
                _memory.Use.AddBusy(-Bytes);
            Leave();
        }
    }

    /// <summary>What a body needs only until it is complete.</summary>
    private sealed class Arrival(long limit, Action abandoned)
    {
        public long Limit => limit;
        public Action Abandoned => abandoned;
        public List<Reader> Readers { get; } = [];
        public TimeProvider Time { get; set; } = TimeProvider.System;
        public TaskCompletionSource? Changed { get; set; }
        public long? Expected { get; set; }
        public int Clients { get; set; }
        public bool HadClients { get; set; }

        /// <summary>The timestamp of the first bytes that arrived for no client.</summary>
        public long? UnwantedSince { get; set; }

        /// <summary>Clients hold so much memory that this body must do with little.</summary>
        public bool IsCramped { get; set; }

        /// <summary>So many of the newest bytes stay in memory, if not all do.</summary>
        public long Window => IsCramped ? ChunkSize / 2 : Ahead;
    }

    /// <summary>One client's place in the body.</summary>
    internal sealed class Reader(Body body, long position) : IDisposable
    {
        private readonly List<Segment> _held = [];
        private byte[]? _buffer;
        private int _overhead;

        public long Position { get; set; } = position;

        /// <summary>The next bytes as soon as there are some; empty at the end. They are valid until the next call.</summary>
        /// <exception cref="IOException">The rest cannot be had.</exception>
        public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken cancellation)
        {
            if (_overhead == 0 && body.Length > Ahead / 4)
            {
                body._memory.Use.AddOverhead(_overhead = ConnectionBytes);
                body._memory.HasRoom(0);
            }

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
            body._memory.Use.AddOverhead(-_overhead);
            _held.ForEach(segment => segment.Release());
            if (_buffer is null)
                return;
            ArrayPool<byte>.Shared.Return(_buffer);
            body._memory.Use.AddOverhead(-ChunkSize);
        }

        private async ValueTask<ReadOnlyMemory<byte>> ReadDiskAsync()
        {
            if (_buffer is null)
            {
                _buffer = ArrayPool<byte>.Shared.Rent(ChunkSize);
                body._memory.Use.AddOverhead(ChunkSize);
            }

            await body._disk!.ReadAsync((int)(Position / ChunkSize), _buffer.AsMemory(0, ChunkSize), _held);
            var offset = (int)(Position % ChunkSize);
            Position += ChunkSize - offset;
            return _buffer.AsMemory(offset, ChunkSize - offset);
        }
    }
}
