using Actors.Hosting.Joining;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting;

/// <summary>What a process is in its cluster.</summary>
internal enum NodeKind { Node, Client, Development, Test }

/// <summary>Adds the kind of node that the settings ask for. The builder has all of the application's own calls already.</summary>
/// <param name="configure">Adds the groups, which are the same for each kind.</param>
internal sealed class NodeChoice(AkkaConfigurationBuilder akka, IServiceProvider services, Action<ReplicationOptions> configure)
{
    private const string Advice = "give the section Actors the settings of a node, or those of a client node";
    private const string AkkasDowning =
        "akka.cluster.downing-provider-class = \"Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster\"";

    private static readonly string[] SignsOfCluster = ["node", "nodes", "seeds", "initial-nodes", "address"];
    private static readonly string[] Declarations = ["groups", "keyspaces", "broadcast"];

    /// <summary>True when the actor system will be a member of an Akka cluster.</summary>
    public bool HasCluster => HasRemoting && (NodeRole.HasClustering(akka) || ProviderInHocon("cluster"));

    private Config Config => akka.Configuration.GetOrElse(Config.Empty);

    private bool HasRemoting => akka.ActorRefProvider.HasValue
        ? akka.ActorRefProvider.Value is not ProviderSelection.Local
        : ProviderInHocon("cluster") || ProviderInHocon("remote");

    private bool HasNode => akka.Setups.Any(setup => setup is ReplicationSetup or Clients.ClientSetup);

    /// <param name="development">The defaults of a development node.</param>
    /// <exception cref="ConfigurationException">A setting is missing or not valid.</exception>
    public NodeKind Add(Config development)
    {
        if (services.GetService<InMemoryNode>() is { } test)
            return AddTestNode(test);
        if (HasNode)
            throw new ConfigurationException("the node is added twice: remove WithDevelopmentNode, WithReplicatedNode or WithReplication");
        if (!SignsOfCluster.Any(name => Config.HasPath($"actors.{name}")))
        {
            DevelopmentNode.RequireDevelopment(services, Advice);
            if (HasCluster)
                akka.AddHocon(AkkasDowning, HoconAddMode.Append);       // other members may join, and die
            AddSingleNode(Config.WithFallback(development));
            return NodeKind.Development;
        }

        if (HasCluster)
            akka.WithClustering();      // after it, a node adds its role
        var options = ReplicationOptions.ReadUnchecked(Config, stateMachines: null);
        options.NeedsGroup = false;     // the journal follows
        configure(options);
        return options.IsClientNode ? AddClient(options) : AddNode(options);
    }

    private NodeKind AddNode(ReplicationOptions options)
    {
        var isListed = options.Nodes.Count > 0 && !options.Nodes.Values.Contains(ReplicationOptions.FromCluster);
        if (options.Address.Length == 0 && !isListed && HasRemoting)
            akka.WithReplication(options);
        else
            akka.WithAddressedNode(options, formsCluster: !ClusterJoin.HasBootstrap(Config));
        return NodeKind.Node;
    }

    // Replication needs no address on a client node. With one, the client node is a member of an Akka cluster.
    private NodeKind AddClient(ReplicationOptions options)
    {
        if (options.Address.Length > 0)
        {
            var address = options.AddressOf("actors.address", options.Address);
            options.Address = "";
            var mapped = Listening.MappedDefaults(Config, address);
            _ = mapped is null ? akka.WithRemoting(address.Host, address.Port) : akka.AddHocon(mapped, HoconAddMode.Append);
            akka.AddHocon(ClusterJoin.Defaults, HoconAddMode.Append).WithoutCreatorCheck().WithClustering();
            if (Config.GetStringList("akka.cluster.seed-nodes", []).Count == 0 && !ClusterJoin.HasBootstrap(Config))
                akka.WithActors((system, _) => ClientJoin.Start(system));
        }

        akka.WithReplication(options);
        return NodeKind.Client;
    }

    // A test takes no other settings, so that it never gets the backups or the certificates of production.
    private NodeKind AddTestNode(InMemoryNode test)
    {
        if (HasNode && !akka.Setups.OfType<ReplicationSetup>().Any(node => node.IsAlone))
            throw new ConfigurationException("AddTestNode replaces no WithReplicatedNode or WithReplication: leave that call out in tests");
        akka.AddHocon(test.Hocon, HoconAddMode.Prepend);
        var declared = Declarations.Where(name => Config.HasPath($"actors.{name}"))
            .Select(name => Config.GetValue($"actors.{name}").AtKey(name).Root.AtKey("actors"));
        if (!HasNode)
            AddSingleNode(declared.Aggregate(Config.Empty, (all, block) => all.WithFallback(block)));
        return NodeKind.Test;
    }

    // The setting is a word, or the name of a class that contains it.
    private bool ProviderInHocon(string word) =>
        Config.GetString("akka.actor.provider", "").Contains(word, StringComparison.OrdinalIgnoreCase);

    private void AddSingleNode(Config settings)
    {
        var options = ReplicationOptions.ReadUnchecked(settings.WithFallback(DevelopmentNode.Names), stateMachines: null);
        akka.WithClustering().WithDevelopmentNode(options, configure, Advice);
    }
}
