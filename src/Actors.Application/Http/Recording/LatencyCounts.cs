namespace Actors.Hosting.Http.Recording;

/// <summary>Counts durations in steps of a quarter: step 0 is up to 50 µs, the last one everything above half a minute.</summary>
internal static class LatencyCounts
{
    /// <summary>The number of steps.</summary>
    public const int Steps = 61;

    private const double First = 50e-6;     // seconds
    private const double Growth = 1.25;

    /// <summary>The step that counts a duration.</summary>
    public static int StepOf(double seconds) => seconds <= First ? 0 : Math.Min(Steps - 1, (int)Math.Ceiling(Math.Log(seconds / First) / Math.Log(Growth)));

    /// <summary>
    /// The duration below which the share <paramref name="share"/> of all counted ones is, in milliseconds. Null when nothing was counted.
    /// </summary>
    public static double? Milliseconds(ReadOnlySpan<int> counts, double share)
    {
        long all = 0;
        foreach (var count in counts)
            all += count;
        if (all == 0)
            return null;
        var left = share * all;
        var step = 0;
        while (step < counts.Length - 1 && left > counts[step])
            left -= counts[step++];
        // Durations are taken to be spread evenly over their step.
        var (from, to) = (step == 0 ? 0 : First * Math.Pow(Growth, step - 1), First * Math.Pow(Growth, step));
        return 1000 * (from + (to - from) * Math.Min(1, left / Math.Max(1, counts[step])));
    }
}
