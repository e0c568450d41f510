using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Event;

namespace Actors.Persistence.Import;

/// <summary>Carries out an operator's order to discard an import. It needs no import on this node, and no database.</summary>
internal static class ImportDiscard
{
    /// <summary>The command line, in quotes.</summary>
    public static string CommandFor(string group) =>
        group == PluginSettings.FirstGroup ? "'actors journal discard-import'" : $"'actors journal discard-import --journal {group}'";

    /// <param name="confirmed">The number of the journal's events, as the operator has given it.</param>
    /// <exception cref="OperationFailedException">It is refused, or the group does not answer.</exception>
    public static async Task<DiscardedImport> RunAsync(ImportTarget journal, long? confirmed, SwitchGuard guard, ILoggingAdapter log)
    {
        var group = journal.Client.Group.Id.Value;
        var layout = await journal.Client.LayoutAsync().ConfigureAwait(false);
        if (layout.Import is ImportPhase.None)
            throw Refused("has no import, so there is nothing to discard");

        var (_, lastPlace, _) = await journal.Client.ReadAllAsync("", 0, 0).ConfigureAwait(false);
        var events = await journal.IdsAsync().SelectMany(page => page).Select(id => id.Highest - id.DeletedTo).SumAsync()
            .ConfigureAwait(false);
        if (layout.Import is ImportPhase.Switched)
        {
            if (await guard.IsJournalInUseAsync(group).ConfigureAwait(false))
                throw Refused("is in use: first start all processes with WithSqlPersistence, and without Switch = true");
            if (confirmed != events)
            {
                throw Refused(
                    $"has switched, and SQL may lack its {events} events: export them in a process without the import, "
                    + $"and then confirm with --events {events}");
            }
        }

        await journal.Client.SubmitAsync(DiscardCommand.Of(layout.Import, lastPlace)).ConfigureAwait(false);
        log.Warning("an operator has discarded the import of the journal '{0}', with {1} events", group, events);
        return new DiscardedImport(events);

        OperationFailedException Refused(string reason) => new(Outcome.Failed, $"the journal '{group}' {reason}");
    }
}
