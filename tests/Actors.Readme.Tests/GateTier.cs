using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

[assembly: AssemblyTrait(nameof(Tier), nameof(Tier.Gate))]

namespace Actors.Readme.Tests;

/// <summary>Gives the test of the README a tier and the seeds of a sweep, which its text does not show.</summary>
internal static class GateTier
{
    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "The text of the test cannot call it.")]
    internal static void ChooseSeeds()
    {
        if (Environment.GetEnvironmentVariable("ACTORS_SEED") is not null)
            return;

        var seeds = SeedsAttribute.Swept(25);
        Environment.SetEnvironmentVariable("ACTORS_SEED", $"{seeds[0]}-{seeds[^1]}");
    }
}
