using System.Globalization;

namespace Actors.Cluster.Tests;

/// <summary>The settings of tests with random faults.</summary>
internal static class Chaos
{
    /// <summary>Half a minute, or <c>ACTORS_CHAOS_MINUTES</c> minutes.</summary>
    public static TimeSpan Duration => TimeSpan.FromMinutes(
        Environment.GetEnvironmentVariable("ACTORS_CHAOS_MINUTES") is { Length: > 0 } text ? double.Parse(text, CultureInfo.InvariantCulture) : 0.5);

    /// <summary>Prints and returns a random seed, or the value of <c>SEED</c>. A seed repeats the faults, but not the timing of the processes.</summary>
    public static int Seed(ITestOutputHelper output)
    {
        var seed = int.TryParse(Environment.GetEnvironmentVariable("SEED"), out var given) ? given : Random.Shared.Next();
        output.WriteLine($"the faults have SEED={seed}");
        return seed;
    }
}
