using Actors.Clustering;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Erasing;

/// <summary>Says of one erased entity what is done, and what still waits.</summary>
internal sealed class ErasureReport(ClusterNode node, ErasureBound bound, ErasureSurvey survey, ErasureListing listing)
{
    private static readonly TimeSpan TargetTimeout = TimeSpan.FromSeconds(10);

    /// <param name="id">The persistence id.</param>
    /// <param name="index">That of its group in the journal.</param>
    public async Task<EntityErasureEntry> OfAsync(string id, int index, CancellationToken stop)
    {
        var group = (await survey.GroupsAsync().ConfigureAwait(false))[index];
        var entry = new EntityErasureEntry(Done: ["journal: a recovery and a query get nothing from before the erasure"], Waiting: []);
        if (await group.ReadAsync(id).ConfigureAwait(false) is not { } progress)
        {
            entry.Waiting.Add($"all else is known soon after all nodes run {VersionNames.Own}");
            return entry;
        }

        if (progress.Open is { } open)
        {
            await AddHoldersAsync(entry, new Erasure(open, index), stop).ConfigureAwait(false);
            var nodes = string.Join(", ", node.Root?.Local.Copy.Usable.Select(each => each.Name) ?? node.Nodes);
            entry.Waiting.Add($"nodes: the files of {nodes} may have the data until a purge, due by {progress.Time + bound.Limit:u}");
        }
        else
        {
            entry.Done.Add("projections: all have forgotten it");
            entry.Done.Add($"nodes: no file has the data since {progress.CompletedAt:u}");
        }

        await AddBackupsAsync(entry, progress, stop).ConfigureAwait(false);
        return entry;
    }

    private async Task AddHoldersAsync(EntityErasureEntry entry, Erasure erasure, CancellationToken stop)
    {
        try
        {
            var holders = (await survey.FindHoldersAsync([erasure], stop).ConfigureAwait(false)).GetValueOrDefault(erasure) ?? [];
            entry.Waiting.AddRange(holders.Select(holder => holder.Line));
            if (!holders.Exists(holder => holder.IsProjection))
                entry.Done.Add("projections: all have forgotten it");
        }
        catch (OperationFailedException e)
        {
            entry.Waiting.Add($"projections: they cannot be asked ({e.Message})");
        }
    }

    // A backup from after the erasure may still have a reply, a message or an event that was kept for a projection.
    private async Task AddBackupsAsync(EntityErasureEntry entry, ErasureProgress progress, CancellationToken stop)
    {
        if (listing.Target is not { } target)
        {
            entry.Waiting.Add("backups: the cluster has no target, so delete those that you have made by hand");
            return;
        }

        if (progress.IsListed)
            entry.Done.Add("restores: they repeat the erasure");
        else
            entry.Waiting.Add($"restores: {target.Name} does not list the erasure yet");
        try
        {
            var backups = await target.PointsAsync(withIncrements: false, stop).WaitAsync(TargetTimeout, stop).ConfigureAwait(false);
            backups.RemoveAll(backup => progress.Open is null && backup.Time > progress.CompletedAt);
            var versions = await target.Target.WhyDeletedFilesStayAsync(stop).WaitAsync(TargetTimeout, stop).ConfigureAwait(false);
            if (backups.Count > 0)
                entry.Waiting.Add($"backups: {backups.Count} in {target.Name} may have the data until they expire, up to {backups[^1].Id}");
            else if (versions is not null)
                entry.Waiting.Add($"backups: {versions}");
            else
                entry.Done.Add($"backups: none in {target.Name} has the data");
        }
        catch (Exception e) when (e is OperationFailedException or TimeoutException)
        {
            entry.Waiting.Add($"backups: {target.Name} cannot be read ({e.Message})");
        }
    }
}
