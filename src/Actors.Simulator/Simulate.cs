using System.Globalization;

namespace Actors.Simulator;

/// <summary>A seed has failed, or does not repeat. The message says how to repeat and debug it.</summary>
public sealed class SeedFailedException : Exception
{
    internal SeedFailedException(string message, int seed, IReadOnlyList<string> log) : base(message)
    {
        Seed = seed;
        Log = log;
    }

    /// <summary>The seed.</summary>
    public int Seed { get; }

    /// <summary>The faults, and the logs of all nodes, in one order.</summary>
    public IReadOnlyList<string> Log { get; }
}

/// <summary>Experimental: runs an application's own <c>Program.cs</c> as a cluster, once for each seed.</summary>
public static class Simulate
{
    internal const string SeedVariable = "ACTORS_SEED";
    internal const string FaultsVariable = "ACTORS_FAULTS";
    internal const string TimeVariable = "ACTORS_TIME";

    private const int MostSeeds = 1_000_000;

    /// <summary>Runs a test with the seeds 1 to 20, or as <paramref name="options"/> say.</summary>
    /// <typeparam name="TApplication">Any type of the project with the <c>Program.cs</c>.</typeparam>
    /// <param name="test">A static lambda or method, because it runs in another process.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="SeedFailedException">A seed fails, or does not repeat.</exception>
    /// <exception cref="NotSupportedException">Virtual time does not work on this machine.</exception>
    public static Task ApplicationAsync<TApplication>(Func<SimulatedCluster, Task> test, SimulateOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(test);
        options ??= new SimulateOptions();
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Seeds, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(options.FirstSeed);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.Timeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Timeout, TimeSpan.FromDays(1));
        var job = SeedJob.Of(typeof(TApplication).Assembly, test, options) with { Faults = NumbersIn(FaultsVariable) };
        var seeds = NumbersIn(SeedVariable) ?? [.. Enumerable.Range(options.FirstSeed, options.Seeds)];
        var time = options.Time ?? TimeInVariable();
        return Task.Run(() => RunAsync(job, seeds, time));
    }

    /// <summary>Reads such as <c>3,10-20</c>. Null for any other text.</summary>
    internal static List<int>? ParseNumbers(string text)
    {
        List<int> numbers = [];
        foreach (var ends in text.Split(',').Select(range => range.Split('-', 2, StringSplitOptions.TrimEntries)))
        {
            if (!TryParse(ends[0], out var first) || !TryParse(ends[^1], out var last) || last - first is < 0 or >= MostSeeds)
                return null;
            numbers.AddRange(Enumerable.Range(first, last - first + 1));
        }

        return numbers;

        static bool TryParse(string digits, out int number) =>
            int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }

    private static async Task RunAsync(SeedJob job, List<int> seeds, SimulatedTime time)
    {
        if (time is SimulatedTime.Real)
        {
            foreach (var seed in seeds)
                await RealTimeRun.RunAsync(job with { Seed = seed });
            return;
        }

        try
        {
            await new VirtualSweep(job).RunAsync(seeds);
        }
        catch (NotSupportedException e)
        {
            var instead = $"To run one seed in real time, set {TimeVariable}=real and {SeedVariable}=1.";
            throw new NotSupportedException($"Virtual time does not work here, because {e.Message}. {instead}", e);
        }
    }

    private static List<int>? NumbersIn(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
        ? ParseNumbers(text) ?? throw new ArgumentException($"{variable}={text} is refused: write numbers, such as 17 or 1,3 or 1-500")
        : null;

    private static SimulatedTime TimeInVariable() => Environment.GetEnvironmentVariable(TimeVariable)?.ToLowerInvariant() switch
    {
        null or "" or "virtual" => SimulatedTime.Virtual,
        "real" => SimulatedTime.Real,
        var text => throw new ArgumentException($"{TimeVariable}={text} is refused: write virtual or real"),
    };
}
