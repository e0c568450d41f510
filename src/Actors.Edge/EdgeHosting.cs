using Actors.Edge.Hosting;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.HttpCache;
using Actors.Replication;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Edge;

/// <summary>Runs an edge in an ASP.NET Core application.</summary>
public static class EdgeHosting
{
    /// <summary>Registers an edge.</summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="config">
    /// With the block <c>edge</c>, a single edge, which <see cref="UseEdge"/> puts into the application's pipeline.
    /// With <c>actors.edges</c>, a whole node of a delivery network, which has its own listeners.
    /// </param>
    /// <param name="stateMachines">For a node of a network: the application's own state machines.</param>
    /// <exception cref="ConfigurationException">One line that names the wrong setting.</exception>
    public static IServiceCollection AddEdge(
        this IServiceCollection services, Config config, IReadOnlyDictionary<string, Func<IStateMachine>>? stateMachines = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(config);
        if (config.HasPath(NetworkSettings.Path) == config.HasPath(SingleEdgeSettings.Path))
            throw new ConfigurationException("AddEdge needs one of two blocks: edge for a single edge, or actors.edges for a network");
        if (config.HasPath(NetworkSettings.Path))
        {
            var (node, network) = NetworkService.Read(config, stateMachines);
            return services.AddCheckedNode(config, node).AddNetwork(network);
        }

        string[] ofServer = ["http", "management-port", "limits", "proxy-protocol"];
        var block = SingleEdgeSettings.BlockOf(config, [], ofServer);
        if (Array.Find(ofServer, block.Has) is { } key)
            throw block.Fault(key, "is for 'actors edge serve': an application sets the ports and limits of its own server");
        if (services.Any(service => service.ServiceType == typeof(HttpCacheOptions)))
            throw new InvalidOperationException("An application has one cache: call either AddEdge or AddHttpCache, and only once.");
        var settings = SingleEdgeSettings.Read(block);
        return settings.Origin is null
            ? throw block.Fault("origin", Behavior.NoOrigin)
            : services.AddHttpCache(settings.Cache).AddSingleEdge(settings);
    }

    /// <summary>Lets a single edge answer each request for its hosts, unless an endpoint of the application fits the request.</summary>
    public static IApplicationBuilder UseEdge(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        var services = app.ApplicationServices;
        if (services.GetService<SingleEdgeSettings>() is not { } settings || services.GetService<HttpCacheOptions>() != settings.Cache)
            throw new InvalidOperationException(
                "UseEdge needs AddEdge with the block edge, and no AddHttpCache. A network has its own listeners.");
        foreach (var line in settings.Warnings)
            services.GetRequiredService<ILoggerFactory>().CreateLogger("Actors.Edge").LogWarning("{Setting}", line);
        var server = services.GetRequiredService<SingleEdge>().Server;
        return app.Use(next => server.Logged(context => context.GetEndpoint() is null ? server.ServeAsync(context, next) : next(context)));
    }

    internal static IServiceCollection AddSingleEdge(this IServiceCollection services, SingleEdgeSettings settings) =>
        services.AddSingleton(settings).AddSingleton<SingleEdge>();

    internal static IServiceCollection AddNetwork(this IServiceCollection services, NetworkSettings network) => services
        .AddPart(parts => parts.Disk)
        .AddSingleton(network).AddSingleton<NetworkService>().AddHostedService(provider => provider.GetRequiredService<NetworkService>());
}
