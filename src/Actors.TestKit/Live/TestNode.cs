using Actors.Hosting;
using Actors.Persistence;
using Akka.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Actors.TestKit;

/// <summary>Gives the host of a test its own node in memory.</summary>
/// <example>
/// <code>
/// await using var app = new WebApplicationFactory&lt;Program&gt;()
///     .WithWebHostBuilder(host => host.ConfigureServices(services => services.AddTestNode()));
/// </code>
/// </example>
public static class TestNode
{
    /// <summary>
    /// Replaces the application's node by a single one with the real journal. It needs no port, no folder and no environment, so tests
    /// can run in parallel. Call it before or after <c>AddActors</c>, <c>AddReplication</c> or <c>AddAkka</c>.
    /// </summary>
    /// <param name="services">The services of the test's host.</param>
    /// <param name="store">The data of a host that has stopped. Null for an empty node.</param>
    public static IServiceCollection AddTestNode(this IServiceCollection services, TestStore? store = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        AkkaCompletion.AddTo(services);

        // AddActors and AddReplication replace this plan by theirs.
        services.TryAddSingleton<AkkaCompletion.Planner>((akka, provider) => new NodeChoice(akka, provider, _ => { })
            .AddTo(NodePlan.Of(akka), development: Config.Empty)
            .With(new JournalFeature(group: null, keepsShardingStore: false)));
        return services.AddSingleton(new InMemoryNode((store ?? new TestStore()).Store));
    }
}
