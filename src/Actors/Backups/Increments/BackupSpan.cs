namespace Actors.Backups;

/// <summary>A time in which a cluster has made points without a long pause. A restore can return to each of them.</summary>
/// <param name="ClusterId">The id of the cluster.</param>
/// <param name="From">The time of the first point.</param>
/// <param name="To">The time of the last point.</param>
/// <param name="Points">The number of full backups and increments.</param>
public sealed record BackupSpan(string ClusterId, DateTimeOffset From, DateTimeOffset To, int Points)
{
    /// <summary>A gap is at least so many usual pauses.</summary>
    private const int PausesOfGap = 5;

    /// <summary>The failure of a node may delay a point so long.</summary>
    private static readonly TimeSpan LeastGap = TimeSpan.FromSeconds(30);

    /// <summary>A span ends at a gap, and before the time of a bad point.</summary>
    internal static IEnumerable<BackupSpan> Of(string cluster, IEnumerable<DateTimeOffset> points, IReadOnlyList<DateTimeOffset> bad)
    {
        var times = points.Order().ToList();
        var pauses = times.Zip(times.Skip(1), (earlier, later) => later - earlier).ToList();
        var usual = pauses.Order().ElementAtOrDefault((pauses.Count - 1) / 2);
        for (var (first, last) = (0, 0); last < times.Count; last++)
        {
            if (last < pauses.Count && !IsGap(pauses[last]) && !bad.Any(time => time > times[last] && time < times[last + 1]))
                continue;
            yield return new BackupSpan(cluster, times[first], times[last], last - first + 1);
            first = last + 1;
        }

        bool IsGap(TimeSpan pause) => pause >= LeastGap && pause >= PausesOfGap * usual;
    }
}
