using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.Import;

/// <summary>The numbers are stored, so they stay.</summary>
internal enum ImportPhase : byte
{
    None = 0,

    /// <summary>Only the import changes the journal.</summary>
    Importing = 1,

    /// <summary>The import changes nothing any more.</summary>
    Switched = 2,
}

/// <summary>Sums over the whole database. A write raises one of them, and emptying the tables raises none.</summary>
/// <param name="Deleted">The sum of the numbers up to which each id is deleted.</param>
/// <param name="Newest">The latest time of an event or snapshot, in ticks.</param>
internal readonly record struct SqlTotals(long Events, long Deleted, long Newest)
{
    public static SqlTotals Read(ref ByteReader reader) => new(reader.Int64(), reader.Int64(), reader.Int64());

    public SqlTotals Add(SqlSummary id) => new(Events + id.Summary.Events, Deleted + id.Summary.Deleted, Math.Max(Newest, id.Newest));

    public bool Exceeds(SqlTotals earlier) => Events > earlier.Events || Deleted > earlier.Deleted || Newest > earlier.Newest;

    public void Write(ByteWriter writer)
    {
        writer.Int64(Events);
        writer.Int64(Deleted);
        writer.Int64(Newest);
    }
}

/// <summary>How far the import of a journal is. It is stored with the rows, so any node can continue.</summary>
internal record struct ImportState
{
    /// <summary>It is stored in the <see cref="JournalCounters"/>.</summary>
    public ImportPhase Phase { get; set; }

    /// <summary>The token of the run that owns the import; 0 for none. Only that run may change rows.</summary>
    public long Owner { get; set; }

    /// <summary>True when the owner's node is set to switch.</summary>
    public bool OwnerSwitches { get; set; }

    /// <summary>Rises while the owner lives.</summary>
    public long Beats { get; set; }

    /// <summary>The rows up to this ordering were copied, unless they committed late.</summary>
    public long Copied { get; set; }

    /// <summary>The events up to this ordering were compared byte for byte.</summary>
    public long Compared { get; set; }

    public bool HasComparedSnapshots { get; set; }

    public long Events { get; set; }

    /// <summary>The ids with a highest number. With this and the next count, a scan of the database notices an id that is gone.</summary>
    public long IdsWithNumbers { get; set; }

    public long IdsWithSnapshots { get; set; }

    public SqlTotals AtSwitch { get; set; }

    /// <summary>True when a node has seen a write to the database after the switch.</summary>
    public bool HasDiverged { get; set; }

    /// <summary>The last place from before an earlier import was discarded. New events get higher ones.</summary>
    public long DiscardedPlace { get; set; }

    public static ImportState Of(IStateReader state)
    {
        var reader = new ByteReader(state.Get(JournalKeys.ImportState));
        return reader.Remaining == 0 ? default : Read(JournalCounters.Of(state).Import, ref reader);
    }

    /// <summary>Answers <see cref="JournalRequest.ReadImport"/>, and each <see cref="ImportCommand"/>.</summary>
    public static void Answer(IStateReader state, ByteWriter answer)
    {
        var import = Of(state);
        answer.Byte((byte)import.Phase);
        import.Write(answer);
    }

    public static ImportState FromAnswer(ReadOnlyMemory<byte> answer)
    {
        var reader = new ByteReader(answer);
        return Read((ImportPhase)reader.Byte(), ref reader);
    }

    /// <summary>The highest place that a reader may have stored.</summary>
    public readonly long LastPlace(JournalCounters counters) => Math.Max(counters.Events, Math.Max(Copied, DiscardedPlace));

    public readonly void Save(IStateSpace state)
    {
        var writer = new ByteWriter();
        Write(writer);
        state.Put(JournalKeys.ImportState, writer.ToArray());
    }

    private static ImportState Read(ImportPhase phase, ref ByteReader reader) => new()
    {
        Phase = phase,
        OwnerSwitches = reader.Bool(),
        HasComparedSnapshots = reader.Bool(),
        HasDiverged = reader.Bool(),
        Owner = reader.Int64(),
        Beats = reader.Int64(),
        Copied = reader.Int64(),
        Compared = reader.Int64(),
        Events = reader.Int64(),
        IdsWithNumbers = reader.Int64(),
        IdsWithSnapshots = reader.Int64(),
        AtSwitch = SqlTotals.Read(ref reader),
        DiscardedPlace = reader.Remaining > 0 ? reader.Int64() : 0,
    };

    private readonly void Write(ByteWriter writer)
    {
        writer.Bool(OwnerSwitches);
        writer.Bool(HasComparedSnapshots);
        writer.Bool(HasDiverged);
        foreach (var number in (ReadOnlySpan<long>)[Owner, Beats, Copied, Compared, Events, IdsWithNumbers, IdsWithSnapshots])
            writer.Int64(number);
        AtSwitch.Write(writer);
        if (DiscardedPlace > 0)
            writer.Int64(DiscardedPlace);
    }
}
