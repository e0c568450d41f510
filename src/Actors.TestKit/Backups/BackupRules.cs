using Actors.Backups;

namespace Actors.TestKit;

/// <summary>Checks the backups that a cluster has in its target.</summary>
internal sealed class BackupRules(SimCluster cluster, SimBucket bucket, CauseChains chains, TimeSpan keep)
{
    public const string Checked = "a backup was checked";

    private readonly Dictionary<string, int> _begun = [];       // by the end of a backup's id
    private readonly SortedDictionary<string, Manifest> _seen = new(StringComparer.Ordinal);

    /// <summary>The backups that are not too old, oldest first.</summary>
    public IEnumerable<Manifest> Kept => _seen.Values.Where(manifest => _seen.Values.Last().Time - manifest.Time <= keep);

    /// <summary>True for the first hold of a cut.</summary>
    public bool OnHold(UInt128 cut) => _begun.TryAdd($"{(int)(cut & 0xffff):x4}", chains.Answers);

    public void Check()
    {
        var fresh = bucket.Files.Keys.Where(path => path.EndsWith(".json", StringComparison.Ordinal)).Except(_seen.Keys).ToList();
        fresh.ForEach(path => _seen[path] = Manifest.Decode(path, bucket.Files[path], bucket.Direct.Cipher));
        foreach (var manifest in Kept)
        {
            var paths = manifest.Chunks.Select(name => $"{manifest.ChunkFolder}/{name}").Prepend(manifest.Path);
            if (paths.FirstOrDefault(path => !bucket.Files.ContainsKey(path)) is { } missing)
                cluster.Simulation.Fail("Kept Backups Stay Whole", $"{manifest.Id} lacks {missing}");
            if (!fresh.Contains(manifest.Path))
                continue;
            var entries = bucket.EntriesOf(manifest.Id).Select(entry => (entry.Part, entry.Key));
            chains.RequireOneMoment(manifest.Id, _begun.GetValueOrDefault(manifest.Id[^4..]), entries);
            cluster.Simulation.Reached(Checked);
        }
    }
}
