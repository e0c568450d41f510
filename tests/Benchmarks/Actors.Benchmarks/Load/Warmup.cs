namespace Actors.Benchmarks.Load;

/// <summary>The load before a measurement, during which the runtime compiles servers and client.</summary>
internal static class Warmup
{
    public const int StepSeconds = 2;
    public const int LeastSeconds = 2 * Steps * StepSeconds;
    public const int MostSeconds = 60;

    /// <summary>The rate is level when the mean of this many steps is at most <see cref="Rise"/> times that of as many before.</summary>
    private const int Steps = 3;
    private const double Rise = 1.03;

    /// <param name="seconds">How long it takes. Null: until the rate is level.</param>
    /// <param name="load">Loads the system for the given seconds, and returns the rate.</param>
    public static async Task RunAsync(int? seconds, Func<int, Task<double>> load)
    {
        if (seconds is { } given)
        {
            if (given > 0)
                await load(given);
            return;
        }

        var rates = new List<double>();
        while (!IsLevel(rates) && rates.Count * StepSeconds < MostSeconds)
            rates.Add(await load(StepSeconds));
        Report.Progress($"the rate {(IsLevel(rates) ? "is level" : "still rises")} after a warm-up of {rates.Count * StepSeconds} s");
    }

    private static bool IsLevel(List<double> rates) =>
        rates.Count >= 2 * Steps && rates[^Steps..].Sum() <= Rise * rates[^(2 * Steps)..^Steps].Sum();
}
