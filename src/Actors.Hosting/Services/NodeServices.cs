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
        services.TryAddSingleton(provider => provider.GetRequiredService<ActorSystem>().GetReplication());
        services.TryAddSingleton(provider => provider.GetRequiredService<ActorSystem>().GetBroadcast());
        services.TryAddSingleton(provider => provider.GetRequiredService<ActorSystem>().GetClusterAdmin());
        services.TryAddSingleton(provider => provider.GetRequiredService<ActorSystem>().GetGroupCatalog());
        services.TryAddSingleton(typeof(TypedGroup<,>), typeof(HostedGroup<,>));
        services.TryAddKeyedSingleton(typeof(TypedGroup<,>), KeyedService.AnyKey, typeof(NamedGroup<,>));
        services.AddHostedService(provider => new TypedGroupRequests(services, provider));
        services.TryAddSingleton(typeof(TypedKeyspace<,>), typeof(HostedKeyspace<,>));
        return services;
    }
}
