using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>Removes events of one id with their parts, and takes them out of all lists. The events between them may stay.</summary>
internal sealed class EventRemover(IStateSpace state, ReadOnlyMemory<byte> id)
{
    private readonly long? _blocksFrom = EventLists.BlocksFrom(state);
    private readonly Removals _removals = new();
    private readonly List<long> _numbers = [];
    private EventRows _rows = new(state, id);

    /// <returns>Null if there is no such event.</returns>
    public DeletedEvent? Read(long number)
    {
        if (_rows.Get(number) is not { IsEmpty: false } row)
            return null;
        var reader = new ByteReader(row);
        return new DeletedEvent(number, reader.Int64(), EventRecord.Read(ref reader), row);
    }

    /// <summary>The numbers must ascend. The row itself goes in <see cref="Save"/>, so that a run is rewritten once.</summary>
    public void Remove(in DeletedEvent deleted)
    {
        if (SkipMarks.IsSkipped(deleted.Row))
            SkipMarks.Count(state, id.Span, -1);
        EventLists.Remove(state, deleted.Place, deleted.Record.Tags, isInBlock: deleted.Place >= _blocksFrom, _removals);
        Uploads.Remove(state, deleted.Record.Content);
        _numbers.Add(deleted.Number);
    }

    public void Save()
    {
        _rows.RemoveAll(state, _numbers);
        _removals.Save(state);
    }
}

/// <param name="Row">See <see cref="EventRows"/>.</param>
internal readonly record struct DeletedEvent(long Number, long Place, EventRecord Record, ReadOnlyMemory<byte> Row)
{
    /// <summary>The removal of so many bytes counts as much work as that of a row.</summary>
    public const int BytesPerStep = 2 << 10;

    /// <summary>With its parts. The last part counts as a whole one.</summary>
    public long Bytes => Row.Length + ((long)Record.Content.Parts * Uploads.PartBytes);
}
