using System.Globalization;
using System.Reflection;
using Xunit.Sdk;

namespace Actors.Testing;

/// <summary>Runs a theory once per seed, from 1: <c>[Theory, Seeds(20)] public void Test(int seed)</c>.</summary>
/// <remarks>The environment asks for other seeds: <c>SEED=17</c> replays one, <c>SEEDS=5000</c> sweeps more.</remarks>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SeedsAttribute(int count) : DataAttribute
{
    public int Count { get; } = count;

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => Chosen(Count).Select(seed => new object[] { seed });

    /// <summary>The seeds to run, consecutive. A test runs <paramref name="count"/> seeds, unless the environment asks for others.</summary>
    public static IReadOnlyList<int> Chosen(int count, int first = 1)
        => FromEnvironment("SEED") is { } one ? [one] : [.. Enumerable.Range(first, FromEnvironment("SEEDS") ?? count)];

    /// <summary>The seeds of a sweep: one by default, a fifth of <paramref name="count"/> in the gate, and all in a long run.</summary>
    /// <remarks>A long sweep should find something new. So it begins at a random seed, or at <c>FIRST_SEED</c>, and prints it.</remarks>
    public static IReadOnlyList<int> Swept(int count)
    {
        if (Tiers.Current is Tier.Default)
            return Chosen(1);
        if (Tiers.Current is Tier.Gate)
            return Chosen(count / 5);
        var seeds = Chosen(count, DrawFirst());
        Console.WriteLine($"a sweep of {seeds.Count} seeds begins at seed {seeds[0]}");
        return seeds;
    }

    /// <summary>The first seed of a long test: a random one, or <c>FIRST_SEED</c>.</summary>
    internal static int DrawFirst() => FromEnvironment("FIRST_SEED") ?? Random.Shared.Next(1_000_000, 1_000_000_000);

    private static int? FromEnvironment(string name)
    {
        var text = Environment.GetEnvironmentVariable(name);
        if (string.IsNullOrEmpty(text))
            return null;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) && value > 0
            ? value
            : throw new ArgumentException($"environment variable {name} is '{text}'; it must be a number from 1");
    }
}
