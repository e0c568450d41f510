using Actors.Hosting.Http.Recording;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Actors.Hosting.Http;

/// <summary>A web server for the API alone, in an application that need not have one. It lives as long as the actor system.</summary>
internal sealed class HttpApiFeature(int? port, string? host, ReplicationApiOptions options) : NodeFeature, IServesHttp
{
    /// <summary>How long running requests may take when the system stops. Akka gives the phase 5 s.</summary>
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(3);

    private WebApplication? _app;

    /// <summary>True when the application has not asked for the API itself.</summary>
    public bool IsImplicit { get; init; }

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Monitoring, Build), new(NodeStage.Serving, StartAsync)];

    /// <summary>Checks the settings and begins to record, before the replicas start.</summary>
    /// <exception cref="ConfigurationException">A setting is wrong, or the port is in use.</exception>
    private void Build(HostParts parts)
    {
        var plan = parts.Plan;
        if (plan is not { Platform.HasSockets: true, Settings: { } settings })
            return;
        if (plan.Find<HttpApiFeature>() != this)
            throw new ConfigurationException("WithReplicationApi is called twice: a node has one server of its own");
        var address = AddressOf(settings);
        var application = DependencyResolver.For(parts.System).Resolver;
        options.TokensFile ??= application.GetService<IOptions<ReplicationApiOptions>>()?.Value.TokensFile;     // no open door beside it
        var node = NodeInfo.Of(settings, NodeInfo.UrlOf(parts.System, settings.Tls is null ? "http" : "https", address), options);
        node = node with { IsOnlyForMonitoring = IsImplicit && IsUnprotectedProduction(plan, application.GetService<IHostEnvironment>()) };
        var isSecured = settings.Tls is not null && (node.Token.Length > 0 || File.Exists(node.Access.TokensIn(node.TlsFolder)));
        Listening.RequireAllowed("the host of WithReplicationApi", address.Host, address.Host, isSecured || settings.Insecure);
        if (!address.CanListen(out var error))
        {
            throw new ConfigurationException(port is null
                ? $"the dashboard cannot listen on {address}: {error}; set Actors:Http:Port (actors.http.port) to a free port"
                : $"WithReplicationApi cannot listen on {address}: {error}");
        }

        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.SetMinimumLevel(LogLevel.Trace).AddFilter("Microsoft", LogLevel.Warning)
            .AddProvider(new ApplicationLog(application.GetService<ILoggerFactory>()));
        builder.Services.AddSingleton<IHostLifetime, NoSignals>().Configure<HostOptions>(own => own.ShutdownTimeout = StopLimit);
        builder.Services.AddSingleton<ActorSystem>(parts.System).AddNodeServices().AddHealthChecks()
            .AddAsyncCheck("ready", () => parts.Health.ReadyAsync(), ["replication", "ready"])
            .AddAsyncCheck("live", () => parts.Health.LiveAsync(), ["replication", "live"]);
        builder.AddHttpApi(node, address.EndPoint, settings.Tls);
        if (settings.Faults is not null)
            UpCluster.AddTo(builder.Services, node, settings.Faults);
        var app = _app = builder.Build();
        var stop = new Lazy<Task>(() => StopAsync(app));
        parts.Lifecycle.OnStop(NodeStage.Serving, "replication-api", () => stop.Value);
        parts.System.RegisterOnTermination(() => stop.Value.Wait(2 * StopLimit));       // a parts.System may end without its phases
        HttpApi.Prepare(app.Services);
        app.UseHttpApi();
        if (!isSecured && !address.IsLoopback && address != settings.Http)
            app.Logger.LogWarning("insecure = on: the HTTP API at {Address} lacks TLS or a token", address);
    }

    // Each local process could read the journal, and so could a route that fetches a user's URL.
    private static bool IsUnprotectedProduction(NodePlan plan, IHostEnvironment? host)
    {
        var isForDevelopers = plan.Kind is NodeKind.Development || host?.IsDevelopment() is true || Supervisor.RunsThisProcess;
        return !isForDevelopers && !plan.Settings!.Insecure;
    }

    private async Task StartAsync(HostParts parts)
    {
        var replication = parts.Disk;      // refuses a node without a disk
        if (_app is null)
            return;
        _app.Services.GetRequiredService<RecordingExchange>().Start();
        await _app.StartAsync().ConfigureAwait(false);
        replication.HttpUrl = _app.Services.GetRequiredService<NodeInfo>().Http;
        if (_app.Services.GetRequiredService<NodeInfo>().IsOnlyForMonitoring && !_app.Services.GetRequiredService<TokenStore>().IsRequired)
            _app.Logger.LogInformation("At {Url}, {Rule}", replication.HttpUrl, ApiGuard.OnlyForMonitoring);
        else
            _app.Logger.LogInformation("The dashboard and the HTTP API are at {Url}", replication.HttpUrl);
    }

    private static async Task StopAsync(WebApplication app)
    {
        await using (app.ConfigureAwait(false))
            await Task.Run(() => app.StopAsync()).ConfigureAwait(false);
    }

    private NodeAddress AddressOf(NodeSettings settings)
    {
        if (!NodeAddress.TryParseHost(host ?? settings.Http?.Host ?? "127.0.0.1", out var name, out var error))
            throw new ConfigurationException($"the host '{host}' of WithReplicationApi {error}");
        return (port ?? settings.Http?.Port) is >= 1 and <= ushort.MaxValue and var number
            ? new NodeAddress(name, number)
            : throw new ConfigurationException("WithReplicationApi needs a port from 1 to 65535, as its argument or in actors.http.port");
    }

    /// <summary>Passes the log of the server to that of the application.</summary>
    private sealed class ApplicationLog(ILoggerFactory factory) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => factory.CreateLogger(categoryName);

        public void Dispose()
        {
        }
    }

    /// <summary>Leaves SIGTERM and Ctrl-C to the host of the application.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
