using Actors.Backups;
using Actors.Clustering;

namespace Actors.Swarms;

/// <summary>Checks the backups that a cluster has in its target.</summary>
internal sealed class BackupRules(SimCluster cluster, SimBucket bucket, CauseChains chains, TimeSpan keep)
{
    public const string Checked = "a backup was checked";

    /// <summary>The key that a client adds to the copy after its restore.</summary>
    public const string LaterKey = "new";

    private readonly Dictionary<string, int> _begun = [];       // by the path of a manifest
    private readonly SortedDictionary<string, Manifest> _seen = new(StringComparer.Ordinal);

    /// <summary>The backups that are not too old, oldest first.</summary>
    public IEnumerable<Manifest> Kept => _seen.Values.Where(manifest => _seen.Values.Last().Time - manifest.Time <= keep);

    /// <summary>The part that a restore makes under another name, with the keys that it must get.</summary>
    public (string Name, HashSet<string> Keys) Copy { get; set; } = ("", []);

    /// <summary>True when a backup has had the copy with <see cref="LaterKey"/>.</summary>
    public bool HasSavedCopy { get; private set; }

    /// <summary>True for the request with which a backup begins. It comes again after the listings of chunks.</summary>
    public static bool ListsBackups(string verb, string path) => verb is "list" && path.EndsWith("/backups", StringComparison.Ordinal);

    public static bool IsManifest(string path) => path.EndsWith(".json", StringComparison.Ordinal) && !IncrementRules.IsOfIncrement(path);

    /// <summary>The target for the node with this time. It notes when each backup began.</summary>
    public BackupRepository TargetFor(TimeProvider time)
    {
        var (listed, begun) = (0, 0);
        return bucket.From(cluster.Simulation, time, (verb, path) =>
        {
            // An increment lists the backups too, maybe after the cut of a backup that runs.
            if (ListsBackups(verb, path) && (Increments is null || BackupRecord.In(cluster.Root).Holder == 0))
                listed = chains.Answers;
            else if (path.Contains("/chunks/", StringComparison.Ordinal) && verb is "list")
                begun = listed;
            else if (verb is "write" && IsManifest(path))
                _begun[path] = begun;
        });
    }

    /// <summary>Null in a run without increments.</summary>
    public IncrementRules? Increments { get; init; }

    /// <summary>Null in a run with a wrong clock.</summary>
    public BackupAges? Ages { get; set; }

    public void Check()
    {
        Increments?.Check();
        var fresh = bucket.Files.Keys.Where(IsManifest).Except(_seen.Keys).ToList();
        fresh.ForEach(path => _seen[path] = Manifest.Decode(path, bucket.Files[path], bucket.Direct.Cipher));
        foreach (var manifest in Kept)
        {
            var paths = manifest.Chunks.Select(name => $"{manifest.ChunkFolder}/{name}").Prepend(manifest.Path);
            if (paths.FirstOrDefault(path => !bucket.Files.ContainsKey(path)) is { } missing)
                cluster.Simulation.Fail("Kept Backups Stay Whole", $"{manifest.Id} lacks {missing}");
        }

        // After a clock has jumped back, a new backup is not among the kept ones.
        foreach (var manifest in fresh.Select(path => _seen[path]).Where(HasAllChunks))
        {
            var entries = bucket.EntriesOf(manifest.Id).Select(entry => (entry.Part, entry.Key));
            chains.RequireOneMoment(manifest.Id, _begun[manifest.Path], entries);
            CheckCopy(manifest, [.. entries.Where(entry => entry.Part == Copy.Name).Select(entry => entry.Key)]);
            if (manifest.TwinBackup is not "")
                cluster.Simulation.Fail("A Cluster Knows Its Backups", $"{manifest.Id} takes {manifest.TwinBackup} for a twin's");
            cluster.Simulation.Reached(Checked);
        }

        Ages?.Check(Kept.LastOrDefault(), Increments?.Kept.LastOrDefault());
    }

    private bool HasAllChunks(Manifest manifest) => manifest.Chunks.All(name => bucket.Files.ContainsKey($"{manifest.ChunkFolder}/{name}"));

    private void CheckCopy(Manifest manifest, HashSet<string> saved)
    {
        if (saved.Count > 0 && !saved.IsSupersetOf(Copy.Keys))
            cluster.Simulation.Fail("No Backup Has Half A Copy", $"{manifest.Id} has {saved.Count} of {Copy.Keys.Count} keys");
        HasSavedCopy |= saved.Contains(LaterKey);
    }
}
