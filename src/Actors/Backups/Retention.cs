using System.Globalization;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Backups;

/// <summary>Finds what one cluster may remove from its own folder. No backup of that cluster may run meanwhile.</summary>
internal static class Retention
{
    /// <summary>
    /// The paths of its own manifests, drafts and increments that are too old, and of the chunks that no other one names.
    /// </summary>
    /// <param name="last">The last good backup. It stays, and so does the last one of each <see cref="Manifest.Retired"/> name.</param>
    /// <param name="ownGeneration">The folder that gets the cluster's new chunks.</param>
    /// <param name="bases">The ids of the backups that may still get increments.</param>
    public static async Task<(List<string> Expired, List<string> Unused)> FindAsync(
        BackupRepository repository, Manifest last, TimeSpan keep, long ownGeneration, string[] bases, CancellationToken cancellation)
    {
        var chains = await ChainRetention.FindAsync(repository, last, keep, bases, cancellation).ConfigureAwait(false);
        var (target, cluster, used, expired) = (repository.Target, last.ClusterId, PathsOf(last).ToHashSet(), chains.Expired);
        var drafts = await repository.IdsAsync(cluster, Manifest.DraftExtension, cancellation).ConfigureAwait(false);
        var backups = await repository.IdsAsync(cluster, cancellation).ConfigureAwait(false);
        var files = backups.Where(id => id != last.Id).Select(id => (id, Manifest.PathOf(cluster, id)));
        var ofTwin = backups.Concat(drafts).Where(id => repository.IsOfTwin(cluster, id)).ToHashSet();
        var lastOfRetired = new Dictionary<string, Manifest>();
        foreach (var (id, path) in files.Concat(drafts.Select(id => (id, Manifest.DraftPathOf(cluster, id)))))
        {
            try
            {
                if (await target.ReadAsync(path, Manifest.MaxBytes, cancellation).ConfigureAwait(false) is not { } file)
                    continue;
                var manifest = Manifest.Decode(path, file, repository.Ciphers);
                if (path == manifest.Path && !ofTwin.Contains(id))
                    NoteRetired(manifest);
                if (last.Time - manifest.Time > keep && MayGo(id, mayHaveIncrements: manifest.Cut is not null))
                    expired.Add(path);
                else
                    used.UnionWith(PathsOf(manifest));
            }
            catch (OperationFailedException) when (Manifest.IsOlder(id, keep, last.Time) && MayGo(id, mayHaveIncrements: true))
            {
                expired.Add(path);
            }
        }

        foreach (var kept in lastOfRetired.Values)
        {
            expired.Remove(kept.Path);
            used.UnionWith(PathsOf(kept));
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

        bool MayGo(string id, bool mayHaveIncrements) => !ofTwin.Contains(id) && !(chains.Kept?.Contains(id) ?? mayHaveIncrements);

        void NoteRetired(Manifest manifest)
        {
            foreach (var name in (last.Retired ?? []).Where(name => HasAllOf(manifest, name)))
            {
                if (!lastOfRetired.TryGetValue(name, out var other) || AgeRankOf(other).CompareTo(AgeRankOf(manifest)) < 0)
                    lastOfRetired[name] = manifest;
            }
        }

        // A twin's running backup has chunks that no manifest names yet. The twin that notices the other first takes a higher folder.
        bool MayClean(string name) => long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var generation)
            && (ofTwin.Count > 0 ? generation == ownGeneration : generation <= ownGeneration);
    }

    private static (long, DateTimeOffset) AgeRankOf(Manifest manifest) => (PointOrder.NumberOf(manifest.Id), manifest.Time);

    private static bool HasAllOf(Manifest manifest, string name) => manifest.Parts.Any(part => part.Name == name)
        && !manifest.LeftOut.Any(group => GroupId.Parse(group) is { } shard && GroupDescriptor.FromName(shard).Owner == name);

    private static IEnumerable<string> PathsOf(Manifest manifest) => manifest.Chunks.Select(name => $"{manifest.ChunkFolder}/{name}");
}
