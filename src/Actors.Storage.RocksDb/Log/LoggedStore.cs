using Operation = Actors.Storage.WriteSet.Operation;

namespace Actors.Storage;

/// <summary>Tables that need not be durable at once, because a <see cref="LoggedStore"/> has a log of the latest writes.</summary>
internal interface ITables : IStore
{
    /// <summary>Makes everything durable that was written before this call. Other threads may write at the same time.</summary>
    void Flush();
}

/// <summary>The sizes at which a <see cref="LoggedStore"/> begins to tidy up.</summary>
/// <param name="SegmentBytes">See <see cref="WriteAheadLog.SegmentBytes"/>.</param>
/// <param name="FlushBytes">After so many bytes of the log the tables are flushed. That limits what the next start has to write again.</param>
/// <param name="LogBytes">When the log is longer, entries that are still in use move from it to the tables.</param>
internal sealed record LogLimits(
    int SegmentBytes = WriteAheadLog.SegmentBytes, long FlushBytes = 64 << 20, long LogBytes = LogLimits.Longest)
{
    private const long Longest = 512 << 20;

    /// <summary>When the index has more entries, the oldest ones also move to the tables.</summary>
    public long IndexedEntries { get; init; } = long.MaxValue;

    /// <summary>When more bytes wait for the tables, the next write waits too.</summary>
    public long QueuedBytes { get; init; } = long.MaxValue;

    /// <summary>The files of a log of full length, with the segments that wait for a flush.</summary>
    public int MostFiles => (int)((LogBytes + 2 * FlushBytes) / SegmentBytes);

    /// <summary>The limits for a log that should take about so many bytes.</summary>
    public LogLimits Within(long bytes)
    {
        var length = Math.Clamp(bytes, SegmentBytes, Longest);
        return this with { LogBytes = length, FlushBytes = Math.Max(length / 8, SegmentBytes / 4) };
    }
}

/// <summary>A store that puts each write into a write-ahead log first, and keeps the entries of <see cref="Table.Log"/> only there.</summary>
/// <remarks>
/// <para>
/// A log entry is written once, read seldom, and removed after a while. So an index has the place of each entry in the write-ahead log, and the tables never see most of them.
/// When the write-ahead log becomes too long, the entries that are still in use move from its oldest segment to the tables.
/// </para>
/// <para>
/// After a crash the tables have every write before <see cref="LogStart.From"/>, and any of the later ones. Writing all later ones again, in order, leads to the state before the crash,
/// because no operation depends on earlier values.
/// </para>
/// <para>All writes are durable when they return, whether the caller asks for it or not.</para>
/// </remarks>
internal sealed partial class LoggedStore : IStore
{
    private readonly ITables _tables;
    private readonly ILogFiles _files;
    private readonly WriteAheadLog _log;
    private readonly Func<Action, Task> _background;
    private readonly Lock _gate = new();        // an entry moves between index and tables only under this lock
    private readonly Lock _writing = new();     // lets Empty change the log between two writes
    private readonly Lock _flushing = new();
    private readonly LogIndex _index = new();
    private readonly WriteSet _rest = new();    // the operations of the present write that the tables need
    private LogLimits _limits;
    private long _unflushed;                    // bytes of the log since the last flush began
    private (Task Task, LogStart Start)? _flush;    // the log begins at the start when the task has ended
    private IEnumerator<(Operation Operation, LogPlace Place)>? _oldest;    // what the oldest segment has left to move
    private uint _moved;                        // all segments up to this one have no entries left
    private uint _checked;                      // the last segment at whose beginning the index was asked for its oldest entry
    private LogStart _start;                    // as it is on the disk
    private volatile Exception? _failure;       // of work beside the writes; it fails the next write

    private LoggedStore(ITables tables, ILogFiles files, Func<Action, Task> background, LogLimits limits)
    {
        (_tables, _files, _background, _limits) = (tables, files, background, limits);
        _log = new WriteAheadLog(files, background, limits.SegmentBytes) { MostFiles = limits.MostFiles };
        Queue = new InsertQueue(tables);
    }

    /// <summary>Each operation reaches the tables through this queue, so none passes an earlier one.</summary>
    public InsertQueue Queue { get; }

