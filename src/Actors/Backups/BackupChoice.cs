using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>Chooses the backup for a restore that names none. It refuses when the operator could mean another cluster's data.</summary>
internal sealed class BackupChoice(BackupRepository repository, BackupSelection selection, CancellationToken cancellation)
{
    /// <param name="backups">All backups of the target, oldest first.</param>
    public async Task<Manifest> ChooseAsync(IEnumerable<(string Cluster, string Id)> backups)
    {
        var clusters = backups.Where(each => !repository.IsOfTwin(each.Cluster, each.Id)).ToLookup(each => each.Cluster, each => each.Id);
        var newest = new List<Manifest>();
        foreach (var cluster in clusters)
        {
            if (await NewestAsync(cluster.Key, cluster, Fits).ConfigureAwait(false) is { } manifest)
                newest.Add(manifest);
        }

        var chosen = newest.Find(HasKeys) ?? newest.FirstOrDefault()
            ?? throw Refused($"{repository.Name} has no backup of {selection}: see 'actors backups list'");
        foreach (var other in newest.Where(each => each.ClusterId != chosen.ClusterId))
        {
            if (!await IsEmptySuccessorAsync(other, clusters[other.ClusterId], chosen).ConfigureAwait(false))
            {
                throw Refused($"{repository.Name} has backups of {newest.Count} clusters: name one backup with --backup or "
                    + $"actors.restore-backup; the newest of each are {string.Join(", ", newest.Select(Describe))}");
            }
        }

        if (await HasTwinsAsync(chosen.ClusterId, [.. clusters[chosen.ClusterId]]).ConfigureAwait(false))
        {
            throw Refused($"{repository.Name} has backups of cluster {chosen.ClusterId} and of a clone of it: "
                + "see 'actors backups list', and name one backup with --backup or actors.restore-backup");
        }

        return chosen;
    }

    private static string Describe(Manifest manifest) =>
        $"{manifest.Id} ({manifest.Summary.Keys} keys of {(manifest.ClusterName is "" ? manifest.ClusterId : manifest.ClusterName)})";

    // A new cluster with the old settings has made backups before anybody restores.
    private async Task<bool> IsEmptySuccessorAsync(Manifest newest, IEnumerable<string> ids, Manifest lost)
    {
        var beganLater = string.CompareOrdinal(ids.First(), lost.Id) > 0;

        // A legacy backup has no name. Only a cluster without any key can then be told from one that has lost some.
        var fitsName = lost.ClusterName is "" ? newest.Summary.Keys == 0 : newest.ClusterName == lost.ClusterName;
        if (!HasKeys(lost) || !beganLater || !fitsName)
            return false;
        return await NewestAsync(newest.ClusterId, ids, HasKeys).ConfigureAwait(false) is null;
    }

    // Only a cluster's root can tell its backups from a twin's. But twins use the same numbers, and each notes the other's backups.
    private async Task<bool> HasTwinsAsync(string cluster, List<string> ids)
    {
        if (cluster == repository.Owner?.ClusterId)
            return false;
        if (ids.Select(BackupSerial.In).OfType<BackupSerial>().CountBy(serial => serial.Number).Any(uses => uses.Value > 1))
            return true;
        return await NewestAsync(cluster, ids, _ => true).ConfigureAwait(false) is { } newest && ids.Contains(newest.TwinBackup);
    }

    private async Task<Manifest?> NewestAsync(string cluster, IEnumerable<string> ids, Func<Manifest, bool> isWanted)
    {
        foreach (var id in ids.Reverse())
        {
            if (await repository.ReadAsync(cluster, id, cancellation).ConfigureAwait(false) is { } manifest && isWanted(manifest))
                return manifest;
        }

        return null;
    }

    private bool Fits(Manifest manifest)
    {
        var hasParts = manifest.PartsOf(selection).Any();
        if (selection.Scope is BackupScope.Group or BackupScope.Keyspace)
            return hasParts;
        return manifest.Selection == selection || (manifest.Selection.Scope is BackupScope.All && hasParts);
    }

    private bool HasKeys(Manifest manifest) => manifest.PartsOf(selection).Any(part => part.Keys > 0);
}
