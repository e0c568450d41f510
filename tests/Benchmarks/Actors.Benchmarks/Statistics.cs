namespace Actors.Benchmarks;

/// <summary>Summaries of a handful of values.</summary>
internal static class Statistics
{
    public const string RatiosTitle = "Ratios within a round: median (least to greatest)";

    /// <summary>The middle value, or the mean of the two middle ones.</summary>
    public static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>The median of the ratios within each round, with the least and the greatest: "1.10 (0.98 to 1.21)".</summary>
    public static string Ratio(IEnumerable<double> ours, IEnumerable<double> theirs)
    {
        var ratios = ours.Zip(theirs, (a, b) => a / b).ToList();
        return ratios.Count == 1 ? $"{ratios[0]:f2}" : $"{Median(ratios):f2} ({ratios.Min():f2} to {ratios.Max():f2})";
    }

    /// <summary>The nearest-rank percentile: the smallest value that at least so many per cent do not exceed.</summary>
    public static double Percentile(IEnumerable<double> values, double percent)
    {
        var sorted = values.Order().ToArray();
        return sorted[Math.Max(0, (int)Math.Ceiling(sorted.Length * percent / 100) - 1)];
    }
}
