using Actors.Clustering;
using Actors.Hosting.Joining;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>A node with a disk that sets Akka.Remote up at its own address, and forms the Akka cluster with the other nodes.</summary>
/// <param name="formsCluster">False when the application has a way to join the Akka cluster that is not its seed nodes.</param>
internal sealed class AddressedNodeFeature(NodeSettings settings, bool formsCluster) : DiskNodeFeature(WithAddresses(settings))
{
    public override IEnumerable<StartStep> Steps => [.. base.Steps, StartStep.In(NodeStage.Membership, Join)];

    public static AddressedNodeFeature OfApplication(ReplicationOptions options, bool formsCluster) =>
        new(options.Validated() with { Faults = Supervisor.RunsThisProcess ? new FaultSwitch() : null }, formsCluster);

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        var config = akka.AddHocon(ClusterJoin.Defaults, HoconAddMode.Append).Hocon();
        var roles = Settings.Joining.IsOpen ? [.. Settings.Roles, NodeRole.Name] : Settings.Roles;
        var clustering = new ClusterOptions { Roles = [.. config.GetStringList("akka.cluster.roles", []).Union(roles)] };
        var mapped = Listening.MappedDefaults(config, Settings.Address);
        if (mapped is not null)
            akka.AddHocon(mapped, HoconAddMode.Append);
        base.Configure(akka.WithoutCreatorCheck());
        akka.WithRemoting(mapped is null ? Settings.Address.Host : null, mapped is null ? Settings.Address.Port : null)
            .WithClustering(roles.Count == 0 ? null : clustering);
    }

    private static NodeSettings WithAddresses(NodeSettings node)
    {
        if (node.NodesFromCluster is [var unknown, ..])
        {
            throw new ConfigurationException(
                $"actors.nodes.{unknown} = {ReplicationOptions.FromCluster} is for an application with its own Akka cluster: "
                + "a whole node needs an address, such as \"127.0.0.1:4051\"");
        }

        if (node.Address == NodeAddress.FromCluster)
            throw new ConfigurationException("actors.address is missing: the host and port of this node, such as \"127.0.0.1:4051\"");
        if (node.Nodes.Count > RootRules.MaxNodes)
            throw new ConfigurationException($"actors.nodes names {node.Nodes.Count} nodes: at most {RootRules.MaxNodes} are allowed");
        return node;
    }

    // An application does not start its node again. It ends with an error, for its service manager.
    private static NodeRestart RestartByExit(IHostApplicationLifetime host)
    {
        var restart = new NodeRestart(host);
        host.ApplicationStopped.Register(() =>
        {
            if ((restart.IsNeeded ? "most nodes are in another Akka cluster: start this node again" : restart.Refusal) is not { } why)
                return;
            Console.Error.WriteLine(why);
            Environment.ExitCode = 1;
        });
        if (Supervisor.RunsThisProcess)
            Supervisor.Follow(host);
        return restart;
    }

    /// <summary>Joins the other nodes, unless the configuration names seed nodes. Then Akka joins those by itself.</summary>
    private void Join(HostParts parts)
    {
        var system = parts.System;
        var services = DependencyResolver.For(system).Resolver;
        var restart = Settings.IsWholeNode
            ? services.GetService<NodeRestart>()
            : RestartByExit(services.GetService<IHostApplicationLifetime>());
        var host = parts.Disk;
        host.Refusal.ContinueWith(why => Refuse(why.Result), TaskScheduler.Default);
        if (!formsCluster || !Cluster.Get(system).Settings.SeedNodes.IsEmpty)
            return;
        var join = LocalProps.Create(() => new ClusterJoin(host, parts.Plan.ContractGate, parts.Lifecycle, restart.Request));
        system.ActorOf(join, ClusterJoin.Name);

        void Refuse(string why)
        {
            parts.Refusal.Note(why);
            restart.Refuse(why);
        }
    }
}
