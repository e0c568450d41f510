using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Text;
using Actors.Edge;
using Actors.Edge.Certificates;
using Actors.Edge.Hosting;
using Actors.Edge.Serving;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.HttpCache;
using Actors.Membership;
using Actors.Node.Commands;
using Actors.Replication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Actors.Node.Edge;

/// <summary>Assembles an edge from its settings: the cache for clients, and a port for its operator.</summary>
internal static class EdgeServer
{
    private const int MaxPurgeBytes = 1 << 20;

    /// <exception cref="CommandException">The disk folder is not for this edge; one line.</exception>
    public static WebApplication Build(EdgeSettings settings)
    {
        var management = settings.ManagementPortInUse;
        var builder = CacheServer.CreateBuilder(settings.Cache, server => Configure(server, settings, management));
        builder.Logging.SetMinimumLevel(LogLevel.Warning).AddSimpleConsole(console => console.SingleLine = true);
        builder.Logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);     // the command itself says why a start failed
        builder.Logging.AddFilter(CacheServer.RequestLog, LogLevel.None);
        builder.Logging.AddFilter("Yarp", LogLevel.None); // the cache says in one line what failed
        builder.Logging.AddFilter(typeof(CertificateOrders).FullName, LogLevel.Information);
        builder.Services.Configure<ConsoleLoggerOptions>(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan); // responses in flight are finished
        builder.Services.AddSingleEdge(
            settings.Edge with { TlsPort = settings.HasTls ? settings.Port : null, PlainPort = settings.PlainPort });
        builder.Services.AddSingleton(settings).AddHostedService<CertificateRenewal>();
        builder.Services.AddSingleton(_ => new PrometheusMetrics("edge", buckets: null, "Actors", "Actors.HttpCache"));
        try
        {
            var edge = builder.Build();
            edge.MapWhen(context => context.Connection.LocalPort == management, branch => Manage(branch, management));
            var server = edge.Services.GetRequiredService<SingleEdge>().Server;
            edge.Run(server.Logged(context => settings.Ordered?.Served.AnswerChallenge(context) ?? server.ServeAsync(context)));
            CertificateMetrics.Observe(
                edge.Services.GetRequiredService<IMeterFactory>(), TimeProvider.System,
                () => settings.Ordered?.Served ?? ServedCertificates.None, settings.CertificateFiles);
            if (settings.Ordered is { } ordered)
                edge.Lifetime.ApplicationStarted.Register(() => StartOrders(edge, ordered));
            return edge;
        }
        catch (IOException e)
        {
            throw new CommandException(ExitCode.Usage, e.Message); // the disk folder is not for this edge
        }
    }

    private static void StartOrders(WebApplication edge, FolderCertificates certificates)
    {
        var log = edge.Services.GetRequiredService<ILogger<CertificateOrders>>();
        var jobs = new Jobs(TimeProvider.System, (_, failure, _) => log.LogError("orders pause for a minute: {Reason}", failure.Message));
        jobs.Repeat("order certificates", TimeSpan.FromMinutes(1), stop => certificates.OrderAsync(TimeProvider.System, log, stop));
        edge.Lifetime.ApplicationStopping.Register(jobs.Stop);
    }

    private static SslServerAuthenticationOptions TlsFor(SslClientHelloInfo hello, EdgeSettings settings) => new()
    {
        ServerCertificateContext = settings.Ordered?.Served
            .Of(hello.ServerName.TrimEnd('.').ToLowerInvariant(), settings.Certificate?.ServerContext, TimeProvider.System.GetUtcNow())
            ?? settings.Certificate?.ServerContext
            ?? throw new AuthenticationException("the edge has no certificate for this host name"),
    };

    private static void Configure(KestrelServerOptions server, EdgeSettings settings, int management)
    {
        settings.Edge.Local.Limit(server.Limits);
        server.Listen(new NodeAddress(settings.Host, settings.Port).EndPoint, listen =>
        {
            listen.UseProxyProtocol(settings.Edge.Local);
            if (settings.HasTls)
                listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = hello => new(TlsFor(hello.ClientHelloInfo, settings)) });
            listen.UseHttpCacheHits();
        });
        if (settings.PlainPort is { } plain)
        {
            server.Listen(
                new NodeAddress(settings.Host, plain).EndPoint, listen => listen.UseProxyProtocol(settings.Edge.Local).UseHttpCacheHits());
        }

        server.Listen(IPAddress.Loopback, management);
    }

    /// <summary><c>POST /purge</c> and <c>GET /metrics</c>.</summary>
    private static void Manage(IApplicationBuilder branch, int port)
    {
        var pages = new ForeignPages(new NodeInfo(new NodeId("edge"), $"http://127.0.0.1:{port}", ""));
        var purge = branch.ApplicationServices.GetRequiredService<HttpCachePurge>();
        branch.Use(next => async context =>
        {
            try
            {
                pages.RequireHost(context);
                pages.RequireOwnPage(context);
                await next(context);
            }
            catch (ProblemException e)
            {
                await e.Problem.WriteAsync(context);
            }
        });
        var metrics = branch.ApplicationServices.GetRequiredService<PrometheusMetrics>();
        branch.Use(next => context => context.Request.Path == "/metrics" ? metrics.GetAsync(context) : next(context));
        branch.Run(context => context.Request.Path == "/purge" && HttpMethods.IsPost(context.Request.Method)
            ? PurgeAsync(context, purge)
            : throw new ProblemException(new Problem(404, "no-such-path", "there are only POST /purge and GET /metrics")));
    }

    /// <summary>The body has a target on each line. With <c>?soft=true</c>, responses stay and are stale.</summary>
    private static async Task PurgeAsync(HttpContext context, HttpCachePurge purge)
    {
        var body = Encoding.UTF8.GetString((await RequestBody.ReadAsync(context.Request, MaxPurgeBytes, "the list of targets")).Span);
        var isSoft = context.Request.Query["soft"] == "true";
        var targets = body.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (targets.Length == 0)
            throw new ProblemException(new Problem(400, "bad-request", "the body must have a target on each line: http://shop.test/a, http://shop.test/images/* or tag:NAME"));
        int count;
        try
        {
            count = await purge.PurgeAllAsync(targets, isSoft);
        }
        catch (ArgumentException e)
        {
            throw new ProblemException(new Problem(400, "bad-request", e.Message.Split(" (Parameter")[0]));
        }
        catch (IOException e)
        {
            throw new ProblemException(new Problem(503, "unavailable", e.Message));
        }

        await context.Response.WriteAsJsonAsync(new { purged = count });
    }
}
