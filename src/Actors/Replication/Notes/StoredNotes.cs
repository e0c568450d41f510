using Actors.Storage;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The keys that a replica has changed since the cuts of backups. An increment saves only their rows.</summary>
/// <remarks>
/// Each flush stores its keys in its own atomic write, so the notes survive a restart. They are no part of the replicated state.
/// A replica may drop them at any time: another one answers then, or the increment saves the range whole.
/// Without a mark, nothing is noted.
/// </remarks>
internal sealed class StoredNotes(StateKeys keys, Applier applier)
{
    /// <summary>A reader holds a row of each run in memory.</summary>
    private const int MostRuns = 100_000;

    /// <summary>Each cut that is not saved leaves a mark.</summary>
    private const int MostMarks = 32;

    /// <summary>Range tombstones slow the store's reads, so fewer rows are deleted one by one.</summary>
    private const int ManyRows = 1_000;

    private readonly List<NoteMark> _marks = [];        // oldest first
    private NotePlace _end;
    private long _firstRow;
    private long _endBeforeFlush;
    private bool _isStored;
    private bool _isOutdated;

    public void Load(IStore store)
    {
        if (store.Get(Table.State, keys.Of([])) is not { } head)
            return;
        var r = new ByteReader(head);
        _isOutdated = r.Int64() != applier.Position.Index;      // the state has changed without its notes
        if (_isOutdated)
            return;
        (_isStored, _end) = (true, NotePlace.Read(ref r));
        _marks.AddRange(
            ByteReader.Array(ref r, NotePlace.EncodedBytes, (ref each) => new NoteMark(each.UInt128(), NotePlace.Read(ref each))));
        _firstRow = _marks[0].Place.Row;
    }

    /// <summary>The notes that belong to a state that was just frozen.</summary>
    public FrozenNotes Freeze(FrozenState state) => new(state, keys, [.. _marks], applier.State.IsFlushing ? _endBeforeFlush : _end.Row);

    /// <summary>Notes all changes from now on, and forgets the cuts that are no longer needed.</summary>
    public void Mark(UInt128 cut, NoteOrder order)
    {
        if (applier.Purge.Index > applier.FlushedIndex)
            return;     // the next flush may name purged keys
        var inUseFrom = order.Kept is [var first, ..] ? _marks.FindIndex(mark => mark.Cut == first) : 0;
        var needless = _marks.Take(Math.Max(inUseFrom, _marks.Count - MostMarks)).Where(mark => !order.Kept.Contains(mark.Cut)).ToList();
        _marks.RemoveAll(needless.Contains);
        _marks.Add(new NoteMark(cut, _end));
        applier.State.KeepLaterDeletions();
    }

    /// <summary>The next flush deletes all notes.</summary>
    public void Drop() => _marks.Clear();

    /// <summary>Adds the notes of the batch that a flush has just taken.</summary>
    /// <param name="mayTake">False for a number of bytes that is too large. The oldest cuts are then forgotten.</param>
    public void SaveTo(WriteSet writes, Func<long, bool> mayTake)
    {
        if (_isOutdated)
            writes.DeleteRange(Table.State, keys.Of([]), keys.End);
        (_isOutdated, _endBeforeFlush) = (false, _end.Row);
        if (_marks.Count == 0 && !_isStored)
            return;
        if (_marks.Count > 0)
            AddRun(writes, NoteRun.RowsOf(applier.State.LastBatch));
        _marks.RemoveAll(mark => _end.Runs - mark.Place.Runs > MostRuns || !mayTake(_end.Bytes - mark.Place.Bytes));
        _isStored = _marks.Count > 0;
        DeleteRowsBefore(_isStored ? _marks[0].Place.Row : _end.Row, writes);
        if (_isStored)
            writes.PutOwned(Table.State, keys.Of([]), Head());
        else
            writes.Delete(Table.State, keys.Of([]));
    }

    private void AddRun(WriteSet writes, List<byte[]> rows)
    {
        foreach (var (number, row) in rows.Index())
            writes.PutOwned(Table.State, KeyOf(_end.Row + number), row);
        _end = new NotePlace(_end.Row + rows.Count, _end.Runs + Math.Sign(rows.Count), _end.Bytes + rows.Sum(row => (long)row.Length));
    }

    private void DeleteRowsBefore(long end, WriteSet writes)
    {
        if (end - _firstRow > ManyRows)
        {
            writes.DeleteRange(Table.State, KeyOf(_firstRow), KeyOf(end));
            _firstRow = end;
        }

        while (_firstRow < end)
            writes.Delete(Table.State, KeyOf(_firstRow++));
    }

    private byte[] KeyOf(long row) => keys.Of(NoteRun.KeyOf(row));

    private byte[] Head()
    {
        var w = new ByteWriter();
        w.Int64(applier.Position.Index);
        _end.Write(w);
        w.Int32(_marks.Count);
        foreach (var mark in _marks)
        {
            w.UInt128(mark.Cut);
            mark.Place.Write(w);
        }

        return w.ToArray();
    }
}