    /// <summary>Creates an empty log for tables that are durable.</summary>
    /// <remarks>Its first record has no operations. So a log without any record has lost its files.</remarks>
    public static void Create(ILogFiles files, int segmentBytes = WriteAheadLog.SegmentBytes)
    {
        var start = new LogStart(1, new LogPlace(1, 0));
        files.SetStart(start);
        using var log = new WriteAheadLog(files, _ => Task.CompletedTask, segmentBytes);
        log.Recover(start, _ => { });       // a crash may have interrupted an earlier call
        if (log.End.Offset == 0)
            log.Append(new WriteSet());
    }

    /// <summary>Opens the store, and writes to <paramref name="tables"/> what they lack.</summary>
    /// <param name="tables">The tables, as a crash may have left them.</param>
    /// <param name="files">The log.</param>
    /// <param name="background">Runs an action beside the writes.</param>
    /// <param name="limits">Null for those of production.</param>
    /// <exception cref="InvalidDataException">The log is damaged.</exception>
    public static LoggedStore Open(ITables tables, ILogFiles files, Func<Action, Task> background, LogLimits? limits = null)
    {
        var store = new LoggedStore(tables, files, background, limits ?? new LogLimits());
        var start = files.Start ?? throw new InvalidDataException("the write-ahead log is missing");
        store._log.Recover(start, record =>
        {
            foreach (var (operation, place) in LogRecord.Operations(record))
                store.Apply(operation, place, isInTables: place.CompareTo(start.From) < 0);
            store.QueueRest();
            store.Queue.Drain();
            if (LogRecord.PlaceOf(record.Span).CompareTo(start.From) >= 0)
                store._unflushed += record.Length;
        });
        if (store._log.End.Offset == 0)
        {
            throw new InvalidDataException(
                $"the write-ahead log in {files} has no record: its files are missing or empty, or the node has never run");
        }

        (store._moved, store._start) = (start.First - 1, start);
        return store;
    }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        while (IsIndexed(table, key))
        {
            LogPlace? place;
            lock (_gate)
                place = _index.Find(key);
            if (place is null)
                break;
            if (_log.Read(place.Value) is { } value)
                return value;
        }

