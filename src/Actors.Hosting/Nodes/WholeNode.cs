using Actors.Hosting.Joining;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Hosting;

/// <summary>The plan of a node that has its actor system to itself, as in <c>actors node</c>.</summary>
internal static class WholeNode
{
    /// <summary>Akka's settings for such a node.</summary>
    public static Config Defaults { get; } = ConfigurationFactory
        .FromResource("Actors.Hosting.node.conf", typeof(WholeNode).Assembly)
        .WithFallback(RestrictedRemoting.CheckedSerializers).WithFallback(ClusterJoin.Defaults).WithFallback(HostLogging.Defaults);

    /// <summary>Adds a whole node, with settings that were read from <paramref name="config"/> before.</summary>
    public static IServiceCollection AddCheckedNode(this IServiceCollection services, Config config, NodeSettings node)
    {
        var plan = NodePlan.Empty.With(new AddressedNodeFeature(node with { IsWholeNode = true }, formsCluster: true).WithParts());
        services.AddAkka(node.Cluster, (akka, provider) => akka
            .AddHocon(config, HoconAddMode.Append)
            .AddHocon(Defaults, HoconAddMode.Append)
            .AddSetup(new HostLoggerSetup(provider.GetRequiredService<ILoggerFactory>()))
            .WithPlan(plan));
        services.AddSingleton(provider => new NodeRestart(provider.GetRequiredService<IHostApplicationLifetime>()));
        return services.AddNodeServices();
    }
}
