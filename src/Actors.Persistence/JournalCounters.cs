using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>How many events and ids the journal has counted.</summary>
internal readonly record struct JournalCounters(long Events, long Ids)
{
    public static JournalCounters Of(IStateReader state)
    {
        if (state.Get(JournalKeys.Counters) is not { } bytes)
            return default;
        var reader = new ByteReader(bytes);
        return new JournalCounters(reader.Int64(), reader.Int64());
    }

    public void Save(IStateSpace state)
    {
        var writer = new ByteWriter(16);
        writer.Int64(Events);
        writer.Int64(Ids);
        state.Put(JournalKeys.Counters, writer.ToArray());
    }
}
