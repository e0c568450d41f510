using Actors.Replication;

namespace Actors.Persistence;

/// <summary>Reads the events of one id in ascending order. One scan finds all that have a row of their own.</summary>
/// <param name="last">The highest number that will be read.</param>
internal sealed class EventCursor(IStateReader state, ReadOnlyMemory<byte> id, long last) : IDisposable
{
    /// <summary>For so few events, single reads are faster than a scan.</summary>
    private const int FewEvents = 2;

    private EventRows _rows = new(state, id);
    private IEnumerator<KeyValuePair<byte[], byte[]>>? _scan;
    private long _present;      // the number of the scan's present row

    /// <returns>Empty if there is no such event.</returns>
    public ReadOnlyMemory<byte> Get(long number)
    {
        if (_scan is null)
        {
            if (_rows.InRun(number) is { IsEmpty: false } shared)
                return shared;
            if (last - number < FewEvents)
                return _rows.Alone(number);
            _scan = state.Scan(JournalKeys.Event(id.Span, number), [.. JournalKeys.Event(id.Span, last), 0]).GetEnumerator();
        }

        while (_present < number)
            _present = _scan.MoveNext() ? JournalKeys.NumberOf(_scan.Current.Key) : long.MaxValue;
        return _present == number ? _scan.Current.Value : _rows.InRun(number);
    }

    public void Dispose() => _scan?.Dispose();
}
