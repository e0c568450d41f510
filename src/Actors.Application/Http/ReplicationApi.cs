using Akka.Configuration;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting.Http;

/// <summary>Gives an application the HTTP API, the page, the health checks and the metrics of its node.</summary>
/// <example>
/// <code>
/// builder.Services.AddReplicationApi();
/// app.MapReplication("/actors").RequireAuthorization("operators");    // in an ASP.NET Core application
/// akka.WithReplicationApi(port: 8081);                                // in a worker without a web server
/// </code>
/// </example>
public static class ReplicationApi
{
    /// <summary>Adds the services for <see cref="MapReplication"/>, beside <c>AddActors</c> or <c>AddReplication</c>.</summary>
    public static IServiceCollection AddReplicationApi(this IServiceCollection services, Action<ReplicationApiOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (configure is not null)
            services.Configure(configure);
        if (services.Any(service => service.ServiceType == typeof(MappedApi)))
            return services;
        return services.AddOptions().AddNodeServices().AddApiServices()
            .AddSingleton<MappedApi>()
            .AddSingleton(provider => provider.GetRequiredService<MappedApi>().Describe())
            .AddSingleton<IStartupFilter>(provider => provider.GetRequiredService<MappedApi>())
            .AddHostedService(provider => provider.GetRequiredService<MappedApi>());
    }

    /// <summary>Maps all routes below <paramref name="prefix"/>, such as <c>/actors</c>.</summary>
    /// <remarks>
    /// The application refuses to start unless the routes have an authorization policy, the node has tokens, or
    /// <see cref="ReplicationApiOptions.AllowUnauthenticated"/> is set. Routes with a policy need no token.
    /// </remarks>
    /// <returns>A builder for <c>RequireAuthorization</c>. It leaves out the health checks, which need no login.</returns>
    /// <exception cref="ArgumentException">The prefix is not a plain path.</exception>
    /// <exception cref="InvalidOperationException"><see cref="AddReplicationApi"/> was not called.</exception>
    public static IEndpointConventionBuilder MapReplication(this IEndpointRouteBuilder endpoints, string prefix)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(prefix);
        var path = ("/" + prefix.Trim('/')).TrimEnd('/');
        if (!path.Split('/')[1..].All(IsPlain))
            throw new ArgumentException($"'{prefix}' is not a prefix: write a plain path, such as /actors", nameof(prefix));
        var api = endpoints.ServiceProvider.GetService<MappedApi>()
            ?? throw new InvalidOperationException("MapReplication needs its services: call builder.Services.AddReplicationApi()");
        return api.Map(endpoints, path);

        static bool IsPlain(string part) => part is not ("" or "." or "..") && part == Uri.EscapeDataString(part);
    }

    /// <summary>
    /// Serves all routes on a port of their own, as <c>actors node</c> does. The server starts and stops with the actor system.
    /// </summary>
    /// <remarks>
    /// It uses TLS when the node does. Beyond loopback it needs TLS and a token, or <see cref="ReplicationOptions.Insecure"/>. A wrong
    /// setting or a port in use ends the start of the host with a <see cref="ConfigurationException"/>.
    /// </remarks>
    /// <param name="builder">The builder of <c>ConfigureAkka</c> or <c>AddAkka</c>.</param>
    /// <param name="port">The TCP port. By default that of <see cref="ReplicationOptions.Http"/>.</param>
    /// <param name="host">The address to listen on. By default that of <see cref="ReplicationOptions.Http"/>, or else 127.0.0.1.</param>
    /// <param name="configure">Sets further options.</param>
    public static AkkaConfigurationBuilder WithReplicationApi(
        this AkkaConfigurationBuilder builder, int? port = null, string? host = null, Action<ReplicationApiOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new ReplicationApiOptions();
        configure?.Invoke(options);
        return builder.WithFeatures(new HttpApiFeature(port, host, options));
    }
}
