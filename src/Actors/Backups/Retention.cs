using System.Globalization;
using Actors.Replication.Operations;

namespace Actors.Backups;

/// <summary>Finds what one cluster may remove from its own folder. No backup of that cluster may run meanwhile.</summary>
internal static class Retention
{
    /// <summary>The paths of its own manifests and drafts that are too old, and of the chunks that no other one names.</summary>
    /// <param name="last">The last good backup. It stays.</param>
    /// <param name="ownGeneration">The folder that gets the cluster's new chunks.</param>
    public static async Task<(List<string> Expired, List<string> Unused)> FindAsync(
        BackupRepository repository, Manifest last, TimeSpan keep, long ownGeneration, CancellationToken cancellation)
    {
        var (target, cluster, used, expired) = (repository.Target, last.ClusterId, PathsOf(last).ToHashSet(), new List<string>());
        var drafts = await repository.IdsAsync(cluster, Manifest.DraftExtension, cancellation).ConfigureAwait(false);
        var backups = await repository.IdsAsync(cluster, cancellation).ConfigureAwait(false);
        var files = backups.Where(id => id != last.Id).Select(id => (id, Manifest.PathOf(cluster, id)));
        var ofTwin = backups.Concat(drafts).Where(id => repository.IsOfTwin(cluster, id)).ToHashSet();
        foreach (var (id, path) in files.Concat(drafts.Select(id => (id, Manifest.DraftPathOf(cluster, id)))))
        {
            try
            {
                if (await target.ReadAsync(path, Manifest.MaxBytes, cancellation).ConfigureAwait(false) is not { } file)
                    continue;
                var manifest = Manifest.Decode(path, file, repository.Ciphers);
                if (last.Time - manifest.Time > keep && !ofTwin.Contains(id))
                    expired.Add(path);
                else
                    used.UnionWith(PathsOf(manifest));
            }
            catch (OperationFailedException) when (Manifest.IsOlder(id, keep, last.Time) && !ofTwin.Contains(id))
            {
                expired.Add(path);
            }
        }

        var (chunks, unused) = ($"{cluster}/chunks", new List<string>());
        var generations = await target.ListAsync(chunks, cancellation).ConfigureAwait(false);
        foreach (var folder in generations.Where(MayClean).Select(name => $"{chunks}/{name}"))
        {
            var names = await target.ListAsync(folder, cancellation).ConfigureAwait(false);
            unused.AddRange(
                from name in names
                let chunk = Manifest.ChunkOf(name)
                where chunk is not null && !used.Contains($"{folder}/{chunk}")
                select $"{folder}/{name}");
        }

        return (expired, unused);

        // A twin's running backup has chunks that no manifest names yet. The twin that notices the other first takes a higher folder.
        bool MayClean(string name) => long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var generation)
            && (ofTwin.Count > 0 ? generation == ownGeneration : generation <= ownGeneration);
    }

    private static IEnumerable<string> PathsOf(Manifest manifest) => manifest.Chunks.Select(name => $"{manifest.ChunkFolder}/{name}");
}
