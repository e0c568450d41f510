using Actors.Backups;
using Actors.Clustering;
using Actors.Replication.Operations;

namespace Actors.Swarms;

/// <summary>Checks the increments that a cluster has in its target. Most of their cuts also get a full backup, as a witness.</summary>
internal sealed class IncrementRules
{
    private const string Compared = "an increment was compared with a full backup";
    private const string RolledUp = "a roll-up was compared";

    private readonly SimCluster _cluster;
    private readonly SimBucket _bucket;
    private readonly SeededRandom _random;
    private readonly List<SimBucket> _witnesses = [];
    private readonly SortedDictionary<string, Manifest> _seen = new(StringComparer.Ordinal);
    private readonly HashSet<string> _recorded = [];
    private DateTimeOffset _lastFullTime;
    private TimeSpan _keep = TimeSpan.MaxValue;

    public IncrementRules(SimCluster cluster, SimBucket bucket)
    {
        (_cluster, _bucket, _random) = (cluster, bucket, cluster.Simulation.RandomFor("witnesses"));
        Simulation.Sometimes(Compared);
        Simulation.Sometimes(RolledUp);
    }

    /// <summary>Gets each increment that has equalled its witness.</summary>
    public event Action<Manifest>? Matched;

    /// <summary>The recorded increments that are not too old, oldest first. An unrecorded one may lack its chain.</summary>
    public IEnumerable<Manifest> Kept => _seen.Values.Where(point => _recorded.Contains(point.Id) && _lastFullTime - point.Time <= _keep);

    public BackupCipher Cipher => _bucket.Direct.Cipher;

    public BackupRecord Record => BackupRecord.In(_cluster.Root, BackupRecord.IncrementsKey);

    private Simulation Simulation => _cluster.Simulation;

    public static bool IsOfIncrement(string path) => path.Contains($"/{ChainFolder.Parent}/", StringComparison.Ordinal);

    /// <summary>Half of the runs have increments.</summary>
    public static bool AreOn(Simulation simulation) => simulation.RandomFor("has increments").Chance(0.5);

    public BackupPlan AddTo(BackupPlan plan)
    {
        _keep = plan.Keep ?? _keep;
        var every = TimeSpan.FromSeconds(0.5 + _random.NextDouble());
        return plan with { IncrementEvery = every, RollUpAfter = 2 + _random.Next(3), Witness = NewWitness };
    }

    public void Check()
    {
        foreach (var path in _bucket.Files.Keys.Where(path => path.EndsWith(Manifest.Extension, StringComparison.Ordinal)))
        {
            var id = Path.GetFileNameWithoutExtension(path);
            if (!IsOfIncrement(path))
                _lastFullTime = new[] { _lastFullTime, PointTime.OfId(id) }.Max();
            else if (!_seen.ContainsKey(id))
                _seen[id] = Manifest.Decode(path, _bucket.Files[path], Cipher);
        }

        var fresh = new List<Manifest>();
        for (var id = Record.LastGoodId; _seen.TryGetValue(id, out var point) && _recorded.Add(id); id = point.Increment!.Previous)
            fresh.Add(point);
        var kept = Kept.ToList();
        kept.ForEach(RequireFiles);

        // After the clocks have jumped back, a new point is not among the kept ones.
        fresh.FindAll(point => kept.Contains(point) || point.Increment!.Base == BackupRecord.In(_cluster.Root).Base).ForEach(Compare);
    }

    private static string Text((SavedPart Part, byte[] Key, byte[] Value) row) =>
        $"{row.Part.Name} {Convert.ToHexString(row.Key)} = {row.Value.Length} bytes, {System.IO.Hashing.XxHash3.HashToUInt64(row.Value):x}";

    private BackupRepository? NewWitness()
    {
        if (!_random.Chance(0.8))
            return null;
        _witnesses.Add(new SimBucket { Key = _bucket.Key, ChunkBytes = 1 << 20 });
        return _witnesses[^1].Direct;
    }

    private void RequireFiles(Manifest point)
    {
        var (link, chain) = (point.Increment!, point.Chain!);
        string[] paths = [point.Path, chain.PointOf(link.Parent.Id).Path, chain.PointOf(link.Base).Path];
        if (paths.Concat(point.Chunks.Select(name => $"{chain.Chunks}/{name}")).FirstOrDefault(IsMissing) is { } missing)
            Simulation.Fail("Kept Points Stay Whole", $"{point.Id} lacks {missing}");
        if (string.CompareOrdinal(point.Id, link.Previous) <= 0)
            Simulation.Fail("Times Of Points Rise", $"{point.Id} follows {link.Previous}");

        bool IsMissing(string path) => !_bucket.Files.ContainsKey(path);
    }

    private void Compare(Manifest point)
    {
        var path = Manifest.PathOf(point.ClusterId, point.Id);
        if (_witnesses.Find(each => each.Files.ContainsKey(path)) is not { } witness)
            return;
        _witnesses.Remove(witness);
        var wanted = witness.RowsOf(new Chain([Manifest.Decode(path, witness.Files[path], Cipher)], Cipher)).ConvertAll(Text);
        var merged = MergedRowsOf(point);
        if (!merged.SequenceEqual(wanted))
        {
            var (lacking, extra) = (wanted.Except(merged).FirstOrDefault(), merged.Except(wanted).FirstOrDefault());
            Simulation.Fail("A Chain Equals A Full Backup", $"{point.Id} lacks [{lacking}], and has [{extra}]");
        }

        Simulation.Reached(Compared);
        if (point.Increment!.Parent.Id != point.Increment.Previous)
            Simulation.Reached(RolledUp);
        Matched?.Invoke(point);
    }

    private List<string> MergedRowsOf(Manifest point)
    {
        try
        {
            return _bucket.RowsOf(point.Id).ConvertAll(Text);
        }
        catch (OperationFailedException e)
        {
            Simulation.Fail("Kept Points Stay Whole", e.Message);
            throw;
        }
    }
}
