using RocksDbSharp;

namespace Actors.Storage;

/// <summary>Removes deleted rows from the write-ahead log and from RocksDB's files. Its thread exists only while it has work.</summary>
/// <remarks>Requests that arrive during the work share the next round, because the groups of a node often ask together.</remarks>
internal sealed class Reclaimer : IReclaimer, IDisposable
{
    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly RocksDbTables _tables;
    private readonly Volume _volume;
    private readonly TombstoneCompactor _tombstones;
    private readonly CancellationTokenSource _end = new();
    private readonly Lock _gate = new();
    private Work _next = new();
    private Thread? _thread;
    private LoggedStore? _log;
    private bool _isStarted;

    public Reclaimer(RocksDbTables tables, Volume volume)
    {
        _tables = tables;
        _volume = volume;
        _tombstones = new TombstoneCompactor(tables.Database, volume);
        tables.Database.Tombstones.Sampled += (from, to) => Add(work => work.Tombstones = (from, to));
        tables.LargeRangeDeleted += (from, to) => Add(work => work.Ranges.Add((Table.State, from, to)));
    }

    /// <summary>Begins the work, after the store has recovered.</summary>
    /// <param name="log">Null in a folder without a log beside RocksDB.</param>
    public void Start(LoggedStore? log) => Add(_ => (_log, _isStarted) = (log, true));

    public void Reclaim(byte[] from, byte[] to) => Add(work =>
    {
        work.EmptiesLog = true;
        work.Ranges.AddRange([(Table.Log, from, to), (Table.State, from, to)]);
    });

    public void ReclaimLogs() => Add(work => (work.EmptiesLog, work.CompactsEntries) = (true, true));

    /// <summary>Frees the space of the cut entries that had moved to RocksDB.</summary>
    public void CompactEntries() => Add(work => work.CompactsEntries = true);

    public void Erase(Action<string> done) => Add(work =>
    {
        work.Erasures.Add(done);
        work.MayUseReserve = true;
    });

    public void EraseIfRoom(Action<string> done) => Add(work => work.Erasures.Add(done));

    /// <summary>Interrupts the work, and waits for its thread.</summary>
    public void Dispose()
    {
        Thread? thread;
        lock (_gate)
        {
            if (_end.IsCancellationRequested)
                return;
            _end.Cancel();
            thread = _thread;
        }

        _tables.Database.EndCompacting();
        thread?.Join();
    }

    private void Add(Action<Work> request)
    {
        lock (_gate)
        {
            request(_next);
            if (_thread is null && _isStarted && !_next.IsEmpty && !_end.IsCancellationRequested)
                (_thread = new Thread(Run) { Name = "actors.store-reclaimer", IsBackground = true }).Start();
        }
    }

    private Work? Take()
    {
        lock (_gate)
        {
            (var work, _next) = (_next, new Work());
            if (!work.IsEmpty && !_end.IsCancellationRequested)
                return work;
            _thread = null;
            return null;
        }
    }

    private void Run()
    {
        while (Take() is { } work)
        {
            var failure = "";
            try
            {
                if (work.Erasures.Count > 0)
                    Erase(work);
                else
                    Reclaim(work);
            }
            catch (Exception e) when (e is IOException or RocksDbException or StoreFailedException or UnauthorizedAccessException
                or OperationCanceledException or OutOfMemoryException)
            {
                failure = e.Message.ReplaceLineEndings(" ").Trim();     // after a failure of the disk, the next write fails too
            }

            work.Erasures.ForEach(done => done(failure));
        }
    }

    private void Reclaim(Work work)
    {
        if (work.EmptiesLog)
            EmptyLog();
        if (work.CompactsEntries)
            _tables.Database.Compact(Table.Log, null, null);
        foreach (var (table, from, to) in work.Ranges)
            _tables.Database.Compact(table, from, to);
        if (work.Tombstones is { } sample)
            _tombstones.CompactIfDue(sample.From, sample.To);
    }

    private void Erase(Work work)
    {
        if (!work.MayUseReserve)
            RequireRoom();
        var database = _tables.Database;
        var sequence = database.Sequence;
        EmptyLog();
        WaitWhile(() => database.HasSnapshotBefore(sequence));
        var old = Files("*.sst");
        CompactAll();
        old.AddRange([.. Files("MANIFEST-*"), .. Files("*.log")]);
        _tables.RenewManifest();

        // A scan keeps the files that it began with. A live file among the old ones is from a flush that ran beside the compaction.
        WaitWhile(() => old.Except(database.LiveFiles).Any(name => File.Exists(Path.Combine(_tables.Path, name))));
        Durable.SyncDirectory(_tables.Path);
    }

    private void RequireRoom()
    {
        _volume.Measure();
        var bytes = Enum.GetValues<Table>().SelectMany(_tables.Database.FilesOf).Sum(file => file.Bytes);
        if (_volume.Space is { } space && space.Free < bytes + space.Reserve)
            throw new IOException($"a purge needs {(bytes + space.Reserve) >> 20} MiB free, but has {space.Free >> 20}: add space");
    }

    // Without room, a compaction returns as if it had worked.
    private void CompactAll()
    {
        var database = _tables.Database;
        var earlierFiles = database.LiveFiles;
        var earlierFailures = database.Failures;
        foreach (var table in Enum.GetValues<Table>())
            database.Compact(table, null, null);
        _end.Token.ThrowIfCancellationRequested();
        if (database.Failures > earlierFailures || database.LiveFiles.Intersect(earlierFiles).Any())
            throw new IOException("its store could not write all files again: give the disk room for a second copy, and purge again");
    }

    private void EmptyLog()
    {
        if (_log is null)
            _tables.Flush();
        foreach (var hasWorked in _log?.Empty() ?? [])
            Wait(hasWorked ? ShortPause : Pause);       // also the short pause lets waiting writes go first
    }

    // Each file is asked for its length, because a listing on Windows has an old length for a file that is open.
    private List<string> Files(string pattern) =>
    [
        .. from path in NumberedFiles.In(_tables.Path, pattern)
           where new FileInfo(path) is { Exists: true, Length: > 0 }
           select Path.GetFileName(path),
    ];

    private void WaitWhile(Func<bool> condition)
    {
        while (condition())
            Wait(Pause);
    }

    private void Wait(TimeSpan time)
    {
        if (_end.Token.WaitHandle.WaitOne(time))
            throw new OperationCanceledException("the store was closed");
    }

    private sealed class Work
    {
        public List<(Table Table, byte[] From, byte[] To)> Ranges { get; } = [];

        public List<Action<string>> Erasures { get; } = [];

        public (byte[] From, byte[]? To)? Tombstones { get; set; }

        public bool MayUseReserve { get; set; }

        public bool EmptiesLog { get; set; }

        public bool CompactsEntries { get; set; }

        public bool IsEmpty => !CompactsEntries && Ranges.Count == 0 && Erasures.Count == 0 && Tombstones is null;
    }
}
