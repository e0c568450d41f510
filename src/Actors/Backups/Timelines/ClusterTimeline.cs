using Actors.Replication;
using Actors.Replication.Operations;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>The points of one cluster in their true order, and searches among them.</summary>
internal sealed class ClusterTimeline
{
    private const string NameOne = "with --backup or actors.restore-backup";

    private readonly BackupRepository _repository;
    private readonly CancellationToken _cancellation;

    private ClusterTimeline(BackupRepository repository, string id, IEnumerable<StoredPoint> points, CancellationToken cancellation)
    {
        _repository = repository;
        _cancellation = cancellation;
        Id = id;
        Points = PointOrder.Sort(points);
        WrongDates = new WrongDates(Points);
    }

    public string Id { get; }

    /// <summary>Oldest first, and without those of the owner's twins.</summary>
    public List<StoredPoint> Points { get; }

    public WrongDates WrongDates { get; }

    /// <summary>Known after <see cref="ReadAsync"/>.</summary>
    public string Name { get; private set; } = "";

    /// <summary>Known after <see cref="ReadAsync"/>.</summary>
    public TimelineParent? Parent { get; private set; }

    public bool IsOwn => Id == _repository.Owner?.ClusterId;

    /// <summary>One for each cluster with points. It reads no manifest.</summary>
    public static List<ClusterTimeline> Of(BackupRepository repository, IEnumerable<StoredPoint> points, CancellationToken cancellation) =>
    [
        .. points.Where(point => !repository.IsOfTwin(point.Cluster, point.Id))
            .GroupBy(point => point.Cluster, (id, same) => new ClusterTimeline(repository, id, same, cancellation)),
    ];

    /// <summary>The timeline of an owner that has saved nothing in this target.</summary>
    public static ClusterTimeline OfOwner(BackupRepository repository, CancellationToken cancellation) =>
        new(repository, repository.Owner!.ClusterId, [], cancellation) { Parent = repository.Owner.Parent };

    /// <summary>Reads the name and the parent from the newest intact manifest.</summary>
    public async Task ReadAsync()
    {
        var newest = await FirstAsync(Enumerable.Reverse(Points), _ => true, TryReadAsync).ConfigureAwait(false);
        Name = newest?.ClusterName ?? "";
        Parent = IsOwn ? _repository.Owner!.Parent : newest?.Parent;
    }

    /// <summary>True when this cluster has saved after a child was restored from it.</summary>
    public bool HasSavedSince(TimelineParent restore) => Points[^1].Id != restore.LastPoint;

    /// <summary>-1 for a point that the target does not have.</summary>
    public int IndexOf(string point) => Points.FindIndex(each => each.Id == point);

    /// <summary>The oldest intact point that is wanted, and has a true date.</summary>
    public Task<Manifest?> OldestAsync(Func<Manifest, bool> isWanted) =>
        FirstAsync(Sparse(Points.Except(WrongDates.Points)), isWanted, TryReadAsync);

    /// <summary>True when an intact point is wanted.</summary>
    public async Task<bool> AnyAsync(Func<Manifest, bool> isWanted) =>
        await FirstAsync(Sparse(Points).Reverse(), isWanted, TryReadAsync).ConfigureAwait(false) is not null;

    /// <summary>The last wanted point at or before a time. It refuses rather than take an older one for a damaged one.</summary>
    /// <param name="time">Null for any.</param>
    /// <param name="count">Only so many of the first points count.</param>
    public async Task<Manifest?> LastAsync(DateTimeOffset? time, int count, Func<Manifest, bool> isWanted)
    {
        var points = Points.Take(count);
        if (time is not null)
            points = points.Except(WrongDates.Points).Where(point => point.Time <= time);
        var found = await FirstAsync(Sparse(points).Reverse(), isWanted, point => _repository.ReadAsync(point, _cancellation))
            .ConfigureAwait(false);
        if (found is null)
            return null;
        await RequireNoTwinAsync().ConfigureAwait(false);
        if (time is { } wanted)
        {
            RequireNoDoubt(found, wanted);
            await RequireNoneMissingAsync(found, wanted).ConfigureAwait(false);
        }

        return found;
    }

