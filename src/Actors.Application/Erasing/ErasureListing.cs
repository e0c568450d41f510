using Actors.Backups;
using Actors.Clustering;
using Actors.Persistence.EntityStore;
using Actors.Replication.Operations;
using Actors.Timing;

namespace Actors.Erasing;

/// <summary>Writes new erasures to the target of the backups, so that a restore can repeat them.</summary>
internal sealed class ErasureListing(ClusterNode node, ErasureSurvey survey)
{
    /// <summary>Erasures that follow each other closely share a file.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Null without <c>actors.backup.to</c>.</summary>
    public BackupRepository? Target => node.Root?.Backups.Repository is { Owner: not null } repository ? repository : null;

    /// <summary>Ends when no erasure is unlisted. Without a target, it only takes them from the journal's list.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var groups = await survey.GroupsAsync().ConfigureAwait(false);
        while ((await Task.WhenAll(groups.Select(group => ListAsync(group, stop))).ConfigureAwait(false)).Contains(true))
            await node.Time.PauseAsync(Pause, stop).ConfigureAwait(false);
    }

    // A backup from before a move has the entities in the groups of that time.
    private static async Task AddAsync(ErasureList list, ErasureJournal group, ListedErasure[] erasures)
    {
        await list.AddAsync(group.Group, erasures).ConfigureAwait(false);
        foreach (var former in await group.ReadFormerGroupsAsync().ConfigureAwait(false))
        {
            var own = erasures.Where(each => former.Had(each.Id)).Select(each => each with { Revision = former.Revision }).ToList();
            if (own.Count > 0)
                await list.AddAsync(former.Name, own).ConfigureAwait(false);
        }
    }

    /// <summary>False when there was nothing to list.</summary>
    private async Task<bool> ListAsync(ErasureJournal group, CancellationToken stop)
    {
        var after = "";
        for (var hasMore = await group.SearchAsync().ConfigureAwait(false); hasMore;)
        {
            var erasures = await group.ReadUnlistedAsync(after).ConfigureAwait(false);
            if (erasures.Length == 0)
                break;
            if (Target?.WithPresentKeys() is { } target)
                await AddAsync(new ErasureList(target, target.Owner!.ClusterId, stop), group, erasures).ConfigureAwait(false);
            await group.NoteListedAsync(erasures).ConfigureAwait(false);
            after = erasures[^1].Id;
            hasMore = erasures.Length == ListedErasure.PerCommand;
        }

        return after is not "";
    }
}
