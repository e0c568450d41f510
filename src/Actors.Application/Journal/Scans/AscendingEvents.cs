using Actors.Replication;

namespace Actors.Persistence;

/// <summary>Reads the events of many ids in ascending order, by a few scans of the store and without a lookup.</summary>
/// <remarks>The key of an event begins with the length of its id. So only ids of one length follow each other in the store.</remarks>
internal sealed class AscendingEvents : IDisposable
{
    private readonly Dictionary<int, (RowScan Alone, RowScan Runs)> _byLength = [];

    /// <param name="ranges">The events that <see cref="Get"/> may be asked for, in ascending order.</param>
    public AscendingEvents(IStateReader state, IEnumerable<NumberRange> ranges)
    {
        foreach (var ofLength in ranges.Where(range => range.First <= range.Last).GroupBy(range => range.Id.Length))
        {
            var (firstId, first, _, _) = ofLength.First();
            var (lastId, _, last, _) = ofLength.Last();
            var alone = new RowScan(state, JournalKeys.Event(firstId.Span, first), JournalKeys.Event(lastId.Span, last));
            var runs = new RowScan(
                state, JournalKeys.Run(firstId.Span, EventRows.RunOf(first)), JournalKeys.Run(lastId.Span, EventRows.RunOf(last)));
            _byLength[ofLength.Key] = (alone, runs);
        }
    }

    /// <returns>See <see cref="EventRows"/>. Empty if there is no such event.</returns>
    public ReadOnlyMemory<byte> Get(ReadOnlySpan<byte> id, long number)
    {
        var (alone, runs) = _byLength[id.Length];
        return alone.Find(id, number) ?? EventRows.InRun(runs.Find(id, EventRows.RunOf(number)), number);
    }

    public void Dispose()
    {
        foreach (var (alone, runs) in _byLength.Values)
        {
            alone.Dispose();
            runs.Dispose();
        }
    }

    /// <summary>The rows between two keys, both included. Each key ends with an id of the same length, and a number.</summary>
    private sealed class RowScan(IStateReader state, byte[] first, byte[] last) : IDisposable
    {
        private IEnumerator<KeyValuePair<byte[], byte[]>>? _rows;
        private bool _hasRow;

        public byte[]? Find(ReadOnlySpan<byte> id, long number)
        {
            if (_rows is null)
            {
                _rows = state.Scan(first, [.. last, 0]).GetEnumerator();
                _hasRow = _rows.MoveNext();
            }

            for (; _hasRow; _hasRow = _rows.MoveNext())
            {
                var (key, row) = _rows.Current;
                var order = key.AsSpan(^(id.Length + sizeof(long))..^sizeof(long)).SequenceCompareTo(id);
                if (order == 0)
                    order = JournalKeys.NumberOf(key).CompareTo(number);
                if (order >= 0)
                    return order == 0 ? row : null;
            }

            return null;
        }

        public void Dispose() => _rows?.Dispose();
    }
}
