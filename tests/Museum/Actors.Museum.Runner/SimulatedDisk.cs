using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>A write has failed, because the power is off or because the disk is full or broken. Nothing can be written until the next start.</summary>
internal sealed class DiskFailure : IOException;

/// <summary>A disk in memory with the files of a write-ahead log and the tables beside it. Any of its writes may fail.</summary>
internal sealed class SimulatedDisk(Random random) : ILogFiles
{
    private const int SectorBytes = 64;     // small, so that short records have several

    private readonly List<SimulatedFile> _files = [];
    private readonly List<SimulatedFile> _deleted = [];     // a power failure may bring them back
    private int _left = int.MaxValue;

    public SimulatedTables Tables { get; } = new();

    public LogStart? Start { get; private set; }

    public uint? Last { get; set; }

    public long Bytes => _files.Sum(file => file.Length);

    /// <summary>The files, for tests that damage them.</summary>
    public IReadOnlyList<SimulatedFile> Files => _files;

    /// <summary>Lets the write with this number fail, counted from now.</summary>
    public void FailAfter(int writes) => _left = writes;

    /// <summary>Starts the program again. The tables have everything that was flushed, and any of the later writes.</summary>
    /// <param name="lostPower">False when the machine kept running. Its cache then still shows all bytes of a failed write.</param>
    public void Restart(bool lostPower)
    {
        if (lostPower)
        {
            _files.AddRange(_deleted.Where(_ => RandomBit()));
            _files.ForEach(file => file.DropCache());
        }

        _deleted.Clear();
        _left = int.MaxValue;
        Tables.Crash(random);
    }

    public void SetStart(LogStart start)
    {
        if (Write() || RandomBit())
            Start = start;
        ThrowIfOff();
    }

    public void SetLast(uint segment)
    {
        if (Write() || RandomBit())
            Last = segment;
        ThrowIfOff();
    }

    public IReadOnlyList<ILogFile> Open() => [.. _files.OrderBy(_ => random.Next())];

    public ILogFile Create()
    {
        var file = new SimulatedFile(this, $"file {_files.Count + 1}");
        if (Write() || RandomBit())
            _files.Add(file);
        ThrowIfOff();
        return file;
    }

    /// <summary>Counts a write. False when it fails.</summary>
    private bool Write() => _left-- > 0;

    private void ThrowIfOff()
    {
        if (_left < 0)
            throw new DiskFailure();
    }

    private bool RandomBit() => random.Next(2) == 0;

    internal sealed class SimulatedFile(SimulatedDisk disk, string name) : ILogFile
    {
        private readonly Dictionary<long, byte> _onDisk = [];       // the bytes in which the disk differs from the cache

        public byte[] Content { get; set; } = [];

        public int PageBytes => SectorBytes;

        public string Name => name;

        public long Length => Content.Length;

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            if (Content.Length < offset + bytes.Length)
                Content = [.. Content, .. new byte[offset + bytes.Length - Content.Length]];
            var isWhole = disk.Write();
            for (var at = 0; at < bytes.Length;)
            {
                // A failed write reaches any of the sectors.
                var end = Math.Min(bytes.Length, at + SectorBytes - (int)((offset + at) % SectorBytes));
                for (var isWritten = isWhole || disk.RandomBit(); at < end; at++)
                {
                    if (isWritten)
                        _onDisk.Remove(offset + at);
                    else
                        _onDisk.TryAdd(offset + at, Content[offset + at]);
                    Content[offset + at] = bytes[at];
                }
            }

            disk.ThrowIfOff();
        }

        public int Read(long offset, Span<byte> bytes)
        {
            var there = Content.AsSpan((int)Math.Min(offset, Content.Length));
            there = there[..Math.Min(there.Length, bytes.Length)];
            there.CopyTo(bytes);
            return there.Length;
        }

        public void Extend(long length)
        {
            if (Content.Length >= length)
                return;
            if (disk.Write() || disk.RandomBit())
                Content = [.. Content, .. new byte[length - Content.Length]];
            disk.ThrowIfOff();
        }

        public void DropCache()
        {
            foreach (var (at, value) in _onDisk)
                Content[at] = value;
            _onDisk.Clear();
        }

        public void Delete()
        {
            disk._files.Remove(this);
            disk._deleted.Add(this);
        }

        public void Dispose()
        {
        }
    }
}

/// <summary>Tables in memory. A crash loses any of the writes since the last flush, in each table others.</summary>
internal sealed class SimulatedTables : ITables
{
    private readonly List<WriteSet> _unflushed = [];
    private readonly InMemoryStore _durable = new();
    private InMemoryStore _present = new();

    /// <summary>Runs before each write. It may wait or throw.</summary>
    public Action? BeforeWrite { get; set; }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key) => _present.Get(table, key);

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) => _present.Scan(table, from, to);

    public IStoreSnapshot Snapshot() => _present.Snapshot();

    public void Write(WriteSet writes, bool sync)
    {
        BeforeWrite?.Invoke();
        var copy = new WriteSet();
        foreach (var (kind, table, key, value) in writes.Operations)
            copy.Add(new WriteSet.Operation(kind, table, key.ToArray(), value.ToArray()));
        _unflushed.Add(copy);
        _present.Write(copy, sync);
    }

    public void Flush()
    {
        foreach (var writes in _unflushed)
            _durable.Write(writes, sync: true);
        _unflushed.Clear();
    }

    public void Crash(Random random)
    {
        foreach (var table in Enum.GetValues<Table>())
        {
            var kept = new WriteSet();
            foreach (var operation in _unflushed.Take(random.Next(_unflushed.Count + 1)).SelectMany(writes => writes.Operations).Where(operation => operation.Table == table))
                kept.Add(operation);
            _durable.Write(kept, sync: true);
        }

        _unflushed.Clear();
        var copy = new WriteSet();
        foreach (var table in Enum.GetValues<Table>())
        {
            foreach (var (key, value) in _durable.Scan(table, [], null))
                copy.Put(table, key, value);
        }

        _present = new InMemoryStore();
        _present.Write(copy, sync: true);
    }

    public void Dispose()
    {
    }
}
