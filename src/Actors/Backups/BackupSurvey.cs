using Actors.Replication;
using Actors.Replication.Operations;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>One listing or check of a target.</summary>
internal sealed class BackupSurvey(BackupRepository repository, CancellationToken cancellation)
{
    private readonly Dictionary<(string Folder, string Name), string?> _damages = [];
    private List<StoredPoint> _points = [];
    private ILookup<ChainFolder?, StoredPoint> _chains = null!;
    private List<ClusterTimeline> _timelines = [];
    private HashSet<StoredPoint> _wrongDates = [];

    private IEnumerable<StoredPoint> Fulls => _chains[null];

    public async Task<List<BackupSummary>> ListAsync()
    {
        await FindAsync().ConfigureAwait(false);
        var summaries = new List<BackupSummary>();
        foreach (var full in FullsInOrder())
        {
            if (await DescribeAsync(full, _ => Task.CompletedTask, isAlone: false).ConfigureAwait(false) is ({ } summary, _))
                summaries.Add(summary);
        }

        return summaries;
    }

    public async Task<IReadOnlyList<BackupSpan>> SpansAsync()
    {
        await FindAsync().ConfigureAwait(false);
        List<StoredPoint> good = [], bad = [];
        foreach (var chain in _chains.Select(points => points.Key).OfType<ChainFolder>())
        {
            var hasBase = Fulls.Contains(chain.PointOf(chain.Base));
            var firstBad = hasBase ? await chain.DamagedFromAsync(repository.Target, cancellation).ConfigureAwait(false) : chain.Base;
            var points = _chains[chain].Prepend(chain.PointOf(chain.Base)).Where(point => !repository.IsOfTwin(point.Cluster, point.Id));
            good.AddRange(firstBad is null ? points : points.Where(point => string.CompareOrdinal(point.Id, firstBad) < 0));
            if (firstBad is not null)
                bad.Add(chain.PointOf(firstBad));
        }

        var badTimes = bad.ToLookup(point => point.Cluster, point => point.Time);
        var clusters = good.Except(_wrongDates).GroupBy(point => point.Cluster, point => point.Time);
        return [.. clusters.SelectMany(times => BackupSpan.Of(times.Key, times, [.. badTimes[times.Key]]))];
    }

    public async Task<IReadOnlyList<BackupTimeline>> TimelinesAsync()
    {
        await FindAsync().ConfigureAwait(false);
        foreach (var timeline in _timelines)
            await timeline.ReadAsync().ConfigureAwait(false);
        return _timelines.ConvertAll(timeline => new BackupTimeline(timeline.Id, timeline.Name, timeline.Points[^1].Id)
        {
            ParentClusterId = timeline.Parent?.ClusterId ?? "",
            ParentPoint = timeline.Parent?.Point ?? "",
            HasParentContinued = _timelines.Exists(each => each.Id == timeline.Parent?.ClusterId && each.HasSavedSince(timeline.Parent)),
            WrongDates = timeline.WrongDates.Points.Count,
        });
    }

    /// <param name="id">Null for all.</param>
    public async Task<List<BackupSummary>> CheckAsync(string? id, IProgress<BackupProgress>? progress)
    {
        await FindAsync().ConfigureAwait(false);
        var chains = (id is null ? _points : [repository.Find(id, _points)]).Select(ChainOf).Distinct().ToList();
        if (chains.Count == 0)
            throw Refused($"{repository.Name} has no backups");
        var summaries = new List<BackupSummary?>();
        foreach (var chain in chains)
        {
            var (summary, good) = await DescribeAsync(chain.PointOf(chain.Base), full => ReadAllAsync(full, progress), chains.Count == 1)
                .ConfigureAwait(false);
            summaries.Add(summary);

            // Without the key, nothing is known about the increments.
            var wasRead = summary is not null && summary.Time != default;
            var lacksKey = wasRead && repository.Ciphers.All(cipher => cipher.KeyId != summary!.KeyId);
            if (_chains[chain].ToList() is [_, ..] increments && !lacksKey)
                summaries.Add(await new ChainCheck(repository, chain, cancellation).RunAsync(good, increments).ConfigureAwait(false));
        }

        return [.. summaries.OfType<BackupSummary>()];
    }

    private static ChainFolder ChainOf(StoredPoint point) => point.Chain ?? new ChainFolder(point.Cluster, point.Id);

    private async Task FindAsync()
    {
        _points = await repository.PointsAsync(withIncrements: true, cancellation).ConfigureAwait(false);
        _chains = _points.ToLookup(point => point.Chain);
        _timelines = ClusterTimeline.Of(repository, _points, cancellation);
        _wrongDates = [.. _timelines.SelectMany(timeline => timeline.WrongDates.Points)];
    }

    // Only the dates order different clusters. Each cluster fills its places in its true order.
    private List<StoredPoint> FullsInOrder()
    {
        var clusters = Fulls.GroupBy(full => full.Cluster)
            .ToDictionary(same => same.Key, same => new Queue<StoredPoint>(PointOrder.Sort(same)));
        return [.. Fulls.Select(place => clusters[place.Cluster].Dequeue())];
    }

    private async Task ReadAllAsync(Manifest manifest, IProgress<BackupProgress>? progress)
    {
        var folder = manifest.ChunkFolder;
        var names = manifest.Chunks.Where(name => !_damages.ContainsKey((folder, name))).ToList();
        var share = (double)names.Count / Math.Max(1, manifest.Chunks.Count());
        var meter = new StepMeter("checking", (long)(share * manifest.Summary.Bytes), progress, repository.Time);
        var reader = new ChunkReader(repository, manifest, meter, cancellation);
        await reader.CheckAsync(names, (name, damage) => _damages[(folder, name)] = damage).ConfigureAwait(false);
        if (manifest.Chunks.Select(name => _damages[(folder, name)]).FirstOrDefault(damage => damage is not null) is { } first)
            throw Refused($"backup {manifest.Id} {first}");
    }

    /// <summary>No summary for a backup that is gone, and no manifest for a damaged one.</summary>
    private async Task<(BackupSummary? Summary, Manifest? Good)> DescribeAsync(StoredPoint full, Func<Manifest, Task> check, bool isAlone)
    {
        var summary = new BackupSummary(full.Id, full.Cluster, default) { IsOfTwin = repository.IsOfTwin(full.Cluster, full.Id) };
        try
        {
            if (await repository.ReadAsync(full, cancellation).ConfigureAwait(false) is not { } manifest)
                return default;
            summary = manifest.Summary with
            {
                IsOfTwin = summary.IsOfTwin,
                HasWrongDate = _wrongDates.Contains(full),
                KeyFile = repository.FindCipher(manifest)?.KeyFile ?? "",
                Increments = _chains[ChainOf(full)].Count(),
            };
            await check(manifest).ConfigureAwait(false);
            return (summary, manifest);
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            // The schedule may have removed it during the check.
            var exists = isAlone || (await repository.IdsAsync(full.Cluster, cancellation).ConfigureAwait(false)).Contains(full.Id);
            return (exists ? summary with { Damage = e.Message } : null, null);
        }
    }
}
