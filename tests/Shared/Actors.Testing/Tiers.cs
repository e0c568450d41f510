using System.Diagnostics.CodeAnalysis;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Actors.Testing;

/// <summary>How much a run tests. <c>tests/Directory.Build.targets</c> selects the tests by their marks.</summary>
[SuppressMessage("Naming", "CA1720", Justification = "Long is a duration here, and not a type.")]
public enum Tier
{
    Default,
    Gate,
    Long,
}

public static class Tiers
{
    public static Tier Current { get; } = (IsSet("ACTORS_LONG_TESTS"), IsSet("ACTORS_GATE_TESTS")) switch
    {
        (true, _) => Tier.Long,
        (_, true) => Tier.Gate,
        _ => Tier.Default,
    };

    /// <summary>A filter on the command line replaces that of the tier, and must not start an hour of tests by accident.</summary>
    public static string? WhyNotLong => Current is Tier.Long ? null : "takes long, and runs with ACTORS_LONG_TESTS=1";

    private static bool IsSet(string variable) => Environment.GetEnvironmentVariable(variable) == "1";
}

/// <summary>Leaves a test or a class out of a plain <c>dotnet test</c>. The gate runs it, and so does a filter that names it.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
[TraitDiscoverer(TierDiscoverer.Name, TierDiscoverer.Assembly)]
public sealed class GateAttribute : Attribute, ITraitAttribute;

/// <summary>A test that is too slow for the gate. Its topic also has a test in another tier.</summary>
[AttributeUsage(AttributeTargets.Method)]
[TraitDiscoverer(TierDiscoverer.Name, TierDiscoverer.Assembly)]
public sealed class LongFactAttribute : SkippableFactAttribute, ITraitAttribute
{
    public LongFactAttribute() => Skip = Tiers.WhyNotLong;
}

/// <inheritdoc cref="LongFactAttribute"/>
[AttributeUsage(AttributeTargets.Method)]
[TraitDiscoverer(TierDiscoverer.Name, TierDiscoverer.Assembly)]
public sealed class LongTheoryAttribute : SkippableTheoryAttribute, ITraitAttribute
{
    public LongTheoryAttribute() => Skip = Tiers.WhyNotLong;
}

/// <summary>Turns a mark into the trait <c>Tier</c>, which a filter can read.</summary>
public sealed class TierDiscoverer : ITraitDiscoverer
{
    internal const string Assembly = "Actors.Testing";
    internal const string Name = $"{Assembly}.{nameof(TierDiscoverer)}";

    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute)
    {
        var tier = traitAttribute is IReflectionAttributeInfo { Attribute: GateAttribute } ? Tier.Gate : Tier.Long;
        return [new(nameof(Tier), $"{tier}")];
    }
}
