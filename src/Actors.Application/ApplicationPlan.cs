using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Hosting.Http;
using Actors.Persistence;
using Actors.Persistence.Members;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors;

/// <summary>Makes the single calls of Akka.Hosting that an <see cref="ActorsBuilder"/> stands for, in the order that they need.</summary>
internal sealed class ApplicationPlan(ActorsBuilder declared, AkkaConfigurationBuilder akka, IServiceProvider services)
{
    private const string PluginsInMemory = """
        akka.persistence.journal.plugin = akka.persistence.journal.replicated
        akka.persistence.snapshot-store.plugin = akka.persistence.snapshot-store.replicated
        akka.cluster.sharding { journal-plugin-id = "", snapshot-plugin-id = "", remember-entities-store = eventsourced }
        """;

    private readonly ILoggerFactory _loggers = services.GetRequiredService<ILoggerFactory>();
    private readonly string? _tool = DesignTimeTools.Of(services);

    public void Complete(IConfiguration configuration)
    {
        // The application's calls may read the settings, as those of reliable links do. And the settings win over its HOCON.
        var settings = configuration.GetActorsConfig() ?? Config.Empty;
        akka.AddHocon(settings, HoconAddMode.Prepend);
        declared.AkkaSteps.ForEach(step => step(akka, services));
        akka.AddHocon(settings, HoconAddMode.Prepend);
        if (_tool is not null)
            akka.AddHocon(PluginsInMemory, HoconAddMode.Prepend);
        AkkaCompletion.StartFirst(akka, AddAll);
    }

    private void AddAll()
    {
        if (declared.IsNewApplication)
            akka.AddHocon("akka.actor.ask-timeout = 10s", HoconAddMode.Append).WithHostLogging(_loggers);
        AddSerializers();

        var addsDashboard = declared.Dashboard && !akka.Setups.OfType<HttpServerSetup>().Any();
        var choice = new NodeChoice(akka, services, node => declared.NodeSteps.ForEach(step => step(node, services)));
        var kind = choice.Add(development: addsDashboard ? "actors.http.port = 8081" : Config.Empty);
        if (addsDashboard && akka.Setups.OfType<ReplicationSetup>().Any(node => node.Settings.Http is not null))
            akka.WithReplicationApi();
        if (kind is NodeKind.Development or NodeKind.Test)
            akka.AddSetup(new MessageCheck.OnSingleNode());
        if (declared.BufferedTransport && kind is not NodeKind.Test)
            akka.WithBufferedTransport();

        // Akka's default store for remembered entities is a folder, which tests would share.
        if (!akka.HasJournalGroups())
            akka.WithJournalGroups(declared.Journal, keepsShardingStore: !declared.IsNewApplication && kind is not NodeKind.Test);
        else if (declared.Journal is not null)
            throw new ConfigurationException("ConfigureJournal cannot act beside WithReplicatedPersistence: keep one of them");
        if (choice.HasCluster)
            AddMembership(kind);
        else if (declared.Entities.Values.FirstOrDefault() is { } entity)
            throw new ConfigurationException($"actors.address is missing: the entity '{entity}' needs an Akka cluster, and so an address");

        AddFeatures(mayHavePeers: choice.HasCluster && kind is not NodeKind.Test);
        if (kind is not NodeKind.Client && _tool is null)
            declared.EffectHandlers.ForEach(add => add(akka));
        akka.AddStartup((system, _) => LogStart(system, kind));
    }

    private void AddSerializers()
    {
        var needsNames = declared.RestrictRemoting || declared.RequireNames;
        if (declared.Names.ReadOnly && needsNames)
            throw new ConfigurationException("with ReadOnly, types are written without names: turn off RestrictRemoting and RequireNames");
        declared.Assemblies.Declare(akka, declared.Names, writesPlainValues: needsNames).RequiresNames = declared.RequireNames;
        if (declared.RestrictRemoting)
            akka.WithRestrictedRemoting().WithActors((system, _) => new MessageCheck(system).RequireNames(declared.Assemblies.Types));
    }

    private void AddMembership(NodeKind kind)
    {
        if (declared.FastFailover && kind is not NodeKind.Test)
            akka.WithFastFailover();
        if (declared.IsNewApplication)
            akka.WithAkkaClusterReadinessCheck();
    }

    private void AddFeatures(bool mayHavePeers)
    {
        var needsGuard = mayHavePeers && declared.Shards.Count > 0;
        var guard = needsGuard ? new ShardCountGuard(declared.Shards, services.GetService<IHostApplicationLifetime>()) : null;
        if (guard is not null)
            akka.AddSetup(guard).WithActors((system, _) => guard.Hold(system));
        declared.Features.ForEach(add => add(akka, services));
        if (!mayHavePeers)
            return;
        akka.WithHealthCheck("entities", (system, _, _) => Task.FromResult(EntityHealth.Of(system).Check()), tags: ["replication"]);
        akka.WithActors((system, _) =>
        {
            guard?.Start(system);
            EntityHealth.Of(system).Start();
        });
    }

    private void LogStart(ActorSystem system, NodeKind kind)
    {
        var log = _loggers.CreateLogger("Actors");
        if (_tool is not null && log.IsEnabled(LogLevel.Information))
            log.LogInformation("{Tool} runs this host, so its node is empty and in memory", _tool);
        if (kind is NodeKind.Test || !log.IsEnabled(LogLevel.Information))
            return;
        if (kind is NodeKind.Client)
        {
            log.LogInformation("This is a client node, without a disk");
            return;
        }

        var (node, address) = (ReplicationExtension.Of(system).Settings, ((ExtendedActorSystem)system).Provider.DefaultAddress);
        var name = kind is NodeKind.Development ? "The development node" : $"Node {node.Node} of cluster {node.Cluster}";
        log.LogInformation("{Node} is at {Address}, with its data in {Folder}", name, address, Path.GetFullPath(node.DataDirectory));
    }
}
