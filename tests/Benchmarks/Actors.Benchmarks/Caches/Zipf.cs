namespace Actors.Benchmarks.Caches;

/// <summary>The mix of popular and rare objects. The script of <see cref="Wrk"/> has the same formula.</summary>
internal static class Zipf
{
    private const double Exponent = 0.9;

    /// <summary>The number of the next object, from 1 to <paramref name="count"/>.</summary>
    public static int Next(Random random, int count) => (int)Math.Pow(1 + (random.NextDouble() * (Math.Pow(count, 1 - Exponent) - 1)), 1 / (1 - Exponent));
}
