using Akka.Actor;
using Akka.Configuration;

namespace Actors.Persistence;

/// <summary>Snapshots in Akka's local store, which the actors do not read. They may be all that is left of deleted events.</summary>
/// <remarks>Actors move between nodes, so the folder need not have the snapshot of the very actor that lacks one.</remarks>
internal sealed class IgnoredSnapshots(string folder)
{
    /// <summary>Null when there are none, which is usual.</summary>
    public static IgnoredSnapshots? In(ActorSystem system) =>
        DefaultPlugins.FolderOfIgnoredSnapshots(system.Settings.Config) is { } folder ? new IgnoredSnapshots(folder) : null;

    /// <exception cref="ConfigurationException">The id has deleted events and no replicated snapshot.</exception>
    public async Task RequireWholeHistoryAsync(JournalClient journal, string id)
    {
        if (!await journal.IsDeletedAsync(id, number: 1).ConfigureAwait(false))
            return;
        if (await journal.LoadSnapshotAsync(id, JournalMachine.AnySnapshot).ConfigureAwait(false) is not null)
            return;
        throw new ConfigurationException($"'{id}' has deleted events and no replicated snapshot, while {folder} has local ones: "
            + "import them with JournalCopy, remove that folder, and restart");
    }
}
