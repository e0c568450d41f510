using System.Reflection;
using System.Runtime.CompilerServices;
using PublicApiGenerator;

namespace Actors.Tests.Api;

/// <summary>What each package shows to its users.</summary>
[Trait("Part", "checks")]
public sealed class PublicApiTests
{
    [Theory]
    [InlineData("Actors")]
    [InlineData("Actors.Storage.RocksDb")]
    [InlineData("Actors.Backups.S3")]
    [InlineData("Actors.TestKit")]
    [InlineData("Actors.Hosting")]
    [InlineData("Actors.HttpCache")]
    [InlineData("Actors.Edge")]
    public void The_public_types_of_a_package_are_the_approved_ones(string package)
    {
        // The excluded attribute names a class that the compiler numbers. A new method changes the numbers of all later ones.
        var options = new ApiGeneratorOptions { IncludeAssemblyAttributes = false, ExcludeAttributes = [typeof(AsyncIteratorStateMachineAttribute).FullName!] };
        var api = Assembly.Load(package).GeneratePublicApi(options).ReplaceLineEndings("\n").TrimEnd().Split('\n');
        Approved.Require(package, api, "Programs that follow the manual of a release must still compile and run.");
    }
}
