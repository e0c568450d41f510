using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>What the journal knows of a persistence id. It stays when all events are deleted, so that no sequence number is used again.</summary>
/// <param name="Highest">The highest sequence number of an event.</param>
/// <param name="Deleted">Events up to this number are deleted.</param>
/// <param name="Removed">Deleted events up to this number take no more room, unless they are in a <see cref="KeptRange"/>.</param>
/// <param name="Snapshot">The highest number of a snapshot; -1 when there is none.</param>
internal readonly record struct IdRecord(long Highest, long Deleted, long Removed, long Snapshot)
{
    /// <summary>The record of an id that has stored nothing yet.</summary>
    public static readonly IdRecord New = new(0, 0, 0, -1);

    /// <summary>The log time of the last event in seconds since 1970. It is 0 before the fifth level.</summary>
    public long WrittenAt { get; init; }

    /// <summary>The number of its events. Only an import keeps this and the next values, and any other change drops them.</summary>
    public long ImportedEvents { get; init; }

    /// <inheritdoc cref="Import.IdSummary.SnapshotSum"/>
    public long ImportedSnapshotSum { get; init; }

    /// <inheritdoc cref="Import.IdSummary.EventSum"/>
    public long ImportedEventSum { get; init; }

    public static IdRecord? Of(IStateReader state, ReadOnlySpan<byte> id) => state.Get(JournalKeys.Id(id)) is { } row ? Decode(row) : null;

    public static IdRecord Decode(byte[] row)
    {
        var reader = new ByteReader(row);
        return new IdRecord(reader.Int64(), reader.Int64(), reader.Int64(), reader.Int64())
        {
            WrittenAt = reader.Remaining > 0 ? reader.Int64() : 0,
            ImportedEvents = reader.Remaining > 0 ? reader.Int64() : 0,
            ImportedSnapshotSum = reader.Remaining > 0 ? reader.Int64() : 0,
            ImportedEventSum = reader.Remaining > 0 ? reader.Int64() : 0,
        };
    }

    /// <summary>The record of an id that continues with the event <paramref name="next"/>. Without earlier events, reads and deletions begin there.</summary>
    public IdRecord ContinuedAt(long next) => Removed == Highest ? new IdRecord(next - 1, next - 1, next - 1, Snapshot) : this with { Highest = next - 1 };

    public void Save(IStateSpace state, ReadOnlySpan<byte> id, bool isImport = false)
    {
        var writer = new ByteWriter(40);
        writer.Int64(Highest);
        writer.Int64(Deleted);
        writer.Int64(Removed);
        writer.Int64(Snapshot);
        if (state.Level >= JournalMachine.FifthLevel)
            writer.Int64(WrittenAt);
        if (isImport)
        {
            writer.Int64(ImportedEvents);
            writer.Int64(ImportedSnapshotSum);
            if (state.Level >= JournalMachine.SeventhLevel)
                writer.Int64(ImportedEventSum);
        }

        state.Put(JournalKeys.Id(id), writer.ToArray());
    }
}
