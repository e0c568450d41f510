using Actors.Backups;

namespace Actors.TestKit;

/// <summary>Checks the backups that a cluster has in its target.</summary>
internal sealed class BackupRules(SimCluster cluster, SimBucket bucket, CauseChains chains, TimeSpan keep)
{
    public const string Checked = "a backup was checked";

    private readonly Dictionary<string, int> _begun = [];       // by the path of a manifest
    private readonly SortedDictionary<string, Manifest> _seen = new(StringComparer.Ordinal);

    /// <summary>The backups that are not too old, oldest first.</summary>
    public IEnumerable<Manifest> Kept => _seen.Values.Where(manifest => _seen.Values.Last().Time - manifest.Time <= keep);

    /// <summary>True for the request with which a backup begins.</summary>
    public static bool ListsBackups(string verb, string path) => verb is "list" && path.EndsWith("/backups", StringComparison.Ordinal);

    public static bool IsManifest(string path) => path.EndsWith(".json", StringComparison.Ordinal);

    /// <summary>The target for the node with this time. It notes when each backup began.</summary>
    public BackupRepository TargetFor(TimeProvider time)
    {
        var begun = 0;
        return bucket.From(cluster.Simulation, time, (verb, path) =>
        {
            if (ListsBackups(verb, path))
                begun = chains.Answers;
            else if (verb is "write" && path.EndsWith(Manifest.DraftExtension, StringComparison.Ordinal))
                _begun[Path.ChangeExtension(path, ".json")] = begun;
        });
    }

    public void Check()
    {
        var fresh = bucket.Files.Keys.Where(IsManifest).Except(_seen.Keys).ToList();
        fresh.ForEach(path => _seen[path] = Manifest.Decode(path, bucket.Files[path], bucket.Direct.Cipher));
        foreach (var manifest in Kept)
        {
            var paths = manifest.Chunks.Select(name => $"{manifest.ChunkFolder}/{name}").Prepend(manifest.Path);
            if (paths.FirstOrDefault(path => !bucket.Files.ContainsKey(path)) is { } missing)
                cluster.Simulation.Fail("Kept Backups Stay Whole", $"{manifest.Id} lacks {missing}");
            if (!fresh.Contains(manifest.Path))
                continue;
            var entries = bucket.EntriesOf(manifest.Id).Select(entry => (entry.Part, entry.Key));
            chains.RequireOneMoment(manifest.Id, _begun[manifest.Path], entries);
            cluster.Simulation.Reached(Checked);
        }
    }
}
