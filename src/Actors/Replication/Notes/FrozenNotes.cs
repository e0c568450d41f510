using Actors.Storage;
using Actors.Wire;
using Row = System.Collections.Generic.KeyValuePair<byte[], byte[]?>;

namespace Actors.Replication;

/// <summary>Finds the changes of a frozen state. The values come from the state, so a needless note is harmless.</summary>
/// <param name="endRow">The snapshot has the notes before this row. The later changes are among the state's unwritten ones.</param>
internal sealed class FrozenNotes(FrozenState state, StateKeys keys, NoteMark[] marks, long endRow)
{
    /// <summary>Null when the notes do not reach back to the cut.</summary>
    public Changes? Since(UInt128 cut)
    {
        if (Array.FindIndex(marks, mark => mark.Cut == cut) is not (>= 0 and var found))
            return null;
        var runs = new List<NoteRun>();
        for (var row = marks[found].Place.Row; row < endRow; row = runs[^1].EndRow)
            runs.Add(new NoteRun(row, ReadRow));
        return new Changes(state, runs);
    }

    private byte[] ReadRow(long row) =>
        state.Snapshot.Get(Table.State, keys.Of(NoteRun.KeyOf(row))) ?? throw new MalformedException($"row {row} of the notes is missing");

    /// <summary>Its rows can be read once.</summary>
    public sealed class Changes(FrozenState state, List<NoteRun> runs)
    {
        public ChangeOutline Outline { get; } = new(
            KeyRange.Union(runs.SelectMany(run => run.Cleared).Concat(state.Cleared)),
            HasRows: runs.Count > 0 || state.Unwritten(KeyRange.OfMachine).Any());

        /// <summary>The changed rows in order. A deleted one has no value.</summary>
        /// <param name="needsFirstKey">True when the reader is in the middle of that value, which another replica has begun.</param>
        public IEnumerable<Row> RowsIn(KeyRange range, bool needsFirstKey)
        {
            var noted = KeysIn(range);
            if (needsFirstKey)
                noted = noted.SkipWhile(key => key.AsSpan().SequenceEqual(range.From)).Prepend(range.From);
            return ChangedRows.Merged(noted.Select(key => new Row(key, state.GetStored(key))), state.Unwritten(range));
        }

        private IEnumerable<byte[]> KeysIn(KeyRange range)
        {
            var heap = new PriorityQueue<NoteRun, byte[]>(BytesComparer.Instance);
            runs.ForEach(Advance);
            for (byte[]? last = null; heap.TryDequeue(out var run, out var key); last = key)
            {
                if (!key.AsSpan().SequenceEqual(last))
                    yield return key;
                Advance(run);
            }

            void Advance(NoteRun run)
            {
                if (run.NextKey(range.From) is { } key && range.Contains(key))
                    heap.Enqueue(run, key);
            }
        }
    }
}
