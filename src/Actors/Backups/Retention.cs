namespace Actors.Backups;

/// <summary>Finds what one cluster may remove from its own folder. No backup of that cluster may run meanwhile.</summary>
internal static class Retention
{
    /// <summary>Removes the manifests that are too old. Returns the paths of the chunks that no other manifest names.</summary>
    /// <param name="last">A whole backup that was just made. It stays.</param>
    public static async Task<List<string>> ExpireAsync(
        BackupRepository repository, Manifest last, TimeSpan keep, CancellationToken cancellation)
    {
        var (target, used) = (repository.Target, PathsOf(last).ToHashSet());
        foreach (var id in (await repository.IdsAsync(last.ClusterId, cancellation).ConfigureAwait(false)).Where(id => id != last.Id))
        {
            if (await repository.ReadAsync(last.ClusterId, id, cancellation).ConfigureAwait(false) is not { } manifest)
                continue;
            if (last.Time - manifest.Time > keep)
                await target.DeleteAsync(manifest.Path, cancellation).ConfigureAwait(false);
            else
                used.UnionWith(PathsOf(manifest));
        }

        var (chunks, unused) = ($"{last.ClusterId}/chunks", new List<string>());
        var generations = await target.ListAsync(chunks, cancellation).ConfigureAwait(false);
        foreach (var folder in generations.Where(name => name.All(char.IsAsciiDigit)).Select(name => $"{chunks}/{name}"))
        {
            var names = await target.ListAsync(folder, cancellation).ConfigureAwait(false);
            unused.AddRange(names.Where(name => Manifest.IsHex(name, 64)).Select(name => $"{folder}/{name}").Except(used));
        }

        return unused;
    }

    private static IEnumerable<string> PathsOf(Manifest manifest) => manifest.Chunks.Select(name => $"{manifest.ChunkFolder}/{name}");
}
