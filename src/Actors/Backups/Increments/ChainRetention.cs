using Actors.Replication.Operations;

namespace Actors.Backups;

/// <summary>Decides which chains of one cluster stay. A chain goes as a whole, when its last point is too old.</summary>
/// <param name="Expired">The files of the chains that go, the newest increments first. So each one that is left can be restored.</param>
/// <param name="Kept">These full backups keep their chains. Null if the target does not list chains.</param>
internal sealed record ChainRetention(List<string> Expired, HashSet<string>? Kept)
{
    /// <param name="inUse">The ids of the full backups that may still get increments.</param>
    public static async Task<ChainRetention> FindAsync(
        BackupRepository repository, Manifest last, TimeSpan keep, IEnumerable<string> inUse, CancellationToken cancellation)
    {
        var (target, cluster) = (repository.Target, last.ClusterId);
        var listing = ChainFolder.ListAsync(target, cluster, cancellation);
        await ((Task)listing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (listing.Exception?.InnerException is OperationFailedException)
            return new ChainRetention([], Kept: null);
        var (expired, kept) = (new List<string>(), inUse.ToHashSet());
        foreach (var chain in await listing.ConfigureAwait(false))
        {
            var mayGo = !kept.Contains(chain.Base) && chain.Base != last.Id && IsExpired(chain.Base);
            var points = mayGo ? await chain.PointsAsync(target, cancellation).ConfigureAwait(false) : [];
            if (!mayGo || !points.TrueForAll(point => IsExpired(point.Id)))
            {
                kept.Add(chain.Base);
                continue;
            }

            var chunks = await target.ListAsync(chain.Chunks, cancellation).ConfigureAwait(false);
            expired.AddRange(points.Select(point => point.Path).Reverse());
            expired.AddRange(chunks.Where(name => Manifest.IsHex(name, 64)).Select(name => $"{chain.Chunks}/{name}"));
            expired.Add(chain.DamageMark);
        }

        return new ChainRetention(expired, kept);

        bool IsExpired(string id) => Manifest.IsOlder(id, keep, last.Time) && !repository.IsOfTwin(cluster, id);
    }
}
