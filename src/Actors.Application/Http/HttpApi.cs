using System.Net;
using Actors.Hosting.Http.Page;
using Actors.Hosting.Http.Platform;
using Actors.Hosting.Http.Recording;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Actors.Hosting.Http;

/// <summary>The services of the HTTP API, and a server that has nothing but the API.</summary>
internal static class HttpApi
{
    /// <summary>This header is on every answer of a lossy group.</summary>
    public const string LossyHeader = "Actors-Lossy";

    /// <summary>The longest key, every byte percent-encoded, and room for the rest of the line.</summary>
    private const int MaxRequestLineBytes = 3 * KeyValueLimits.MaxKeyBytes + 16_384;

    /// <summary>What a connection receives before anybody reads it. Kestrel's 1 MiB would hold the whole body of each client.</summary>
    private const int ReadAheadBytes = 64 << 10;

    /// <summary>Adds the services of the routes. They need a <see cref="NodeInfo"/> and the services of replication.</summary>
    public static IServiceCollection AddApiServices(this IServiceCollection services)
    {
        services.AddRoutingCore();
        services.AddHealthChecks();

        // The routes are mapped before the node starts. So a request asks for these parts, or a constructor for a lazy one.
        services.AddPart(parts => parts.Plan).AddPart(parts => parts.Host).AddPart(parts => new Lazy<HostedDiskNode>(() => parts.Disk))
            .AddPart(parts => parts.JournalViews).AddPart(parts => parts.Imports).AddPart(parts => parts.EntityViews)
            .AddPart(parts => parts.IndexAdmin)
            .AddPart(parts => parts.ProjectionAdmins).AddPart(parts => parts.Survey);
        return services
            .AddSingleton<RouteTable>()
            .AddSingleton<RequestSpan>()
            .AddSingleton<KeyPaths>()
            .AddSingleton<IStartupFilter>(provider => provider.GetRequiredService<KeyPaths>())
            .AddSingleton<TokenStore>()
            .AddSingleton<ForeignPages>()
            .AddSingleton<ApiGuard>()
            .AddSingleton(AdmissionOf)
            .AddSingleton(provider => PrometheusMetrics.Of(provider.GetRequiredService<NodeInfo>().Name))
            .AddSingleton<StatusEndpoint>()
            .AddSingleton<ApplicationEndpoint>()
            .AddSingleton<GroupsEndpoint>()
            .AddSingleton<Health>()
            .AddSingleton<TransferEndpoint>()
            .AddSingleton<MembersEndpoint>()
            .AddSingleton<WatchEndpoint>()
            .AddSingleton(_ => new LeaseAgent(TimeProvider.System))
            .AddSingleton<OperationEndpoints>()
            .AddSingleton<BackupEndpoints>()
            .AddSingleton<BroadcastEndpoint>()
            .AddSingleton(provider => RecorderOf(provider.GetRequiredService<NodeInfo>()))
            .AddSingleton<NodeChecks>()
            .AddSingleton<RecordingEndpoint>()
            .AddSingleton<RecordingExchange>()
            .AddSingleton<ClusterWatch>()
            .AddSingleton<LiveEndpoint>()
            .AddSingleton<PageFiles>();
    }

    /// <summary>Begins metrics and the recording. Call it before the replicas start, because they report their first values then.</summary>
    /// <exception cref="Akka.Configuration.ConfigurationException">The tokens file is not valid.</exception>
    public static void Prepare(IServiceProvider services)
    {
        _ = services.GetRequiredService<TokenStore>();
        _ = services.GetRequiredService<PrometheusMetrics>();
        _ = services.GetRequiredService<Recorder>();
    }

    /// <summary>
    /// Adds a server at <paramref name="endPoint"/> and the services. It uses TLS when it has an <paramref name="identity"/>.
    /// </summary>
    public static void AddHttpApi(this WebApplicationBuilder builder, NodeInfo node, IPEndPoint endPoint, NodeIdentity? identity = null)
    {
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.AllowHostHeaderOverride = true;      // the host in a target such as http://HOST/v1/status overrides the header: RFC 9112, section 3.2.2
            kestrel.Limits.MaxRequestLineSize = MaxRequestLineBytes;
            kestrel.Listen(endPoint, listen =>
            {
                listen.Protocols = HttpProtocols.Http1;
                if (identity is not null)
                    listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => new(identity.ToOneWayOptions()) });
            });
        });
        builder.Services.Configure<SocketTransportOptions>(sockets =>
        {
            sockets.MaxReadBufferSize = ReadAheadBytes;
            sockets.WaitForDataBeforeAllocatingBuffer = false;      // saves a system call for each 4 KiB of a body
        });
        if (FileDescriptors.AreLimited)
            builder.Services.AddSingleton<IConnectionListenerFactory, SparingListenerFactory>();
        builder.Services.AddSingleton(node).AddApiServices();
    }

    /// <summary>Maps the routes at the root of the server of <see cref="AddHttpApi"/>.</summary>
    public static void UseHttpApi(this WebApplication app)
    {
        app.Services.GetRequiredService<KeyPaths>().Add("");
        new ApiMount("", app.Services) { MayBeOpen = true }.Map(app, ownsPrefix: true);
    }

    private static BodyAdmission AdmissionOf(IServiceProvider services)
    {
        var readAhead = services.GetRequiredService<IOptions<SocketTransportOptions>>().Value.MaxReadBufferSize;
        var budget = new RequestBudget(services.GetRequiredService<NodeInfo>().Memory);
        return new BodyAdmission(budget, readAhead is > 0 ? readAhead.Value : long.MaxValue, TimeProvider.System);
    }

    private static Recorder RecorderOf(NodeInfo node) => new(node.Name, SampleFile.PathIn(node.DataDirectory), TimeProvider.System);
}
