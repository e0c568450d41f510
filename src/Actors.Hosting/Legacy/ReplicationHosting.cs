using Actors.Broadcast;
using Actors.Clustering;
using Actors.Hosting.Clients;
using Actors.Hosting.Configuration;
using Actors.Replication;
using Actors.Storage;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting;

/// <summary>Replication in single calls of Akka.Hosting. A new application calls <c>AddActors</c> of Actors.Application instead.</summary>
/// <example><code>builder.AddActors("shop", shop => shop.AddGroup&lt;Inventory&gt;("stock"));</code></example>
public static class ReplicationHosting
{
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
        return options.IsClientNode
            ? builder.WithFeatures(new ClientFeature(options.ValidatedClient()))
            : builder.WithFeatures(new DiskNodeFeature(options.Validated()).WithParts());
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
    public static IServiceCollection AddReplication(this IServiceCollection services) => services.AddNodeServices();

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
    public static IGroupCatalog GetGroupCatalog(this ActorSystem system) => CatalogFeature.CatalogOf(system);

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
        return builder.WithFeatures(AddressedNodeFeature.OfApplication(options, formsCluster: true).WithParts());
    }
}
