using Actors.Clustering;
using Actors.Hosting.Clients;
using Actors.Hosting.Joining;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>Plans the kind of node that the settings ask for. It only reads the builder, which has the application's calls.</summary>
/// <param name="configure">Adds the groups, which are the same for each kind.</param>
internal sealed class NodeChoice(AkkaConfigurationBuilder akka, IServiceProvider services, Action<ReplicationOptions> configure)
{
    private const string Advice = "give the section Actors the settings of a node, or those of a client node";
    private const string AkkasDowning =
        "akka.cluster.downing-provider-class = \"Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster\"";

    private static readonly string[] SignsOfCluster = ["node", "nodes", "seeds", "initial-nodes", "address"];
    private static readonly string[] Declarations = ["groups", "keyspaces", "broadcast"];

    /// <summary>True when the actor system is a member of an Akka cluster by the application's own calls.</summary>
    public bool HasCluster => HasRemoting && (NodeRole.HasClustering(akka) || ProviderInHocon("cluster"));

    private Config Config => akka.Hocon();

    // On a developer's machine, an address without further settings only gives front ends a fixed port.
    private bool IsAlone => Array.FindAll(SignsOfCluster, name => Config.HasPath($"actors.{name}")) switch
    {
        [] => true,
        ["address"] => !Config.HasPath("actors.cluster") && services.GetService<IHostEnvironment>()?.IsDevelopment() is true,
        _ => false,
    };

    private bool HasRemoting => akka.ActorRefProvider.HasValue
        ? akka.ActorRefProvider.Value is not ProviderSelection.Local
        : ProviderInHocon("cluster") || ProviderInHocon("remote");

    /// <param name="development">The defaults of a development node.</param>
    /// <exception cref="ConfigurationException">A setting is missing or not valid.</exception>
    public NodePlan AddTo(NodePlan plan, Config development)
    {
        if (plan.Kind is not null)
            throw new ConfigurationException("the node is added twice: AddEdge adds a node of its own, so give it a host of its own");
        if (services.GetService<InMemoryNode>() is { } test)
            return WithTestNode(plan, test);
        plan = plan.On(services.GetService<NodePlatform>() ?? plan.Platform);
        if (IsAlone)
        {
            DevelopmentFeature.RequireDevelopment(services, Advice);
            if (HasCluster)     // other members may join, and die
                plan = plan.With(new AkkaSettings(builder => builder.AddHocon(AkkasDowning, HoconAddMode.Append)));
            return plan.With(SingleNode(Config.WithFallback(development)));
        }

        if (HasCluster)
            plan = plan.With(Clustering());
        var options = ReplicationOptions.ReadUnchecked(Config, stateMachines: null);
        options.NeedsGroup = false;     // the journal follows
        configure(options);
        return options.IsClientNode ? plan.With(Client(options)) : plan.With(Node(options).WithParts());
    }

    /// <summary>A client node that joins no Akka cluster. Without a cluster name, it takes that of its seeds.</summary>
    /// <exception cref="ConfigurationException">A setting is missing or not valid.</exception>
    public NodePlan AddThinClientTo(NodePlan plan)
    {
        if (!Config.HasPath("actors.seeds"))
            throw new ConfigurationException("actors.seeds is missing: AddActorsClient needs a node's address, such as [\"n1:4051\"]");
        var options = ReplicationOptions.ReadUnchecked(Config.WithFallback("actors.cluster = any"), stateMachines: null);
        options.Cluster = Config.HasPath("actors.cluster") ? options.Cluster : "";
        configure(options);
        if (!options.IsClientNode)
            throw new ConfigurationException("actors.node and actors.data-directory do not act with AddActorsClient: remove them");
        var client = new ClientFeature(options.ValidatedClient(takesAnyCluster: options.Cluster.Length == 0, isThin: true));
        return plan.On(services.GetService<NodePlatform>() ?? plan.Platform).With(client);
    }

    // After it, a node adds its role.
    private static AkkaSettings Clustering() => new(builder => builder.WithClustering());

    private static AkkaSettings RemotingAt(NodeAddress address) => address.IsLoopback
        ? new(builder => builder.WithRemoting(address.Host, address.Port))
        : throw new ConfigurationException($"actors.address = {address}: give a development node a loopback address, or {Advice}");

    private DiskNodeFeature Node(ReplicationOptions options)
    {
        // A longer list has no metadata group, by which the nodes would form the Akka cluster.
        if (options.Nodes.Count > RootRules.MaxNodes)
        {
            return HasRemoting ? new DiskNodeFeature(options.Validated()) : throw new ConfigurationException(
                $"actors.nodes names {options.Nodes.Count} nodes: above {RootRules.MaxNodes}, call WithRemoting with this node's address");
        }

        var isListed = options.Nodes.Count > 0 && !options.Nodes.Values.Contains(ReplicationOptions.FromCluster);
        return options.Address.Length == 0 && !isListed && HasRemoting
            ? new DiskNodeFeature(options.Validated())
            : AddressedNodeFeature.OfApplication(options, formsCluster: !ClusterJoin.HasBootstrap(Config));
    }

    private ClientFeature Client(ReplicationOptions options)
    {
        NodeAddress? address = options.Address.Length > 0 ? options.AddressOf("actors.address", options.Address) : null;
        options.Address = "";
        var hasOwnWay = Config.GetStringList("akka.cluster.seed-nodes", []).Count > 0 || ClusterJoin.HasBootstrap(Config);
        return new ClientFeature(options.ValidatedClient()) { Address = address, JoinsNodes = address is not null && !hasOwnWay };
    }

    // A test takes no other settings, so that it never gets the backups or the certificates of production.
    private NodePlan WithTestNode(NodePlan plan, InMemoryNode test)
    {
        var declared = Declarations.Where(name => Config.HasPath($"actors.{name}"))
            .Select(name => Config.GetValue($"actors.{name}").AtKey(name).Root.AtKey("actors"))
            .Aggregate(Config.Empty, (all, block) => all.WithFallback(block));
        return plan.On(test.Platform).With(test).With(SingleNode(declared));
    }

    // The setting is a word, or the name of a class that contains it.
    private bool ProviderInHocon(string word) =>
        Config.GetString("akka.actor.provider", "").Contains(word, StringComparison.OrdinalIgnoreCase);

    private IEnumerable<NodeFeature> SingleNode(Config settings)
    {
        var options = ReplicationOptions.ReadUnchecked(settings.WithFallback(DevelopmentFeature.Names), stateMachines: null);
        NodeFeature[] remoting = options.Address.Length > 0 ? [RemotingAt(options.AddressOf("actors.address", options.Address))] : [];
        options.Address = "";
        return [.. remoting, Clustering(), .. DevelopmentFeature.Of(options, configure, Advice).WithParts()];
    }
}
