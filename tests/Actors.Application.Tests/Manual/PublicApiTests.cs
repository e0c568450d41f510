using System.Reflection;
using PublicApiGenerator;

namespace Actors.Application.Tests;

[Trait("Part", "checks")]
public sealed class PublicApiTests
{
    [Theory]
    [InlineData("Actors.Application")]
    [InlineData("Actors.Contracts")]
    public void The_public_types_of_a_package_are_the_approved_ones(string package)
    {
        var api = Assembly.Load(package).GeneratePublicApi(new ApiGeneratorOptions { IncludeAssemblyAttributes = false });
        var lines = api.ReplaceLineEndings("\n").TrimEnd().Split('\n');
        Approved.Require(package, lines, "Programs that follow the manual of a release must still compile and run.");
    }
}
