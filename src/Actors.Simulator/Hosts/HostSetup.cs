using System.Collections.Concurrent;
using System.Xml.Linq;
using Actors.Hosting;
using Akka.Hosting;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Simulator;

/// <summary>Makes the application's hosts the nodes of a simulated cluster, whatever their own settings of production say.</summary>
internal sealed class HostSetup(SimulatedCluster cluster, IReadOnlyList<SimulatedNode> initial)
{
    private const string Name = "simulated";
    private const string NoFolder = "simulated-disk";

    private const string Joining = """
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", public-hostname = "127.0.0.1", enable-ssl = off }
        akka.cluster.seed-nodes = []
        """;

    // A switch between threads costs much more than a step.
    private const string VirtualTime = """
        akka.scheduler.implementation = "Actors.Simulator.LongTimerScheduler, Actors.Simulator"
        akka.actor.internal-dispatcher.executor = default-executor
        akka.remote.backoff-remote-dispatcher.executor = default-executor
        akka.persistence.dispatchers.default-plugin-dispatcher { type = Dispatcher, executor = default-executor }
        """;

    private readonly SharedKeys _keys = new();

    public string[] ArgumentsOf(SimulatedNode node) =>
    [
        "--hostBuilder:reloadConfigOnChange=false", "--environment=Production", $"--contentRoot={AppContext.BaseDirectory}",
        $"--applicationName={(node.FrontEnd ?? cluster.Application).GetName().Name}",
        .. SettingsOf(node), .. cluster.Arguments, .. node.Arguments,
    ];

    // A Main may ignore its arguments.
    public void Configure(IHostBuilder host, SimulatedNode node, NodeProcess process) => host
        .ConfigureAppConfiguration(settings => settings.AddCommandLine(SettingsOf(node)))
        .ConfigureServices(services =>
        {
            var actors = (ActorsBuilder?)services.LastOrDefault(each => each.ServiceType == typeof(ActorsBuilder))?.ImplementationInstance
                ?? throw new InvalidOperationException("a simulated application must call AddActors, or AddReplication(configuration)");
            var hocon = cluster.HasVirtualTime ? $"{Joining}\n{VirtualTime}" : Joining;
            actors.ConfigureNode(options => Place(options, node)).ConfigureAkka(akka => akka.AddHocon(hocon, HoconAddMode.Prepend));
            var platform = new MemoryPlatform(cluster.Network, process.Endpoint) { OpenStore = _ => node.Disk.Open(process) };
            services.AddSingleton<NodePlatform>(platform).AddSingleton(node).AddSingleton<IHostLifetime, NoSignals>().AddHealthChecks();
            if (services.Any(each => each.ServiceType == typeof(IServer)))
                services.AddSingleton<IServer, MemoryServer>();
            services.PostConfigure<KeyManagementOptions>(keys => keys.XmlRepository = _keys);
            services.AddLogging(logging => logging.ClearProviders().AddProvider(cluster.RunLog.ProviderFor(process)));
            SilenceHealthChecks(services);
            cluster.ConfigureServices?.Invoke(services);
        });

    // The cluster polls them four times a second. A filter would not do, because Serilog ignores filters.
    private static void SilenceHealthChecks(IServiceCollection services)
    {
        if (services.Last(each => each.ServiceType == typeof(HealthCheckService)).ImplementationType is { } checks)
            services.AddSingleton(typeof(ILogger<>).MakeGenericType(checks), typeof(NullLogger<>).MakeGenericType(checks));
    }

    private string[] SettingsOf(SimulatedNode node) =>
    [
        $"--Actors:Cluster={Name}", $"--Actors:Address={node.Address}", $"--Actors:Seeds:0={initial[0].Address}",
        .. node.IsClient ? [] : (string[])[$"--Actors:Node={node.Name}", $"--Actors:DataDirectory={NoFolder}"],
    ];

    private void Place(ReplicationOptions options, SimulatedNode node)
    {
        options.Nodes.Clear();
        options.Node = node.IsClient ? "" : node.Name;
        options.DataDirectory = node.IsClient ? "" : NoFolder;
        options.Address = node.FrontEnd is null ? $"{node.Address}" : "";
        options.Seeds = [.. initial.Select(each => $"{each.Address}")];
        options.InitialNodes = [.. initial.Select(each => each.Name)];
        options.Http = null;
        options.Memory = 256 << 20;     // the default depends on the machine
        options.Backup = new BackupSettings();
        options.TlsFolder = options.ClusterId = options.RestoreFrom = "";
    }

    /// <summary>Leaves Ctrl+C to the test runner.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>The keys of ASP.NET Core's logins, which it would write to the user's home folder.</summary>
    private sealed class SharedKeys : IXmlRepository
    {
        private readonly ConcurrentQueue<XElement> _keys = [];

        public IReadOnlyCollection<XElement> GetAllElements() => [.. _keys.Select(key => new XElement(key))];

        public void StoreElement(XElement element, string friendlyName) => _keys.Enqueue(new XElement(element));
    }
}
