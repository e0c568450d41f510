using Actors.Replication;
using Actors.Replication.Operations;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>Chooses the point for a restore that names none. It refuses when the operator could mean another cluster's data.</summary>
internal sealed class BackupChoice(BackupRepository repository, RestoreOptions options, CancellationToken cancellation)
{
    private BackupSelection Selection => options.Selection;

    /// <param name="points">All backups and increments of the target, oldest first.</param>
    public async Task<Manifest> ChooseAsync(IEnumerable<StoredPoint> points)
    {
        var clusters = points.Where(each => !repository.IsOfTwin(each.Cluster, each.Id)).ToLookup(each => each.Cluster);
        var newest = new List<Manifest>();
        var tooLate = new List<Manifest>();     // of the clusters that have no point at the time
        foreach (var cluster in clusters)
        {
            if (!await IsWantedAsync(cluster).ConfigureAwait(false))
                continue;
            if (await NewestAsync(cluster.Where(IsInTime), Fits).ConfigureAwait(false) is { } manifest)
                newest.Add(manifest);
            else if (await FirstAsync(Sparse(cluster.Where(point => !IsInTime(point))), Fits).ConfigureAwait(false) is { } first)
                tooLate.Add(first);
        }

        var chosen = newest.Find(HasKeys) ?? newest.FirstOrDefault() ?? throw Refused(WhyNone(tooLate));
        newest.AddRange(tooLate.Where(each => each.ClusterName != chosen.ClusterName));
        foreach (var other in newest.Where(each => each.ClusterId != chosen.ClusterId))
        {
            if (!await IsEmptySuccessorAsync(other, [.. clusters[other.ClusterId]], chosen).ConfigureAwait(false))
            {
                throw Refused($"{repository.Name} has backups of {newest.Count} clusters: name one with --cluster or "
                    + $"actors.restore-cluster, by its id; they are {string.Join(", ", newest.Select(Describe))}");
            }
        }

        if (await HasTwinsAsync(chosen.ClusterId, [.. clusters[chosen.ClusterId]]).ConfigureAwait(false))
        {
            throw Refused($"{repository.Name} has backups of cluster {chosen.ClusterId} and of a clone of it: "
                + "see 'actors backups list', and name one backup with --backup or actors.restore-backup");
        }

        await RequireNoneMissingAsync(chosen, [.. clusters[chosen.ClusterId]]).ConfigureAwait(false);
        return chosen;
    }

    private static string Describe(Manifest manifest) =>
        $"{manifest.ClusterId} ({(manifest.ClusterName is "" ? "" : $"'{manifest.ClusterName}', ")}with backup {manifest.Id})";

    /// <summary>The full backups, and the last increment of each chain. A search through all increments would take minutes.</summary>
    private static IEnumerable<StoredPoint> Sparse(IEnumerable<StoredPoint> points) => points
        .GroupBy(point => point.Chain?.Points ?? point.Path).Select(same => same.Last()).OrderBy(point => point.Id, StringComparer.Ordinal);

    private bool IsInTime(StoredPoint point) => options.Time is not { } time || point.Time <= time;

    private async Task<bool> IsWantedAsync(IGrouping<string, StoredPoint> cluster)
    {
        if (options.Cluster is not { } wanted)
            return true;
        var isId = Manifest.IsHex(wanted, 32);
        return wanted == (isId ? cluster.Key : (await NewestFullAsync(cluster).ConfigureAwait(false))?.ClusterName);
    }

    private string WhyNone(List<Manifest> tooLate)
    {
        var subject = options.Cluster is null ? $"{Selection}" : $"{Selection} of cluster '{options.Cluster}'";
        return tooLate.MinBy(each => each.Time) is { } first
            ? $"{repository.Name} has no backup of {subject} at or before {options.Time:u}: "
                + $"name a later time, such as {PointTime.Text(first.Time)}"
            : $"{repository.Name} has no backup of {subject}: see 'actors backups list'";
    }

