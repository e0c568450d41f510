using System.Net.Sockets;
using Actors.Broadcast;
using Actors.Clustering;
using Actors.Hosting.Clients;
using Actors.Hosting.Configuration;
using Actors.Hosting.Joining;
using Actors.Hosting.Platform;
using Actors.Replication;
using Actors.Storage;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Hosting;

/// <summary>Replication in an application that is assembled with Akka.Hosting.</summary>
/// <example>
/// <code>
/// services.AddAkka("shop", akka => akka
///     .WithReplicatedNode(configuration.GetActorsConfig()!, options => options.AddGroup("stock", () => new Inventory())));
/// services.AddReplication();    // IReplication for the constructors of the application's services
/// </code>
/// </example>
public static class ReplicationHosting
{
    private static readonly string[] ReadyTags = ["replication", "ready"];
    private static readonly string[] LiveTags = ["replication", "live"];

    /// <summary>Akka's settings for a node of <see cref="AddReplicatedNode"/>.</summary>
    internal static Config NodeDefaults { get; } = ConfigurationFactory
        .FromResource("Actors.Hosting.node.conf", typeof(ReplicationHosting).Assembly)
        .WithFallback(RestrictedRemoting.CheckedSerializers).WithFallback(ClusterJoin.Defaults).WithFallback(HostLogging.Defaults);

