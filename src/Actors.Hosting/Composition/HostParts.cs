using System.Collections.Concurrent;
using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Actors.Hosting.Monitoring;
using Actors.Timing;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Constructs the parts of a node, each at its first use. <c>ApplicationParts</c> continues this list.</summary>
/// <remarks>Only features and the borders to Akka see this class. Any other class takes what it needs in its constructor.</remarks>
internal sealed class HostParts(ExtendedActorSystem system) : IExtension
{
    private readonly ConcurrentDictionary<Type, Lazy<object>> _parts = [];

    public ExtendedActorSystem System => system;

    public NodePlan Plan { get; } = system.Settings.Setup.Get<NodePlan>().GetOrElse(NodePlan.Empty);

    public IClock Clock => Plan.Platform.Clock;

    public AkkaCheck AkkaCheck => AkkaCheck.Of(system);

    public NodeLifecycle Lifecycle => Once(() => new NodeLifecycle(this));

    public SystemEnd End => Once(() => new SystemEnd(system));

    public RefusedProcess Refusal => Once(() => new RefusedProcess(Plan.ContractGate));

    public SharedPort SharedPort => Once(() => new SharedPort());

    public GatewayPort GatewayPort => Once(() => new GatewayPort());

    public ClientConnections ClientConnections => Once(() => new ClientConnections(system, GatewayPort));

    public DirectConnections DirectConnections => Once(() => new DirectConnections(system, Plan.Settings, Plan.Platform, AkkaCheck));

    public ProcessReports Reports => Once(() => new ProcessReports(system, Plan, CompleteAsync));

    /// <summary>The groups that the features add for the application's services.</summary>
    public List<FeatureGroup> FeatureGroups => Once(() => Plan.Features.SelectMany(feature => feature.InjectedGroups(this)).ToList());

    /// <exception cref="ConfigurationException">The actor system has no node.</exception>
    public IHostedNode Host => Plan.Kind is NodeKind.Client ? Client : Disk;

    public HostedClientNode Client => Once(() => new HostedClientNode(system, Plan, End, GatewayPort, AkkaCheck, Reports, Lifecycle));

    /// <summary>Starts the node at its first use.</summary>
    /// <exception cref="ConfigurationException">The system has no node with a disk, or listens on another address.</exception>
    public HostedDiskNode Disk
    {
        get
        {
            var kind = Plan.Kind ?? throw new ConfigurationException(
                $"actor system '{system.Name}' has no replication: call AddActors, or AddReplication beside AddAkka");
            if (kind is NodeKind.Client)
                throw new ConfigurationException("a client node has no broadcast, operations or HTTP API: use them on a node with a disk");
            Lifecycle.StartNode();
            return Once(() => new HostedDiskNode(system, Plan, End, DirectConnections, ClientConnections));
        }
    }

    public GroupCatalog Catalog => Once(_ => new GroupCatalog(Disk.Node, Disk.Settings, NewDefinitionReader(), LogOf<GroupCatalog>()));

    public TypedGroups TypedGroups => Once(host => new TypedGroups(host, FeatureGroups));

    public ReplicationHealth Health => Once(_ => new ReplicationHealth(Disk, WhyShutOut));

    public ClientHealth ClientHealth => Once(() => new ClientHealth(Client.Client, WhyShutOut));

    public FirstReadiness FirstReadiness => Once(() => new FirstReadiness(() => Plan.Features.Select(each => each.WhyStartingAsync(this))));

    /// <summary>For a class that Akka creates, and for a public method that gets only the actor system.</summary>
    public static HostParts Of(ActorSystem system) => system.WithExtension<HostParts, Id>();

    /// <summary>The one part of a type.</summary>
    public T Once<T>(Func<T> construct) where T : class =>
        (T)_parts.GetOrAdd(typeof(T), static (_, construct) => new Lazy<object>(construct), construct).Value;

    /// <summary>For each part that needs the node, also through another part.</summary>
    /// <remarks>The node starts before the part is locked, because a step of that start may need the same part.</remarks>
    public T Once<T>(Func<IHostedNode, T> construct) where T : class
    {
        var host = Host;
        return Once(() => construct(host));
    }

    /// <summary>Null before the first use of the part.</summary>
    public T? Existing<T>() where T : class => (T?)_parts.GetValueOrDefault(typeof(T))?.Value;

    public ILoggingAdapter LogOf<T>() => Logging.GetLogger(system, typeof(T));

    /// <inheritdoc cref="NodeFeature.WhyShutOut"/>
    public string? WhyShutOut() => Plan.Features.Select(feature => feature.WhyShutOut(this)).FirstOrDefault(why => why is not null);

    private DefinitionReader NewDefinitionReader() =>
        new(Disk.Settings) { Features = FeatureGroups, JournalMachines = [.. Plan.Features.SelectMany(feature => feature.Machines)] };

    private async Task<ProcessReport> CompleteAsync(ProcessReport report)
    {
        foreach (var feature in Plan.Features)
            report = await feature.AddToReportAsync(this, report).ConfigureAwait(false);
        return report;
    }

    private sealed class Id : ExtensionIdProvider<HostParts>
    {
        public override HostParts CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