    public override string ToString()
    {
        var name = Name is "" ? "" : $"'{Name}', ";
        var parent = Parent is null ? "" : $"restored from {Parent.ClusterId}, ";
        return $"{Id} ({name}{parent}with backup {Points[^1].Id})";
    }

    /// <summary>The full backups, and the last increment of each chain. A search through all increments would take minutes.</summary>
    private static IEnumerable<StoredPoint> Sparse(IEnumerable<StoredPoint> points) =>
        points.Reverse().DistinctBy(point => point.Chain?.Points ?? point.Path).Reverse();

    /// <summary>In place of an increment that is not wanted, it takes the last one before a deletion that is.</summary>
    private static async Task<Manifest?> FirstAsync(
        IEnumerable<StoredPoint> points, Func<Manifest, bool> isWanted, Func<StoredPoint, Task<Manifest?>> read)
    {
        foreach (var point in points)
        {
            var manifest = await read(point).ConfigureAwait(false);
            var earlier = new Stack<string>(manifest?.Increment?.BeforeDeletions ?? []);
            while (manifest is not null && !isWanted(manifest) && earlier.TryPop(out var id))
                manifest = await read(point.Chain!.PointOf(id)).ConfigureAwait(false);
            if (manifest is not null && isWanted(manifest))
                return manifest;
        }

        return null;
    }

    // Only a cluster's root can tell its backups from a twin's. But twins use the same numbers, and each notes the other's backups.
    private async Task RequireNoTwinAsync()
    {
        if (IsOwn)
            return;
        var fulls = Points.Where(point => point.Chain is null).OrderByDescending(point => point.Id, StringComparer.Ordinal);
        var newest = await FirstAsync(fulls, _ => true, TryReadAsync).ConfigureAwait(false);
        if (PointOrder.HasTwins(Points) || Points.Exists(point => point.Id == newest?.TwinBackup))
        {
            throw Refused($"{_repository.Name} has backups of cluster {Id} and of a clone of it: "
                + $"see 'actors backups list', and name one backup {NameOne}");
        }
    }

    private void RequireNoDoubt(Manifest found, DateTimeOffset time)
    {
        if (!WrongDates.IsInDoubt(time))
            return;
        var beforeStep = Points[..(Points.FindLastIndex(IndexOf(found.Id), WrongDates.Points.Contains) + 1)];
        var other = beforeStep.Where(point => point.Time <= time).MaxBy(point => point.Time);
        var points = other is null ? found.Id : $"the earlier point {other.Id} or the later point {found.Id}";
        throw Refused($"the clocks of cluster {Id} went back, so {time:u} has two meanings: name {points} {NameOne}");
    }

    // A listing does not show a lost manifest, but the next increment of its chain names it.
    private async Task RequireNoneMissingAsync(Manifest found, DateTimeOffset time)
    {
        if (time - found.Time < TimeSpan.FromSeconds(1))
            return;
        var index = IndexOf(found.Id);
        var lastNumber = PointOrder.NumberOf(Points.Take(index + 1).LastOrDefault(point => point.Chain is not null)?.Id ?? "");
        var later = Points.Skip(index + 1).Except(WrongDates.Points).Where(point => point.Time > time);
        var begun = later.Where(point => point.Chain is { } chain && PointTime.OfId(chain.Base) <= time);
        foreach (var next in begun.DistinctBy(point => point.Chain))
        {
            if ((await TryReadAsync(next).ConfigureAwait(false))?.Increment?.Previous is not { } previous || IndexOf(previous) >= 0)
                continue;
            var isOnlyLoss = PointOrder.NumberOf(previous) == lastNumber + 1;
            if (isOnlyLoss && PointTime.OfId(previous) > time)
                continue;
            throw Refused($"the manifest {next.Chain!.PointOf(previous).Path} is missing: see 'actors backups check', "
                + $"or name the earlier point {found.Id} {NameOne}");
        }
    }

    // Damage must not stop a restore that does not need the point.
    private async Task<Manifest?> TryReadAsync(StoredPoint point)
    {
        try
        {
            return await _repository.ReadAsync(point, _cancellation).ConfigureAwait(false);
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            return null;
        }
    }
}