    /// <summary>Adds the groups of <paramref name="options"/>. Opens the data folder now, starts the replicas with the actor system, and hands primary roles over before the system stops.</summary>
    /// <remarks>
    /// Adds the health checks <c>replication</c> (tag <c>ready</c>: every group has a primary and this node is a member; degraded during an election) and <c>replication-live</c> (tag <c>live</c>).
    /// The system needs Akka.Remote on this node's address. With Akka.Cluster, membership events start elections at once. Without it, elections start after missing heartbeats.
    /// </remarks>
    /// <exception cref="ConfigurationException">A setting is not valid, or the node's port is in use. The message is one line.</exception>
    /// <exception cref="DataFolderException">The data folder is in use, or is another node's.</exception>
    /// <exception cref="StoreFailedException">The data folder is damaged.</exception>
    public static AkkaConfigurationBuilder WithReplication(this AkkaConfigurationBuilder builder, ReplicationOptions options)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(options);
        options.HasOwnTls = Listening.HasTls(builder.Configuration.GetOrElse(Config.Empty));
        return options.IsClientNode ? builder.WithClientNode(options.ValidatedClient()) : builder.WithReplication(options.Validated());
    }

    // The Akka cluster may be that of the nodes, so Akka.Remote gets the same TLS.
    private static AkkaConfigurationBuilder WithClientNode(this AkkaConfigurationBuilder builder, ClientSetup setup) => builder
        .WithTransport(setup.Tls)
        .WithHostedDefaults()
        .AddSetup(setup)
        .WithActors((system, registry) => _ = ClientExtension.Of(system))
        .WithHealthCheck("replication", (system, _, _) => ClientHealth.Ready(system), tags: ReadyTags)
        .WithHealthCheck("replication-live", (_, _, _) => Task.FromResult(HealthCheckResult.Healthy()), tags: LiveTags);

    private static AkkaConfigurationBuilder WithTransport(this AkkaConfigurationBuilder builder, NodeIdentity? tls)
    {
        if (tls is not null)
            builder.AddHocon(tls.ToConfig(), HoconAddMode.Prepend).AddSetup(tls.ToSetup());
        return builder.AddHocon(SharedTransport.Around(builder.Configuration.GetOrElse(Config.Empty)), HoconAddMode.Prepend);
    }

    private static AkkaConfigurationBuilder WithReplication(this AkkaConfigurationBuilder builder, NodeSettings settings) =>
        builder.WithNode(settings, ReplicationSetup.Take);

    internal static AkkaConfigurationBuilder WithNode(
        this AkkaConfigurationBuilder builder, NodeSettings settings, Func<NodeSettings, Config, ReplicationSetup> take)
    {
        var config = builder.Configuration.GetOrElse(Config.Empty);
        Listening.RequireHostName(config, settings.MayBeReached);
        builder.WithTransport(settings.Tls);
        if (settings.NodesFromCluster.Contains(settings.Node))
            NodeRole.Add(builder, ClusterAddresses.RoleOf(settings.Node));
        if (settings is { Joining.IsOpen: true, IsWholeNode: false })
            NodeRole.AddTo(builder);
        var setup = take(settings, config);
        if (setup.Port is not null)
        {
            if (HeldPort.IsShared)
                builder.AddHocon("akka.remote.dot-netty.tcp.tcp-reuse-addr = on", HoconAddMode.Prepend);
            if (settings.Address.EndPoint.AddressFamily is AddressFamily.InterNetworkV6)
                builder.AddHocon("akka.remote.dot-netty.tcp.dns-use-ipv6 = on", HoconAddMode.Append);      // Akka.Remote looks up names in one family
        }

        return builder
            .WithHostedDefaults()
            .AddHocon(StoreStatePhase.Hocon, HoconAddMode.Append)
            .AddSetup(setup)
            .WithActors((system, registry) => registry.Register<IReplication>(ReplicationExtension.Of(system).Node.Replicas))
            .AddStartup((system, _) => ReplicationExtension.Of(system).EndStart(system))      // after every WithActors
            .WithHealthCheck("replication", (system, _, _) => ReplicationHealth.Ready(system), tags: ReadyTags)
            .WithHealthCheck("broadcast", (system, _, _) => Task.FromResult(BroadcastHealth.Check(system)), tags: ["replication"])
            .WithHealthCheck("restore", (system, _, _) => Task.FromResult(RestoreHealth.Check(system)), tags: ["replication"])
            .WithHealthCheck("replication-live", (system, _, _) => ReplicationHealth.Live(system), tags: LiveTags);
    }

    /// <summary>As <see cref="WithReplication(AkkaConfigurationBuilder, ReplicationOptions)"/>, with options given in code.</summary>
    public static AkkaConfigurationBuilder WithReplication(this AkkaConfigurationBuilder builder, Action<ReplicationOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new ReplicationOptions();
        configure(options);
        return builder.WithReplication(options);
    }

    /// <summary>As <see cref="WithReplication(AkkaConfigurationBuilder, ReplicationOptions)"/>, with options from the block <c>actors</c> of the HOCON added so far.</summary>
    /// <param name="builder">The builder, after <c>AddHocon</c>.</param>
    /// <param name="stateMachines">State machines by the name that a group's <c>state-machine</c> setting uses, in addition to <c>key-value</c>.</param>
    public static AkkaConfigurationBuilder WithReplication(this AkkaConfigurationBuilder builder, IReadOnlyDictionary<string, Func<IStateMachine>>? stateMachines = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.WithReplication(ReplicationOptions.ReadUnchecked(builder.Configuration.GetOrElse(Config.Empty), stateMachines));
    }

    /// <summary>
    /// Registers <see cref="IReplication"/>, <see cref="IRequiredGroup{TKey}"/>, <see cref="IBroadcast"/>, <see cref="IClusterAdmin"/>,
    /// <see cref="IGroupCatalog"/> and the typed groups and keyspaces as services. Call it in addition to <c>AddAkka</c>.
    /// </summary>
    /// <remarks>It is a separate call because Akka.Hosting runs its builder when no more services can be registered.</remarks>
    public static IServiceCollection AddReplication(this IServiceCollection services)
    {
        services.TryAddSingleton<SetupCloser>();
        services.AddHostedService(provider => provider.GetRequiredService<SetupCloser>());
        services.TryAddSingleton(provider => provider.GetRequiredService<ActorSystem>().GetReplication());
        services.TryAddSingleton(provider => provider.GetRequiredService<ActorSystem>().GetBroadcast());
        services.TryAddSingleton(provider => provider.GetRequiredService<ActorSystem>().GetClusterAdmin());
        services.TryAddSingleton(provider => provider.GetRequiredService<ActorSystem>().GetGroupCatalog());
        services.TryAddSingleton(typeof(IRequiredGroup<>), typeof(RequiredGroup<>));
        services.TryAddSingleton(typeof(TypedGroup<,>), typeof(HostedGroup<,>));
        services.TryAddKeyedSingleton(typeof(TypedGroup<,>), KeyedService.AnyKey, typeof(NamedGroup<,>));
        services.AddHostedService(provider => new TypedGroupRequests(services, provider));
        services.TryAddSingleton(typeof(TypedKeyspace<,>), typeof(HostedKeyspace<,>));
        return services;
    }

    /// <summary>The replicated groups of an actor system that was started with <c>WithReplication</c>.</summary>
    /// <remarks>
    /// All calls and watches end with the actor system. A write that may have been sent is then <see cref="Outcome.Unknown"/>, and any
    /// other request is <see cref="Outcome.Unavailable"/>.
    /// </remarks>
    /// <exception cref="ConfigurationException">It was not.</exception>
    public static IReplication GetReplication(this ActorSystem system) => IHostedNode.Of(system).Node.Replication;

    /// <summary>The broadcast groups of an actor system that was started with <c>WithReplication</c>.</summary>
    /// <exception cref="ConfigurationException">It was not.</exception>
    public static IBroadcast GetBroadcast(this ActorSystem system) => ReplicationExtension.Of(system).Broadcast;

    /// <summary>The operations on the cluster of an actor system that was started with <c>WithReplication</c>.</summary>
    /// <exception cref="ConfigurationException">It was not.</exception>
    public static IClusterAdmin GetClusterAdmin(this ActorSystem system) => ReplicationExtension.Of(system).Node.Admin;

    /// <summary>Creates and deletes the groups and keyspaces of an actor system that was started with <c>WithReplication</c>.</summary>
    /// <exception cref="ConfigurationException">It was not.</exception>
    public static IGroupCatalog GetGroupCatalog(this ActorSystem system) => ReplicationExtension.Of(system).Catalog;

    /// <summary>
    /// Adds a whole node from its configuration: an actor system named after the cluster, on this node's address, in an Akka cluster with all nodes, with
    /// replication.
    /// </summary>
    /// <remarks>
    /// The node has no split brain resolver, and may need a <see cref="NodeRestart"/>. It refuses Akka's JSON with type names, because a
    /// peer could run code with it. So bind a serializer to your own messages.
    /// </remarks>
    /// <param name="services">The services of the host. Akka's log goes to the host's logging.</param>
    /// <param name="config">The node's configuration, usually from <see cref="ConfigFile.Load"/>: the block <c>actors</c> and settings of Akka.</param>
    /// <param name="stateMachines">State machines by the name that a group's <c>state-machine</c> setting uses, in addition to <c>key-value</c>.</param>
    /// <exception cref="ConfigurationException">A setting is not valid. The message is one line. Errors of the port and the data folder come when the host
    /// starts, as exceptions of <c>WithReplication</c>.</exception>
    public static IServiceCollection AddReplicatedNode(this IServiceCollection services, Config config, IReadOnlyDictionary<string, Func<IStateMachine>>? stateMachines = null)
        => services.AddCheckedNode(config, ReplicationOptions.ReadUnchecked(config, stateMachines).Validated());

    /// <summary>Adds a whole node, with settings that were read from <paramref name="config"/> before.</summary>
    internal static IServiceCollection AddCheckedNode(this IServiceCollection services, Config config, NodeSettings node)
    {
        RequireAddresses(node);
        services.AddAkka(node.Cluster, (akka, provider) => akka
            .AddHocon(config, HoconAddMode.Append)
            .AddHocon(NodeDefaults, HoconAddMode.Append)
            .AddSetup(new HostLoggerSetup(provider.GetRequiredService<ILoggerFactory>()))
            .WithOwnCluster(node with { IsWholeNode = true })
            .WithActors((system, _) => JoinCluster(system, provider.GetRequiredService<NodeRestart>())));
        services.AddSingleton(provider => new NodeRestart(provider.GetRequiredService<IHostApplicationLifetime>()));
        return services.AddReplication();
    }

    /// <summary>
    /// Makes the application a node, in place of <c>WithRemoting</c>, <c>WithClustering</c> and <c>WithReplication</c>. The nodes form
    /// their Akka cluster by themselves unless they have seed nodes, also beside Cluster.Bootstrap. Serializers and the split brain
    /// resolver stay those of the application.
    /// </summary>
    /// <remarks>The host stops with exit code 1 when the cluster refuses the node, or most nodes are in another Akka cluster.</remarks>
    /// <param name="builder">The builder.</param>
    /// <param name="config">The settings, as from <see cref="NodeConfiguration.GetActorsConfig"/>. They win over earlier HOCON.</param>
    /// <param name="configure">Changes the options that were read, for example to add groups.</param>
    /// <inheritdoc cref="WithReplication(AkkaConfigurationBuilder, ReplicationOptions)" path="/exception"/>
    public static AkkaConfigurationBuilder WithReplicatedNode(
        this AkkaConfigurationBuilder builder, Config config, Action<ReplicationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(config);
        var options = ReplicationOptions.ReadUnchecked(builder.AddHocon(config, HoconAddMode.Prepend).Configuration.Value, null);
        configure?.Invoke(options);
        return builder.WithAddressedNode(options, formsCluster: true);
    }

    /// <param name="formsCluster">False when the application has a way to join the Akka cluster that is not its seed nodes.</param>
    internal static AkkaConfigurationBuilder WithAddressedNode(
        this AkkaConfigurationBuilder builder, ReplicationOptions options, bool formsCluster)
    {
        var node = options.Validated() with { Faults = Supervisor.RunsThisProcess ? new FaultSwitch() : null };
        RequireAddresses(node);
        return builder.AddHocon(ClusterJoin.Defaults, HoconAddMode.Append).WithOwnCluster(node).WithActors((system, _, services) =>
        {
            var host = services.GetService<IHostApplicationLifetime>();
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
            JoinCluster(system, restart, formsCluster);
        });
    }

    private static void RequireAddresses(NodeSettings node)
    {
        if (node.NodesFromCluster is [var unknown, ..])
            throw new ConfigurationException($"actors.nodes.{unknown} = {ReplicationOptions.FromCluster} is for an application with its own Akka cluster: a whole node needs an address, such as \"127.0.0.1:4051\"");
        if (node.Address == NodeAddress.FromCluster)
            throw new ConfigurationException("actors.address is missing: the host and port of this node, such as \"127.0.0.1:4051\"");
        if (node.Nodes.Count > RootRules.MaxNodes)
            throw new ConfigurationException($"actors.nodes names {node.Nodes.Count} nodes: at most {RootRules.MaxNodes} are allowed");
    }

    private static AkkaConfigurationBuilder WithOwnCluster(this AkkaConfigurationBuilder builder, NodeSettings node)
    {
        var config = builder.Configuration.Value;
        var roles = node.Joining.IsOpen ? [.. node.Roles, NodeRole.Name] : node.Roles;
        var mapped = Listening.MappedDefaults(config, node.Address);
        return (mapped is null ? builder : builder.AddHocon(mapped, HoconAddMode.Append))
            .WithoutCreatorCheck()
            .WithReplication(node)
            .WithRemoting(mapped is null ? node.Address.Host : null, mapped is null ? node.Address.Port : null)
            .WithClustering(
                roles.Count == 0 ? null : new ClusterOptions { Roles = [.. config.GetStringList("akka.cluster.roles", []).Union(roles)] });
    }

    /// <summary>Joins the other nodes, unless the configuration names seed nodes. Then Akka joins those by itself.</summary>
    private static void JoinCluster(ActorSystem system, NodeRestart restart, bool formsCluster = true)
    {
        ReplicationExtension.Of(system).Refusal.ContinueWith(why => restart.Refuse(why.Result), TaskScheduler.Default);
        if (formsCluster && Cluster.Get(system).Settings.SeedNodes.IsEmpty)
            system.ActorOf(ClusterJoin.Props(ReplicationExtension.Of(system), restart.Request), ClusterJoin.Name);
    }
}
