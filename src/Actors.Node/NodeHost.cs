using Actors.Edge;
using Actors.Edge.Hosting;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Hosting.Http;
using Actors.Hosting.Http.Platform;
using Actors.Hosting.Http.Recording;
using Actors.Node.Network;
using Actors.Persistence;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Node;

/// <summary>Builds a node from its configuration: replication from <c>Actors.Hosting</c>, as in any application, and the HTTP API.</summary>
internal static class NodeHost
{
    /// <summary>How long running requests and the hand-over may take when the node stops.</summary>
    public static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(8);

    /// <summary>Key-value replicas never block, so they run on the threads of the network. The configuration file can override this.</summary>
    private static readonly Config Defaults = ConfigurationFactory.ParseString("""
        actors.replica-dispatcher.executor = "Actors.Wire.DirectExecutorConfigurator, Actors"
        """);

    /// <summary>The settings of a node, and those of its delivery network if it has one.</summary>
    /// <exception cref="ConfigurationException">The configuration is not valid. The message is one line.</exception>
    public static (NodeSettings Node, NetworkSettings? Network) Read(Config config)
    {
        if (!config.HasPath(NetworkSettings.Path))
            return (ReplicationOptions.ReadUnchecked(config, PersistenceMachines.All).Validated(), null);
        return NetworkService.Read(config, PersistenceMachines.All);
    }

    /// <summary>Builds the host of a node.</summary>
    /// <param name="configFile">The HOCON file of the node.</param>
    /// <param name="supervised">True when another process supervises the node: see <see cref="SupervisedLifetime"/>.</param>
    /// <exception cref="ConfigurationException">The configuration is not valid, or a port is in use. The message is one line.</exception>
    public static WebApplication Build(string configFile, bool supervised)
    {
        if (FileDescriptors.Limit() is < FileDescriptors.Least and var few)
            throw new ConfigurationException($"this process may open only {few} files (ulimit -n), but a node needs at least {FileDescriptors.Least}");
        var notices = new List<string>();
        var config = ConfigFile.Read(configFile, notices.Add).WithFallback(Defaults);
        var (settings, network) = Read(config);
        var http = settings.Http ?? throw new ConfigurationException("actors.http.port is missing: the TCP port for HTTP, such as 8081");
        if (!http.CanListen(out var error))
            throw new ConfigurationException($"actors.http.port = {http.Port}: cannot listen on {http}: {error}");

        // The configuration file is the only source of settings: no environment variables, appsettings files or command line.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.UseUtcTimestamp = true;
            console.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ ";
            console.ColorBehavior = Microsoft.Extensions.Logging.Console.LoggerColorBehavior.Disabled;
        });
        if ("DEBUG".Equals(config.GetString("akka.loglevel"), StringComparison.OrdinalIgnoreCase))
            builder.Logging.SetMinimumLevel(LogLevel.Debug);
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning);
        if (network?.Self is not null)
            builder.Logging.AddFilter(CacheServer.RequestLog, LogLevel.None);
        builder.Logging.AddFilter("Yarp", LogLevel.None);       // an edge says in one line what failed
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = StopLimit);
        if (supervised)
            builder.Services.AddSingleton<IHostLifetime, SupervisedLifetime>();
        var faults = supervised ? new FaultSwitch() : null;
        builder.Services.AddCheckedNode(config, settings with { Faults = faults, ServesHttp = true });
        if (network is not null)
            builder.Services.AddNetwork(network);
        var node = NodeInfo.Of(settings, settings.HttpUrl, new ReplicationApiOptions());
        builder.AddHttpApi(node, http.EndPoint, settings.Tls);
        builder.Services.AddToolRoutes(node, faults);
        if (settings.Otlp is { } collector)
            builder.Services.AddSingleton(_ => Telemetry.CreateTracer(settings.Node, collector, settings.TraceShare));
        var app = builder.Build();
        notices.ForEach(notice => app.Logger.LogWarning("{Notice}", notice));
        // Create them now, so that they record before the replicas start and report their first values.
        _ = app.Services.GetService<OpenTelemetry.Trace.TracerProvider>();
        HttpApi.Prepare(app.Services);
        try
        {
            _ = app.Services.GetRequiredService<SetupCloser>();     // the actor system starts before the host does
            app.UseHttpApi();
            app.Services.GetRequiredService<RecordingExchange>().Start();
        }
        catch
        {
            ((IDisposable)app).Dispose();
            throw;
        }

        app.Lifetime.ApplicationStopping.Register(() => app.Logger.LogInformation("{Node} stops", settings.Node));    // this line in the log distinguishes an orderly stop from a kill
        return app;
    }

    /// <summary>Adds the routes of the CDN and of <c>actors up</c>.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="node">This node.</param>
    /// <param name="faults">Null unless <c>actors up</c> runs this node.</param>
    public static void AddToolRoutes(this IServiceCollection services, NodeInfo node, FaultSwitch? faults) =>
        UpCluster.AddTo(services.AddSingleton<IApiFeature, NetworkFeature>(), node, faults);
}
