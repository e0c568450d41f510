namespace Actors.Backups;

/// <summary>A time in which a cluster has made points without a long pause. A restore can return to each of them.</summary>
/// <param name="ClusterId">The id of the cluster.</param>
/// <param name="From">The time of the first point.</param>
/// <param name="To">The time of the last point.</param>
/// <param name="Points">The number of full backups and increments.</param>
public sealed record BackupSpan(string ClusterId, DateTimeOffset From, DateTimeOffset To, int Points)
{
    /// <summary>A failover or a large increment may delay a point so long.</summary>
    private static readonly TimeSpan LeastGap = TimeSpan.FromMinutes(5);

    /// <summary>A span ends at a pause of <see cref="LeastGap"/> and of three usual ones.</summary>
    internal static IEnumerable<BackupSpan> Of(string cluster, IEnumerable<DateTimeOffset> points)
    {
        var times = points.Order().ToList();
        var pauses = times.Zip(times.Skip(1), (earlier, later) => later - earlier).ToList();
        var usual = pauses.Order().ElementAtOrDefault((pauses.Count - 1) / 2);
        for (var (first, last) = (0, 0); last < times.Count; last++)
        {
            if (last < pauses.Count && (pauses[last] < LeastGap || pauses[last] < 3 * usual))
                continue;
            yield return new BackupSpan(cluster, times[first], times[last], last - first + 1);
            first = last + 1;
        }
    }
}
