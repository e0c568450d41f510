using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.Import;

/// <summary>Empties a journal that an import has filled. Its layout and its last place stay, and the roster is beside the keys.</summary>
internal static class DiscardCommand
{
    /// <param name="phase">The phase that the sender has seen.</param>
    /// <param name="lastPlace">After the switch, the last place before the sender has counted the events.</param>
    public static ByteWriter Of(ImportPhase phase, long lastPlace)
    {
        var command = JournalClient.Begin(JournalRequest.DiscardImport);
        command.Byte((byte)phase);
        command.Int64(lastPlace);
        return command;
    }

    public static void Apply(ref ByteReader reader, ApplyContext context)
    {
        var state = context.State;
        var counters = JournalCounters.Of(state);
        var isAsSeen = (ImportPhase)reader.Byte() == counters.Import && counters.Import is not ImportPhase.None;
        var hasNewEvents = counters.Import is ImportPhase.Switched && reader.Int64() != counters.Events;
        if (!isAsSeen || hasNewEvents)
            throw new CommandRejectedException("the journal has changed meanwhile: stop the processes that use it, and discard again");
        if (context.Backlog is { IsEmpty: false })
            throw new CommandRejectedException("entities have messages, timers or effects in the journal: drop them with 'actors backlog'");

        var import = ImportState.Of(state);
        var last = import.LastPlace(counters);
        JournalMachine.DeleteAllBut(state);
        new JournalCounters(last, Ids: 0).Save(state);

        // The beat tells a running owner that its import has ended.
        new ImportState { Beats = import.Beats + 1, DiscardedPlace = last }.Save(state);
        context.Publish(JournalMachine.News, []);
    }
}
