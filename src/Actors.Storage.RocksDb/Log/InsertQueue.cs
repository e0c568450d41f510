using System.Runtime.ExceptionServices;

namespace Actors.Storage;

/// <summary>The operations that the write-ahead log has and the tables still lack. Any thread may use it.</summary>
/// <remarks>A thread of its own inserts them, in order. A caller that cannot do without them inserts them itself.</remarks>
internal sealed class InsertQueue(IStore tables) : IDisposable
{
    /// <summary>Fewer bytes do not wake the thread, unless somebody waits for them.</summary>
    private const int WakeBytes = 64 << 10;

    private readonly object _gate = new();
    private readonly Lock _inserting = new();
    private readonly WriteSet _sorted = new();
    private readonly long[] _lastOfTable = new long[3];     // the number of the last write to each table
    private WriteSet _waiting = new();
    private WriteSet _taken = new();
    private List<Action<Exception?>> _callbacks = [];
    private long _added;
    private long _inserted;
    private volatile Exception? _failure;
    private Thread? _thread;
    private bool _isDisposed;

    /// <summary>Why the tables have refused a batch. They get no later one.</summary>
    public Exception? Failure => _failure;

    /// <summary>The size of the operations that no insertion has taken yet.</summary>
    public long Bytes => _waiting.Bytes;

    private bool IsDue => _callbacks.Count > 0 || (Bytes >= WakeBytes && _failure is null);

    public void StartThread() => (_thread = new Thread(Run) { Name = "actors.store-inserter", IsBackground = true }).Start();

    /// <summary>Adds operations that the tables must get together.</summary>
    public void Add(WriteSet writes)
    {
        lock (_gate)
        {
            _added++;
            _waiting.Append(writes);
            for (var i = 0; i < writes.Count; i++)
                _lastOfTable[(int)writes.Operations[i].Table] = _added;
        }
    }

    /// <summary>Wakes the thread if that is worth it.</summary>
    /// <param name="inserted">Gets <see cref="Failure"/> when the present operations have had their turn.</param>
    public void Proceed(Action<Exception?>? inserted)
    {
        lock (_gate)
        {
            if (inserted is not null)
                _callbacks.Add(inserted);
            if (IsDue)
                Monitor.Pulse(_gate);
        }
    }

    /// <summary>Returns when the tables have all present operations. Throws <see cref="Failure"/>.</summary>
    public void Drain()
    {
        if (!TryInsertUpTo(Volatile.Read(ref _added)))
            ExceptionDispatchInfo.Throw(_failure!);
    }

    /// <summary>Returns when a scan of this table sees all present operations.</summary>
    /// <exception cref="StoreFailedException">It never will.</exception>
    public void DrainFor(Table table)
    {
        if (!TryInsertUpTo(Volatile.Read(ref _lastOfTable[(int)table])))
            throw new StoreFailedException($"the store cannot be read until it is opened again: {_failure!.Message}", _failure);
    }

    /// <summary>True when a waiting operation sets or removes the key. Otherwise the tables have its value. It never waits.</summary>
    public bool TryFind(Table table, ReadOnlySpan<byte> key, out byte[]? value)
    {
        value = null;
        if (Volatile.Read(ref _inserted) >= Volatile.Read(ref _lastOfTable[(int)table]))
            return false;
        lock (_gate)
            return _waiting.TryFind(table, key, out value) || _taken.TryFind(table, key, out value);
    }

    /// <summary>One round of the thread. Only it calls back, so that no callback runs under a lock of the store.</summary>
    public void InsertAndReport()
    {
        List<Action<Exception?>> callbacks;
        lock (_gate)
            (callbacks, _callbacks) = (_callbacks, []);
        var failure = TryInsertUpTo(Volatile.Read(ref _added)) ? null : _failure;
        callbacks.ForEach(callback => callback(failure));
    }

    /// <summary>Ends the thread. The next start finds the rest in the log.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Monitor.Pulse(_gate);
        }

        _thread?.Join();
        lock (_inserting)
            _failure ??= new ObjectDisposedException(nameof(LoggedStore));
    }

    private bool TryInsertUpTo(long write)
    {
        if (Volatile.Read(ref _inserted) >= write)
            return true;
        using var inserting = _inserting.EnterScope();
        if (_inserted < write && _failure is null)
            InsertWaiting();
        return _inserted >= write;
    }

    private void InsertWaiting()
    {
        long last;
        lock (_gate)
            (_taken, _waiting, last) = (_waiting, _taken, _added);
        try
        {
            _sorted.AppendSorted(_taken);       // RocksDB inserts ordered keys faster
            tables.Write(_sorted, sync: false);
            Volatile.Write(ref _inserted, last);
            lock (_gate)
                _taken.Clear();
        }
        catch (Exception e)
        {
            _failure = e;
        }

        _sorted.Clear();
    }

    private void Run()
    {
        while (WaitForWork())
            InsertAndReport();
    }

    private bool WaitForWork()
    {
        lock (_gate)
        {
            while (!IsDue && !_isDisposed)
                Monitor.Wait(_gate);
            return !_isDisposed;
        }
    }
}
