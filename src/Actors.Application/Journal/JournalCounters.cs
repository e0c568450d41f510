using Actors.Persistence.Import;
using Actors.Persistence.Moves;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>How many events and ids the journal has counted.</summary>
internal readonly record struct JournalCounters(long Events, long Ids)
{
    /// <summary>It is in this row, because each write must look at it.</summary>
    public ImportPhase Import { get; init; }

    /// <inheritdoc cref="Import"/>
    public MovePhase Move { get; init; }

    public static JournalCounters Of(IStateReader state)
    {
        if (state.Get(JournalKeys.Counters) is not { } bytes)
            return default;
        var reader = new ByteReader(bytes);
        return new JournalCounters(reader.Int64(), reader.Int64())
        {
            Import = reader.Remaining > 0 ? (ImportPhase)reader.Byte() : default,
            Move = reader.Remaining > 0 ? (MovePhase)reader.Byte() : default,
        };
    }

    public void Save(IStateSpace state)
    {
        var writer = new ByteWriter(18);
        writer.Int64(Events);
        writer.Int64(Ids);
        if (Import is not ImportPhase.None || Move is not MovePhase.Open)
            writer.Byte((byte)Import);
        if (Move is not MovePhase.Open)
            writer.Byte((byte)Move);
        state.Put(JournalKeys.Counters, writer.ToArray());
    }
}
