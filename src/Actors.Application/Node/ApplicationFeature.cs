using Actors.Flow;
using Actors.Hosting;
using Actors.Persistence;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static Actors.Wire.AkkaInternals;

namespace Actors;

/// <summary>The serializers and the log of an application. It comes before the node, so a wrong type leaves no data folder.</summary>
internal sealed class ApplicationFeature(ActorsBuilder declared, IServiceProvider services) : NodeFeature
{
    private const string Defaults = """
        akka.actor.ask-timeout = 10s
        akka.remote.system-message-ack-piggyback-timeout = 1s
        akka.scheduler.implementation = "Actors.TicklessScheduler, Actors.Application"
        """;

    private const string PluginsInMemory = """
        akka.persistence.journal.plugin = akka.persistence.journal.replicated
        akka.persistence.snapshot-store.plugin = akka.persistence.snapshot-store.replicated
        akka.cluster.sharding { journal-plugin-id = "", snapshot-plugin-id = "", remember-entities-store = eventsourced }
        """;

    private readonly ILoggerFactory _loggers = services.GetRequiredService<ILoggerFactory>();
    private readonly string? _tool = DesignTimeTools.Of(services);
    private readonly bool _needsNames = NeedsNames(declared);

    public ActorsBuilder Declared => declared;

    public override IEnumerable<StartStep> Steps =>
        [StartStep.In(NodeStage.Store, CheckRequests), StartStep.In(NodeStage.Active, LogStart)];

    // A thin client has no actors of Akka.Remote.
    public override IEnumerable<AkkaUse> AkkaUses => declared switch
    {
        { RestrictRemoting: false } => [StartOrder.Use, TypeNames.Use],
        { IsThinClient: true } => [StartOrder.Use, TypeNames.Use, ExceptionMessages.Use],
        _ => [StartOrder.Use, TypeNames.Use, ExceptionMessages.Use, Converters.Use],
    };

    public override void RequireServices(IServiceProvider services, Config hocon)
    {
        FormerAssembly.RefuseIn(hocon);
        _ = TellLimit.In(hocon);
    }

    // The host starts its web server after the node.
    public override Task<string?> WhyStartingAsync(HostParts parts) => Task.FromResult(
        services.GetService<IHostApplicationLifetime>() is { ApplicationStarted.IsCancellationRequested: false }
            ? "the application still starts"
            : null);

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        FormerAssembly.Keep();
        if (_tool is not null)
            akka.AddHocon(PluginsInMemory, HoconAddMode.Prepend);
        if (declared.IsNewApplication)
            akka.AddHocon(Defaults, HoconAddMode.Append).WithHostLogging(_loggers);
        declared.Codec.Declared = declared.Assemblies.Declare(akka, declared.Names, writesPlainValues: _needsNames);
        declared.Codec.Declared.RequiresNames = declared.RequireNames;
        akka.AddSetup(declared.Upgrades);
        UpgradeReach.Require(declared);
        if (declared.RestrictRemoting)
            akka.WithRestrictedRemoting();
    }

    private static bool NeedsNames(ActorsBuilder declared)
    {
        var needsNames = declared.RestrictRemoting || declared.RequireNames;
        if (declared.Names.ReadOnly && needsNames)
            throw new ConfigurationException("with ReadOnly, types are written without names: turn off RestrictRemoting and RequireNames");
        return needsNames;
    }

    // A client node without an address sends no request, and lacks the serializers of Akka.Remote for texts and numbers.
    private void CheckRequests(HostParts parts)
    {
        if (declared.RestrictRemoting && (declared.IsThinClient || parts.System.Provider is not LocalActorRefProvider))
            parts.MessageCheck.RequireNames(declared.Assemblies.Types);
    }

    private void LogStart(HostParts parts)
    {
        var kind = parts.Plan.Kind;
        var log = _loggers.CreateLogger("Actors");
        if (_tool is not null && log.IsEnabled(LogLevel.Information))
            log.LogInformation("{Tool} runs this host, so its node is empty and in memory", _tool);
        if (kind is NodeKind.Test || !log.IsEnabled(LogLevel.Information))
            return;
        if (kind is NodeKind.Client)
        {
            log.LogInformation("This is a {Kind}, without a disk", declared.IsThinClient ? "thin client" : "client node");
            return;
        }

        var node = parts.Disk.Settings;
        var address = parts.System.Provider.DefaultAddress;
        var name = kind is NodeKind.Development ? "The development node" : $"Node {node.Node} of cluster {node.Cluster}";
        log.LogInformation("{Node} is at {Address}, with its data in {Folder}", name, address, Path.GetFullPath(node.DataDirectory));
    }
}
