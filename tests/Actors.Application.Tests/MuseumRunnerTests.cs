using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Actors.Application.Tests;

[Trait("Part", "checks")]
public sealed class MuseumRunnerTests
{
    /// <summary>After a change of that package, the gate repeats only the mistakes of the swarm <c>application</c>.</summary>
    [Fact]
    public void The_swarms_in_the_runner_of_the_museum_run_no_entities()
    {
        using var file = new PEReader(File.OpenRead(Assembly.Load("Actors.Museum.Runner").Location));
        var metadata = file.GetMetadataReader();
        var used = metadata.TypeReferences.Select(type => metadata.GetString(metadata.GetTypeReference(type).Namespace)).ToHashSet();

        Assert.Contains("Actors.Persistence", used);
        Assert.Empty(used.Intersect(["Actors.EntityRuntime", "Actors.Calls", "Actors.ThinClients"]));
    }
}
