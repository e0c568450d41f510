using Actors.Museum;

namespace Actors.Application.Tests;

[Trait("Part", "checks")]
public sealed class MuseumRunnerTests
{
    /// <summary>After a change of that package, the gate repeats only the mistakes of the swarm <c>application</c>.</summary>
    [Fact]
    public void The_swarms_in_the_runner_of_the_museum_do_not_use_Actors_Application() => Assert.DoesNotContain(
        typeof(ActorsBuilder).Assembly.GetName().Name, typeof(FailoverSwarm).Assembly.GetReferencedAssemblies().Select(used => used.Name));
}
