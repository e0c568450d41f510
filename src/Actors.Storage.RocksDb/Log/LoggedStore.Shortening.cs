using System.Runtime.ExceptionServices;

namespace Actors.Storage;

// Keeps the log short: old entries move to the tables, and a flush of the tables lets the log begin later.
internal sealed partial class LoggedStore
{
    private const int BytesPerStep = 256 << 10;

    /// <summary>Lets the next writes bring the log to about this size.</summary>
    public void LimitTo(long bytes)
    {
        using var writing = _writing.EnterScope();
        _limits = _limits.Within(bytes);
        _log.MostFiles = _limits.MostFiles;
    }

    /// <summary>Moves all present entries to the tables and deletes the files that had them. Writes may run between the steps.</summary>
    /// <returns>The steps. The last one is repeated while a snapshot keeps a file.</returns>
    /// <exception cref="IOException">The disk is full or fails. All later writes fail too.</exception>
    public IEnumerable<bool> Empty()
    {
        var first = Step(() =>
        {
            _log.BeginCleanSegment();
            return _log.End.Segment;
        });
        while (Step(() => MoveBefore(first)))
        {
            Queue.Drain();
            yield return true;
        }

        var start = Step(() => new LogStart(FirstInUse, _log.End));
        Flush(start);
        while (!Step(() => Release(start)))
            yield return false;

        bool MoveBefore(uint segment)
        {
            Skip(FirstInUse);
            for (long bytes = 0; bytes < BytesPerStep && _moved + 1 < segment;)
                bytes += MoveNext();
            return _moved + 1 < segment;
        }

        bool Release(LogStart start)
        {
            _log.Release(start.First);
            return _log.DeleteReleased();
        }
    }

    /// <summary>The first segment that has entries which are in use, or the last one.</summary>
    private uint FirstInUse => Math.Min(_index.Oldest()?.Segment ?? uint.MaxValue, _log.End.Segment);

    private bool IsTooLong => (_log.End.Segment - _moved) * (long)_limits.SegmentBytes > _limits.LogBytes
        || (_index.Count > _limits.IndexedEntries && _moved + 1 < _log.End.Segment);

    private T Step<T>(Func<T> step)
    {
        using var writing = _writing.EnterScope();
        RequireNoFailure();
        try
        {
            return step();
        }
        catch (Exception e)
        {
            _failure = e;
            throw;
        }
    }

    private void RequireNoFailure()
    {
        if ((_failure ?? Queue.Failure) is { } failure)
            ExceptionDispatchInfo.Throw(failure);
    }

    // While the log is too long, each write moves the entries of some older bytes. So no write has to wait for a whole segment.
    private void Shorten(long bytes)
    {
        if (_log.End.Segment != _checked)
        {
            _checked = _log.End.Segment;
            Skip(FirstInUse);       // most entries are removed before the log becomes too long
        }

        while (bytes > 0 && IsTooLong)
            bytes -= MoveNext();
    }

    /// <summary>Moves the next entry of the oldest segment to the tables, if it is in use. Returns its size.</summary>
    private int MoveNext()
    {
        _oldest ??= _log.OperationsOf(_moved + 1).GetEnumerator();
        if (!_oldest.MoveNext())
        {
            Skip(_moved + 2);
            return 0;
        }

        var (operation, place) = _oldest.Current;
        lock (_gate)
        {
            if (operation.Kind is WriteSet.Kind.Put && IsIndexed(operation.Table, operation.Key.Span)
                && _index.Find(operation.Key.Span) == place)
            {
                _rest.Put(operation.Table, operation.Key.ToArray(), operation.Value.ToArray());     // the next segment takes the buffer
                QueueRest();
                _index.Remove(operation.Key.Span);
            }
        }

        return LogRecord.SizeOf(operation);
    }

    private void BeginFlush()
    {
        if (_flush is { Task.IsCompleted: false } && _unflushed < 2 * _limits.FlushBytes)
            return;
        EndFlush();
        var start = new LogStart(FirstInUse, _log.End);
        _unflushed = 0;
        _flush = (_background(() => Flush(start)), start);
    }

    private void Flush(LogStart start)
    {
        using var flushing = _flushing.EnterScope();
        if (start.First < _start.First || start.From.CompareTo(_start.From) < 0)
            return;     // a later flush was faster
        try
        {
            Queue.Drain();
            _tables.Flush();
            _files.SetStart(start);
            _start = start;
        }
        catch (Exception e)
        {
            _failure = e;
            throw;
        }
    }

    private void EndFlush()
    {
        if (_flush is not var (flush, start))
            return;
        flush.GetAwaiter().GetResult();
        _flush = null;
        _log.Release(start.First);
        Skip(start.First);
    }

    /// <summary>Notes that no segment before <paramref name="first"/> has entries left.</summary>
    private void Skip(uint first)
    {
        if (_moved >= first - 1)
            return;
        _moved = first - 1;
        _oldest?.Dispose();
        _oldest = null;
    }
}
