using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Actors.Testing;

public sealed class FixedSeedsTests
{
    [Fact]
    public void No_property_gets_its_seeds_from_the_clock()
    {
        using var assembly = new PEReader(File.OpenRead(typeof(FixedSeedsTests).Assembly.Location));
        var metadata = assembly.GetMetadataReader();
        var usedTypes = metadata.TypeReferences.Select(metadata.GetTypeReference)
            .Select(type => $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}").ToList();

        Assert.Contains("Xunit.Assert", usedTypes);
        Assert.False(
            usedTypes.Contains("CsCheck.Check"),
            $"a call of Sample fits no method of {nameof(SeededSamples)}: pass only 'iter', or add the overload there");
    }
}