        return Queue.TryFind(table, key, out var queued) ? queued : _tables.Get(table, key);
    }

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to)
    {
        if (table is not Table.Log)
            return TablesFor(table).Scan(table, from, to);
        Queue.DrainFor(table);      // so writes hardly wait for the lock
        lock (_gate)
            return Merged(_index.Copy(from, to), TablesFor(table).Scan(table, from, to));
    }

    public long EstimateBytes(Table table, byte[] from, byte[] to) => _tables.EstimateBytes(table, from, to);

    public IStoreSnapshot Snapshot()
    {
        Queue.DrainFor(Table.State);    // so writes hardly wait for the lock
        lock (_gate)
        {
            foreach (var table in Enum.GetValues<Table>())
                Queue.DrainFor(table);
            return new View(this, _tables.Snapshot(), _index.Copy([], null));
        }
    }

    IStoreSnapshot IStore.SnapshotOfState() => TablesFor(Table.State).Snapshot();

    IStore IStore.InsertedState(byte[] prefix) => TablesFor(Table.State);

    /// <exception cref="IOException">The disk is full or fails. The store must not be used any more.</exception>
    public void Write(WriteSet writes, bool sync)
    {
        Append(writes);
        Queue.Drain();
    }

    /// <inheritdoc cref="Write" path="/exception"/>
    public bool WriteAhead(WriteSet writes, bool sync, Action<Exception?>? inserted)
    {
        if (Queue.Bytes > _limits.QueuedBytes)
            Queue.Drain();
        Append(writes);
        Queue.Proceed(inserted);
        return false;
    }

    private void Append(WriteSet writes)
    {
        if (writes.Count == 0)
            return;
        using var writing = _writing.EnterScope();
        RequireNoFailure();
        var place = _log.Append(writes);
        lock (_gate)
        {
            for (var i = 0; i < writes.Operations.Count; i++)
            {
                var operation = writes.Operations[i];
                Apply(operation, place, isInTables: false);
                place += LogRecord.SizeOf(operation);
            }

            QueueRest();
        }

        var bytes = LogRecord.SizeOf(writes);
        Shorten(2 * bytes);
        _unflushed += bytes;
        if (_unflushed >= _limits.FlushBytes)
            BeginFlush();
    }

    public void Dispose()
    {
        _oldest?.Dispose();
        if (_flush is var (flush, _))
            Task.WhenAny(flush).Wait();
        Queue.Dispose();
        _log.Dispose();
        _tables.Dispose();
    }

    private static bool IsIndexed(Table table, ReadOnlySpan<byte> key) => table is Table.Log && key.Length >= LogIndex.NumberBytes;

    private void Apply(in Operation operation, LogPlace place, bool isInTables)
    {
        if (operation.Kind is WriteSet.Kind.Put && IsIndexed(operation.Table, operation.Key.Span))
        {
            _index.Put(operation.Key.Span, place);
            return;
        }

        if (operation is { Table: Table.Log, Kind: WriteSet.Kind.Delete })
            _index.Remove(operation.Key.Span);
        else if (operation is { Table: Table.Log, Kind: WriteSet.Kind.DeleteRange })
            _index.Remove(operation.Key.Span, operation.Value.Span);
        if (!isInTables)
            Add(operation);
    }

    private void Add(in Operation operation)
    {
        switch (operation.Kind)
        {
            case WriteSet.Kind.Put: _rest.Put(operation.Table, operation.Key, operation.Value); break;
            case WriteSet.Kind.Delete: _rest.Delete(operation.Table, operation.Key); break;
            default: _rest.DeleteRange(operation.Table, operation.Key, operation.Value); break;
        }
    }

    private ITables TablesFor(Table table)
    {
        Queue.DrainFor(table);
        return _tables;
    }

    private void QueueRest()
    {
        if (_rest.Count == 0)
            return;
        Queue.Add(_rest);
        _rest.Clear();
    }

    /// <summary>The pairs of both, in ascending order. Where both have a key, the one in <paramref name="entries"/> is newer.</summary>
    private StartedScan Merged(LogIndex entries, IEnumerable<KeyValuePair<byte[], byte[]>> rows)
    {
        _log.Hold();
        return new StartedScan(Merge().GetEnumerator());

        IEnumerable<KeyValuePair<byte[], byte[]>> Merge()
        {
            try
            {
                using var row = rows.GetEnumerator();
                yield return default;       // see StartedScan
                var hasRow = row.MoveNext();
                foreach (var (key, place) in entries.All())
                {
                    for (; hasRow && row.Current.Key.AsSpan().SequenceCompareTo(key) is <= 0 and var order; hasRow = row.MoveNext())
                    {
                        if (order < 0)
                            yield return row.Current;
                    }

                    yield return new KeyValuePair<byte[], byte[]>(key, _log.Read(place)!);
                }

                for (; hasRow; hasRow = row.MoveNext())
                    yield return row.Current;
            }
            finally
            {
                _log.LetGo();
            }
        }
    }

    /// <summary>Skips the first element at once, because an iterator that has not started ignores <c>Dispose</c>.</summary>
    private sealed class StartedScan : IEnumerable<KeyValuePair<byte[], byte[]>>
    {
        private readonly IEnumerator<KeyValuePair<byte[], byte[]>> _pairs;

        public StartedScan(IEnumerator<KeyValuePair<byte[], byte[]>> pairs) => (_pairs = pairs).MoveNext();

        public IEnumerator<KeyValuePair<byte[], byte[]>> GetEnumerator() => _pairs;

        System.Collections.IEnumerator System.Collections.IEnumerable.GetEnumerator() => _pairs;
    }

    private sealed class View : IStoreSnapshot
    {
        private readonly LoggedStore _store;
        private readonly IStoreSnapshot _tables;
        private readonly LogIndex _index;
        private bool _isDisposed;

        public View(LoggedStore store, IStoreSnapshot tables, LogIndex index)
        {
            (_store, _tables, _index) = (store, tables, index);
            store._log.Hold();
        }

        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) =>
            table is Table.Log ? _store.Merged(_index.Copy(from, to), _tables.Scan(table, from, to)) : _tables.Scan(table, from, to);

        public void Dispose()
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
            _tables.Dispose();
            _store._log.LetGo();
        }
    }
}
