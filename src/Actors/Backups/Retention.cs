using Actors.Replication.Operations;

namespace Actors.Backups;

/// <summary>Finds what one cluster may remove from its own folder. No backup of that cluster may run meanwhile.</summary>
internal static class Retention
{
    /// <summary>The paths of the manifests and drafts that are too old, and of the chunks that no other one names.</summary>
    /// <param name="last">The last good backup. It stays.</param>
    public static async Task<(List<string> Expired, List<string> Unused)> FindAsync(
        BackupRepository repository, Manifest last, TimeSpan keep, CancellationToken cancellation)
    {
        var (target, cluster, used, expired) = (repository.Target, last.ClusterId, PathsOf(last).ToHashSet(), new List<string>());
        var drafts = await repository.IdsAsync(cluster, Manifest.DraftExtension, cancellation).ConfigureAwait(false);
        var backups = await repository.IdsAsync(cluster, cancellation).ConfigureAwait(false);
        var files = backups.Where(id => id != last.Id).Select(id => (id, Manifest.PathOf(cluster, id)));
        foreach (var (id, path) in files.Concat(drafts.Select(id => (id, Manifest.DraftPathOf(cluster, id)))))
        {
            try
            {
                if (await target.ReadAsync(path, Manifest.MaxBytes, cancellation).ConfigureAwait(false) is not { } file)
                    continue;
                var manifest = Manifest.Decode(path, file, repository.Cipher);
                if (last.Time - manifest.Time > keep)
                    expired.Add(path);
                else
                    used.UnionWith(PathsOf(manifest));
            }
            catch (OperationFailedException) when (Manifest.IsOlder(id, keep, last.Time))
            {
                expired.Add(path);
            }
        }

        var (chunks, unused) = ($"{cluster}/chunks", new List<string>());
        var generations = await target.ListAsync(chunks, cancellation).ConfigureAwait(false);
        foreach (var folder in generations.Where(name => name.All(char.IsAsciiDigit)).Select(name => $"{chunks}/{name}"))
        {
            var names = await target.ListAsync(folder, cancellation).ConfigureAwait(false);
            unused.AddRange(names.Where(name => Manifest.IsHex(name, 64)).Select(name => $"{folder}/{name}").Except(used));
        }

        return (expired, unused);
    }

    private static IEnumerable<string> PathsOf(Manifest manifest) => manifest.Chunks.Select(name => $"{manifest.ChunkFolder}/{name}");
}
