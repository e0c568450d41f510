using Actors.Clustering;
using Actors.Replication;
using Actors.Typed;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Actors.Hosting;

/// <summary>The services that every host with a node has.</summary>
internal static class NodeServices
{
    public static IServiceCollection AddNodeServices(this IServiceCollection services)
    {
        services.TryAddSingleton<SetupCloser>();
        services.AddHostedService(provider => provider.GetRequiredService<SetupCloser>());
        services.AddPart<IReplication>(parts => parts.Host.Node.Replication);
        services.AddPart(parts => parts.Disk.Broadcast);
        services.AddPart<IClusterAdmin>(parts => parts.Disk.Node.Admin);
        services.AddPart<IGroupCatalog>(parts => parts.Catalog);
        services.AddPart(parts => parts.TypedGroups);
        services.TryAddSingleton(typeof(TypedGroup<,>), typeof(HostedGroup<,>));
        services.TryAddKeyedSingleton(typeof(TypedGroup<,>), KeyedService.AnyKey, typeof(NamedGroup<,>));
        services.AddHostedService(provider => new TypedGroupRequests(services, provider));
        services.TryAddSingleton(typeof(TypedKeyspace<,>), typeof(HostedKeyspace<,>));
        return services;
    }

    /// <summary>Lets the host's services ask for a part of the node.</summary>
    public static IServiceCollection AddPart<T>(this IServiceCollection services, Func<HostParts, T> part) where T : class
    {
        services.TryAddSingleton(provider => part(HostParts.Of(provider.GetRequiredService<ActorSystem>())));
        return services;
    }
}
