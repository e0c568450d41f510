using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.Import;

/// <summary>Changes events and snapshots for one <see cref="ImportCommand"/>: at any place, in any order, and with gaps.</summary>
/// <remarks>A repeated change is harmless. Nobody reads during an import, so nothing is kept for subscriptions, or published.</remarks>
internal sealed class ImportedRows(ApplyContext context)
{
    private readonly IStateSpace _state = context.State;
    private readonly HashSet<int> _recentIds = [];      // hashes
    private readonly List<(ListedEvent Event, IReadOnlyList<string> Tags)> _unlisted = [];      // all of one block
    private long _last = JournalCounters.Of(context.State).Events;
    private long _events;       // this and the next two are changes of the counts
    private long _idsWithNumbers;
    private long _idsWithSnapshots;

    /// <summary>Replaces any event with this number, and any at this place.</summary>
    public void PutEvent(ReadOnlyMemory<byte> id, long number, long place, ReadOnlyMemory<byte> record)
    {
        if (place <= _last)
        {
            List();
            foreach (var other in EventLists.Between(_state, default, place - 1, place).ToList())
                RemoveEvent(other.Id, other.Number, place);
        }

        var known = Open(id.Span);
        if (number <= known.Highest)
        {
            RemoveEvent(id, number, place: null);
            known = Open(id.Span);
        }

        var fields = new ByteReader(record);
        var stored = EventRecord.Read(ref fields);
        Uploads.Keep(_state, stored.Content);

        // The events of a run must ascend. It saves work only if they come close together, because each one stores it again.
        var isBusy = !_recentIds.Add(Topics.OfId(id.Span));
        EventRows.Add(_state, id.Span, number, place, record.Span, shares: isBusy && number > known.Highest);
        if (_unlisted is [var (open, _), ..] && open.Place / EventLists.BlockPlaces != place / EventLists.BlockPlaces)
            List();
        _unlisted.Add((new ListedEvent(place, number, id), stored.Tags));
        _last = Math.Max(_last, place);
        var deleted = known.ImportedEvents == 0 ? number - 1 : Math.Min(known.Deleted, number - 1);
        var changed = Counted(known, place, stored.Content, change: 1);
        Save(id.Span, known, changed with { Highest = Math.Max(known.Highest, number), Deleted = deleted });
    }

    /// <param name="place">An event that has another place stays. Null for any place.</param>
    public void RemoveEvent(ReadOnlyMemory<byte> id, long number, long? place)
    {
        List();
        var remover = new EventRemover(_state, id);
        if (remover.Read(number) is not { } found || found.Place != (place ?? found.Place))
            return;
        var known = Open(id.Span);
        var changed = Counted(known, found.Place, found.Record.Content, change: -1);
        remover.Remove(found);
        remover.Save();
        Save(id.Span, known, changed);
    }

    public void RaiseHighest(ReadOnlySpan<byte> id, long highest)
    {
        var known = Open(id);
        if (highest > known.Highest)
            Save(id, known, known with { Highest = highest, Deleted = known.ImportedEvents == 0 ? highest : known.Deleted });
    }

    /// <summary>The sender has removed the events outside these numbers.</summary>
    public void SetNumbers(ReadOnlySpan<byte> id, long highest, long deleted)
    {
        var known = Open(id);
        Save(id, known, known with { Highest = highest, Deleted = deleted });
    }

    /// <summary>The sender has compared all events of the id.</summary>
    public void SetEventSum(ReadOnlySpan<byte> id, long sum)
    {
        var known = Open(id);
        Save(id, known, known with { ImportedEventSum = sum });
    }

    public void PutSnapshot(ReadOnlySpan<byte> id, long number, long time, Content content)
    {
        var (known, old) = (Open(id), HashOfStored(id, number));
        JournalMachine.SaveSnapshot(context, id, number, time, content);
        SaveSum(id, known, IdSummary.HashOfSnapshot(number, time) - old);
    }

    public void RemoveSnapshot(ReadOnlySpan<byte> id, long number)
    {
        var (known, old) = (Open(id), HashOfStored(id, number));
        JournalMachine.DeleteSnapshots(context, id, new SnapshotRange(number, number, DateTime.MinValue, DateTime.MaxValue));
        SaveSum(id, known, -old);
    }

    /// <returns>The state with the new counts.</returns>
    public ImportState End(ImportState import)
    {
        List();
        (JournalCounters.Of(_state) with { Events = _last }).Save(_state);
        return import with
        {
            Events = import.Events + _events,
            IdsWithNumbers = import.IdsWithNumbers + _idsWithNumbers,
            IdsWithSnapshots = import.IdsWithSnapshots + _idsWithSnapshots,
        };
    }

    private IdRecord Counted(IdRecord known, long place, Content content, int change)
    {
        var beginning = content.Upload == 0 ? content.Bytes : _state.Get(JournalKeys.Part(content.Upload, 0));
        return known with
        {
            ImportedEvents = known.ImportedEvents + change,
            ImportedEventSum = known.ImportedEventSum + (change * IdSummary.HashOfEvent(place, beginning)),
        };
    }

    private long HashOfStored(ReadOnlySpan<byte> id, long number) =>
        _state.Get(JournalKeys.Snapshot(id, number)) is { } row ? IdSummary.HashOfSnapshot(number, new ByteReader(row).Int64()) : 0;

    private void SaveSum(ReadOnlySpan<byte> id, IdRecord known, long change) =>
        Save(id, known, known with { Snapshot = Open(id).Snapshot, ImportedSnapshotSum = known.ImportedSnapshotSum + change });

    private IdRecord Open(ReadOnlySpan<byte> id)
    {
        if (IdRecord.Of(_state, id) is { } known)
            return known;
        JournalMachine.AddId(_state, id);
        IdRecord.New.Save(_state, id);
        return IdRecord.New;
    }

    private void Save(ReadOnlySpan<byte> id, IdRecord before, IdRecord after)
    {
        _events += after.ImportedEvents - before.ImportedEvents;
        _idsWithNumbers += Any(after.Highest) - Any(before.Highest);
        _idsWithSnapshots += Any(after.ImportedSnapshotSum) - Any(before.ImportedSnapshotSum);
        (after with { Removed = after.Deleted }).Save(_state, id, isImport: true);

        static int Any(long value) => value == 0 ? 0 : 1;
    }

    private void List()
    {
        if (_unlisted.Count > 0)
            EventLists.Insert(_state, _unlisted);
        _unlisted.Clear();
    }
}
