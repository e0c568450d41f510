using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.Import;

/// <summary>The first byte of a step in an <see cref="ImportCommand"/>. The numbers are in logs, so they stay.</summary>
internal enum ImportStep : byte
{
    /// <summary>Makes the sender the owner. The first claim begins the import. After the switch, it changes nothing.</summary>
    Claim = 1,

    /// <summary>Shows that the owner lives. From anybody else, it changes nothing.</summary>
    Beat = 2,

    /// <summary>Sets the comparison back to a place. Any node may send it. The import then has no owner until the next claim.</summary>
    Doubt = 3,

    /// <summary>Notes a write to the database after the switch, so that the alarm outlives a restart. Anybody may send it.</summary>
    Diverge = 4,

    PutEvent = 10,
    RemoveEvent = 11,
    RaiseHighest = 12,
    SetNumbers = 13,
    PutSnapshot = 14,
    RemoveSnapshot = 15,

    /// <summary>From the seventh level on.</summary>
    SetEventSum = 16,

    Copied = 20,
    Compared = 21,
    ComparedSnapshots = 22,
    Switch = 23,
}

/// <summary>Applies the steps of an import. A command begins with the token of its sender, and is answered with the state.</summary>
/// <remarks>Only the owner may change rows. So a node that was paused cannot bring back what its successor has removed.</remarks>
internal static class ImportCommand
{
    /// <summary>New events begin this far behind the last imported one. The newest rows of a database may be gone, but were read.</summary>
    public const long OffsetGap = 1_000_000_000;

    public const string Importing = "the journal imports from SQL, and serves nothing else until the switch: see 'actors status'";

    /// <exception cref="CommandRejectedException">An import runs.</exception>
    public static JournalCounters CountersUnlessImporting(IStateReader state) =>
        JournalCounters.Of(state) is { Import: not ImportPhase.Importing } counters
            ? counters
            : throw new CommandRejectedException(Importing);

    public static void Apply(ref ByteReader reader, ApplyContext context, ByteWriter answer)
    {
        var (state, token, first) = (context.State, reader.Int64(), (ImportStep)reader.Byte());
        var import = ImportState.Of(state);
        var isOwner = import.Phase is ImportPhase.Importing && import.Owner == token;
        switch (first)
        {
            case ImportStep.Claim when import.Phase is not ImportPhase.Switched:
                if (import.Phase is ImportPhase.None)
                    Begin(state);
                (import with { Owner = token, OwnerSwitches = reader.Bool(), Beats = import.Beats + 1 }).Save(state);
                break;
            case ImportStep.Beat when isOwner:
                (import with { Beats = import.Beats + 1 }).Save(state);
                break;
            case ImportStep.Doubt when import.Phase is ImportPhase.Importing:
                (import with { Owner = 0, Compared = Math.Min(import.Compared, reader.Int64()), HasComparedSnapshots = false }).Save(state);
                break;
            case ImportStep.Diverge when import.Phase is ImportPhase.Switched:
                (import with { HasDiverged = true }).Save(state);
                break;
            case ImportStep.Claim or ImportStep.Beat or ImportStep.Doubt or ImportStep.Diverge:
                break;
            case var _ when isOwner:
                ApplySteps(first, ref reader, context, import);
                break;
            default:
                throw new CommandRejectedException("another node has taken over the import, or has finished it");
        }

        ImportState.Answer(state, answer);
    }

    private static void Begin(IStateSpace state)
    {
        var counters = JournalCounters.Of(state);
        if (counters.Ids > 0 || JournalMachine.Found(state, groups: 1, isSeparate: true) != 1)
            throw new CommandRejectedException("an import needs a journal with one group, and without data of its own");

        // After a discard, the import has the last place. Rows are put faster behind the end of the journal.
        (counters with { Events = 0, Import = ImportPhase.Importing }).Save(state);
        state.Put(JournalKeys.BlocksFrom, EventLists.RowOf(1));
    }

    private static void ApplySteps(ImportStep step, ref ByteReader reader, ApplyContext context, ImportState import)
    {
        var (rows, switches) = (new ImportedRows(context), false);
        for (; ; step = (ImportStep)reader.Byte())
        {
            switch (step)
            {
                case ImportStep.PutEvent: rows.PutEvent(reader.Block(), reader.Int64(), reader.Int64(), reader.Block()); break;
                case ImportStep.RemoveEvent: rows.RemoveEvent(reader.Block(), reader.Int64(), reader.Int64()); break;
                case ImportStep.RaiseHighest: rows.RaiseHighest(reader.Block().Span, reader.Int64()); break;
                case ImportStep.SetNumbers: rows.SetNumbers(reader.Block().Span, reader.Int64(), reader.Int64()); break;
                case ImportStep.SetEventSum when context.State.Level >= JournalMachine.SeventhLevel:
                    rows.SetEventSum(reader.Block().Span, reader.Int64());
                    break;
                case ImportStep.PutSnapshot:
                    rows.PutSnapshot(reader.Block().Span, reader.Int64(), reader.Int64(), Content.Read(ref reader));
                    break;
                case ImportStep.RemoveSnapshot: rows.RemoveSnapshot(reader.Block().Span, reader.Int64()); break;
                case ImportStep.Copied: import.Copied = reader.Int64(); break;
                case ImportStep.Compared: import.Compared = reader.Int64(); break;
                case ImportStep.ComparedSnapshots: import.HasComparedSnapshots = true; break;
                case ImportStep.Switch: (import.AtSwitch, switches) = (SqlTotals.Read(ref reader), true); break;
                default: throw new CommandRejectedException($"{step:D} is not a step of an import");
            }

            if (reader.Remaining == 0)
                break;
        }

        rows.End(import).Save(context.State);
        if (!switches)
            return;
        var counters = JournalCounters.Of(context.State);
        var last = import.LastPlace(counters) + OffsetGap;
        (counters with { Events = last, Import = ImportPhase.Switched }).Save(context.State);
        context.Publish(JournalMachine.News, []);
    }
}