    // A new cluster with the old settings has made backups before anybody restores.
    private async Task<bool> IsEmptySuccessorAsync(Manifest newest, List<StoredPoint> points, Manifest lost)
    {
        var beganLater = string.CompareOrdinal(points[0].Id, lost.Id) > 0;

        // A legacy backup has no name. Only a cluster without any key can then be told from one that has lost some.
        var fitsName = lost.ClusterName is "" ? !newest.Parts.Any(part => part.HasKeys) : newest.ClusterName == lost.ClusterName;
        if (!HasKeys(lost) || !beganLater || !fitsName)
            return false;
        return await NewestAsync(points, HasKeys).ConfigureAwait(false) is null;
    }

    // Only a cluster's root can tell its backups from a twin's. But twins use the same numbers, and each notes the other's backups.
    private async Task<bool> HasTwinsAsync(string cluster, List<StoredPoint> points)
    {
        if (cluster == repository.Owner?.ClusterId)
            return false;
        var uses = points.CountBy(point => (IsFull: point.Chain is null, BackupSerial.In(point.Id)?.Number));
        if (uses.Any(use => use is { Key.Number: not null, Value: > 1 }))
            return true;
        return await NewestFullAsync(points).ConfigureAwait(false) is { } newest && points.Exists(point => point.Id == newest.TwinBackup);
    }

    // A listing does not show a lost manifest, but the next increment of its chain names it.
    private async Task RequireNoneMissingAsync(Manifest chosen, List<StoredPoint> points)
    {
        if (options.Time is not { } time || time - chosen.Time < TimeSpan.FromSeconds(1))
            return;
        var begun = points.Where(point => point.Chain is { } chain && PointTime.OfId(chain.Base) <= time && point.Time > time);
        foreach (var next in begun.DistinctBy(point => point.Chain))
        {
            if (await PreviousOfAsync(next).ConfigureAwait(false) is { } previous && !points.Exists(point => point.Id == previous))
            {
                throw Refused($"the manifest {next.Chain!.PointOf(previous).Path} is missing: see 'actors backups check', "
                    + $"or name the earlier point {chosen.Id} with --backup or actors.restore-backup");
            }
        }
    }

    // Damage after the wanted time must not stop the restore.
    private async Task<string?> PreviousOfAsync(StoredPoint increment)
    {
        try
        {
            return (await repository.ReadAsync(increment, cancellation).ConfigureAwait(false))?.Increment?.Previous;
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            return null;
        }
    }

    private Task<Manifest?> NewestFullAsync(IEnumerable<StoredPoint> points) =>
        FirstAsync(points.Where(point => point.Chain is null).Reverse(), _ => true);

    private Task<Manifest?> NewestAsync(IEnumerable<StoredPoint> points, Func<Manifest, bool> isWanted) =>
        FirstAsync(Sparse(points).Reverse(), isWanted);

    /// <summary>In place of an increment that is not wanted, it takes the last one before a deletion that is.</summary>
    private async Task<Manifest?> FirstAsync(IEnumerable<StoredPoint> points, Func<Manifest, bool> isWanted)
    {
        foreach (var point in points)
        {
            var manifest = await repository.ReadAsync(point, cancellation).ConfigureAwait(false);
            var earlier = new Stack<string>(manifest?.Increment?.BeforeDeletions ?? []);
            while (manifest is not null && !isWanted(manifest) && earlier.TryPop(out var id))
                manifest = await repository.ReadAsync(point.Chain!.PointOf(id), cancellation).ConfigureAwait(false);
            if (manifest is not null && isWanted(manifest))
                return manifest;
        }

        return null;
    }

    private bool Fits(Manifest manifest)
    {
        var hasParts = manifest.PartsOf(Selection).Any();
        if (Selection.Scope is BackupScope.Group or BackupScope.Keyspace)
            return hasParts;
        return manifest.Selection == Selection || (manifest.Selection.Scope is BackupScope.All && hasParts);
    }

    private bool HasKeys(Manifest manifest) => manifest.PartsOf(Selection).Any(part => part.HasKeys);
}
