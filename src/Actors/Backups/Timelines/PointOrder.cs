using System.Globalization;

namespace Actors.Backups;

/// <summary>The order in which one cluster has made its points. It follows from the counts in their ids, so no clock spoils it.</summary>
/// <remarks>Full backups and increments have separate counts. The id of a full backup also has the count of increments before it.</remarks>
internal static class PointOrder
{
    /// <summary>The milliseconds and the random digits of an id. Older programs ignore further digits in that part.</summary>
    private const int DigitsBeforeCount = 7;

    /// <summary>What follows <see cref="Manifest.IdOf"/> in the id of a full backup.</summary>
    public static string DigitsFor(long earlierIncrements) =>
        earlierIncrements == 0 ? "" : earlierIncrements.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>0 for a legacy id.</summary>
    public static long NumberOf(string id) => BackupSerial.In(id)?.Number ?? 0;

    /// <summary>True when a number appears twice, so that twins have made the points.</summary>
    public static bool HasTwins(IEnumerable<StoredPoint> points) => points
        .CountBy(point => (IsFull: point.Chain is null, Number: NumberOf(point.Id))).Any(use => use is { Key.Number: > 0, Value: > 1 });

    /// <summary>Oldest first. Legacy backups and the points of twins have only their dates.</summary>
    public static List<StoredPoint> Sort(IEnumerable<StoredPoint> points)
    {
        var byDate = points.OrderBy(point => point.Id, StringComparer.Ordinal).ToList();
        if (HasTwins(byDate))
            return byDate;
        var counted = byDate.Where(point => NumberOf(point.Id) > 0).OrderBy(point => NumberOf(point.Id)).ToList();
        var ordered = Merge(counted.Where(point => point.Chain is not null), counted.Where(point => point.Chain is null), Precedes);
        return Merge(byDate.Except(counted), ordered, (legacy, other) => string.CompareOrdinal(legacy.Id, other.Id) < 0);
    }

    /// <summary>True when the increment with this id was cut before the full backup with that one.</summary>
    public static bool Precedes(string increment, string full)
    {
        var lead = PointTime.OfId(full) - PointTime.OfId(increment);
        if (IncrementsBefore(full) is not { } count)
            return lead > TimeSpan.Zero;
        if (NumberOf(increment) <= count)
            return true;

        // An increment is counted only when it is saved, so the next one may have been cut already.
        var mayHaveRunBeside = NumberOf(increment) == count + 1 || lead <= PointTime.Tolerance;
        return mayHaveRunBeside && lead > TimeSpan.Zero;
    }

    private static bool Precedes(StoredPoint increment, StoredPoint full) =>
        NumberOf(increment.Chain!.Base) < NumberOf(full.Id) && Precedes(increment.Id, full.Id);

    private static long? IncrementsBefore(string full)
    {
        if (full.Split('-') is not [_, _, { Length: > DigitsBeforeCount } part, ..])
            return null;
        var digits = part.AsSpan(DigitsBeforeCount);
        return long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var count) ? count : null;
    }

    private static List<StoredPoint> Merge(
        IEnumerable<StoredPoint> some, IEnumerable<StoredPoint> others, Func<StoredPoint, StoredPoint, bool> precedes)
    {
        var waiting = new Queue<StoredPoint>(some);
        var merged = new List<StoredPoint>();
        foreach (var other in others)
        {
            while (waiting.TryPeek(out var next) && precedes(next, other))
                merged.Add(waiting.Dequeue());
            merged.Add(other);
        }

        return [.. merged, .. waiting];
    }
}
