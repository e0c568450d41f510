using Actors.Hosting.Journals;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Event;

namespace Actors.Persistence.Import;

/// <summary>Carries out an operator's order to discard an import. It needs no import on this node, and no database.</summary>
internal static class ImportDiscard
{
    /// <summary>The command line, in quotes.</summary>
    public static string CommandFor(string group) =>
        group == PluginSettings.FirstGroup ? "'actors journal discard-import'" : $"'actors journal discard-import --journal {group}'";

    /// <inheritdoc cref="IJournalFeature.DiscardImport"/>
    public static Task<DiscardedImport>? Start(ActorSystem system, string group, long? confirmed) =>
        PersistenceGroups.Of(system).FindJournal(group) is { } journal ? RunAsync(system, new ImportTarget(journal), confirmed) : null;

    private static async Task<DiscardedImport> RunAsync(ActorSystem system, ImportTarget journal, long? confirmed)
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
            if (await SwitchGuard.IsJournalInUseAsync(system, group).ConfigureAwait(false))
                throw Refused("is in use: first start all processes with WithSqlPersistence, and without Switch = true");
            if (confirmed != events)
            {
                throw Refused(
                    $"has switched, and SQL may lack its {events} events: export them in a process without the import, "
                    + $"and then confirm with --events {events}");
            }
        }

        await journal.Client.SubmitAsync(DiscardCommand.Of(layout.Import, lastPlace)).ConfigureAwait(false);
        system.Log.Warning("an operator has discarded the import of the journal '{0}', with {1} events", group, events);
        return new DiscardedImport(events);

        OperationFailedException Refused(string reason) => new(Outcome.Failed, $"the journal '{group}' {reason}");
    }
}
