using Actors.Hosting.Http.Recording;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Actors.Hosting.Http;

/// <summary>
/// The API in the web server of an application: maps its routes, refuses to start them unguarded, and announces their URL.
/// </summary>
internal sealed class MappedApi(IServiceProvider services, IOptions<ReplicationApiOptions> options, ILogger<MappedApi> log)
    : StartedService, IStartupFilter
{
    /// <summary>The route by which the prefixes are found. An enclosing group may have added to them.</summary>
    private const string Status = "/v1/status";

    private string? _prefix;

    private HostedDiskNode Host => services.GetRequiredService<Lazy<HostedDiskNode>>().Value;

    public IEndpointConventionBuilder Map(IEndpointRouteBuilder endpoints, string prefix) =>
        new ApiMount(prefix, services) { MayBeOpen = options.Value.AllowUnauthenticated }.Map(endpoints, ownsPrefix: false);

    /// <summary>Describes the node without starting its replicas. Its URL is known only when the server listens.</summary>
    public NodeInfo Describe()
    {
        var system = services.GetRequiredService<ActorSystem>();
        var settings = services.GetRequiredService<NodePlan>().Settings ?? Host.Settings;        // which says what is missing
        return NodeInfo.Of(settings, $"http://{NodeInfo.HostOf(system)}", options.Value);
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        next(app);
        var mapped = services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            .Where(endpoint => endpoint.Metadata.GetMetadata<ApiRoute>()?.Path == Status)
            .Select(endpoint => (Prefix: endpoint.RoutePattern.RawText![..^Status.Length], HasPolicy: ApiGuard.HasPolicy(endpoint)))
            .OrderBy(mount => mount.HasPolicy).ToList();        // commands can log in with a token, and seldom in another way
        foreach (var (prefix, _) in mapped.Where(mount => !mount.HasPolicy && !services.GetRequiredService<TokenStore>().IsRequired))
        {
            if (!options.Value.AllowUnauthenticated)
            {
                throw new ConfigurationException(
                    $"MapReplication(\"{prefix}\") would let anybody read, change and destroy all data: add .RequireAuthorization(...), "
                    + "or set TokensFile or AllowUnauthenticated in AddReplicationApi(...)");
            }

            log.LogWarning("AllowUnauthenticated is set: anybody who can reach {Prefix}/ can read, change and destroy all data", prefix);
        }

        mapped.ForEach(mount => services.GetRequiredService<KeyPaths>().Add(mount.Prefix));
        _prefix = mapped.Select(mount => mount.Prefix).FirstOrDefault();
    };

    public override Task StartingAsync(CancellationToken cancellationToken)
    {
        HttpApi.Prepare(services);
        return Task.CompletedTask;
    }

    public override Task StartedAsync(CancellationToken cancellationToken)
    {
        if (_prefix is null)
            return Task.CompletedTask;
        services.GetRequiredService<RecordingExchange>().Start();
        var system = services.GetRequiredService<ActorSystem>();
        var (node, replication) = (services.GetRequiredService<NodeInfo>(), Host);
        if (replication.HttpUrl.Length == 0)        // a port of WithReplicationApi comes first
            replication.HttpUrl = options.Value.Url is null ? ListeningUrl(system) : node.Http;
        if (replication.HttpUrl.Length > 0)
            node.Http = replication.HttpUrl;
        return Task.CompletedTask;
    }

    /// <summary>The URL of the first TCP address of the server, with TLS if it has one. Empty for none.</summary>
    private string ListeningUrl(ActorSystem system) =>
        (services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [])
            .Select(BindingAddress.Parse).Where(address => !address.IsUnixPipe && !address.IsNamedPipe)
            .OrderBy(address => address.Scheme != Uri.UriSchemeHttps)
            .Select(address => NodeInfo.UrlOf(system, address.Scheme, new NodeAddress(address.Host, address.Port)) + _prefix)
            .FirstOrDefault("");
}
