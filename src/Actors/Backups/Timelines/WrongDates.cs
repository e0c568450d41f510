namespace Actors.Backups;

/// <summary>Finds the points of one cluster with dates that contradict their order.</summary>
/// <remarks>
/// Where the dates go back, the points before were ahead, or those after were behind. A wrong clock also jumps forward: into the points
/// that are ahead, or out of those that are behind. With both such jumps or neither, the later clock counts, but a doubt remains.
/// </remarks>
internal sealed class WrongDates
{
    private readonly HashSet<StoredPoint> _wrong = [];
    private readonly List<(DateTimeOffset From, DateTimeOffset To)> _doubts = [];

    /// <param name="points">In the order of <see cref="PointOrder"/>.</param>
    public WrongDates(IEnumerable<StoredPoint> points)
    {
        var trusted = points.ToList();
        while (LastStepBack(trusted) is { } step)
        {
            _wrong.UnionWith(WrongAround(trusted, step));
            trusted.RemoveAll(_wrong.Contains);
        }
    }

    public IReadOnlySet<StoredPoint> Points => _wrong;

    /// <summary>True when the clocks have shown this time twice, and nothing tells when they were right.</summary>
    public bool IsInDoubt(DateTimeOffset time) => _doubts.Exists(doubt => doubt.From <= time && time < doubt.To);

    private static int? LastStepBack(List<StoredPoint> points)
    {
        for (var i = points.Count - 1; i > 0; i--)
        {
            if (points[i - 1].Time - points[i].Time > PointTime.Tolerance)
                return i;
        }

        return null;
    }

    /// <param name="step">The index of the first point after the step back.</param>
    private List<StoredPoint> WrongAround(List<StoredPoint> points, int step)
    {
        var high = points[step - 1].Time;
        var low = points[step].Time;
        var ahead = points[..step].FindAll(point => point.Time > low);
        var behind = points[step..].TakeWhile(point => point.Time < high).ToList();
        var before = points.ElementAtOrDefault(points.IndexOf(ahead[0]) - 1);
        var after = points.ElementAtOrDefault(step + behind.Count);
        var hasJumpedIn = ahead[0].Time - before?.Time >= high - low;
        var hasJumpedOut = after?.Time - behind[^1].Time >= high - low;
        if (hasJumpedIn != hasJumpedOut)
            return hasJumpedIn ? ahead : behind;
        _doubts.Add((before is null ? ahead.Min(point => point.Time) : low, after?.Time ?? DateTimeOffset.MaxValue));
        return ahead;
    }
}
