using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>A cluster of one node, for a developer's machine.</summary>
/// <example><code>services.AddAkka("shop", akka => akka.WithDevelopmentNode().WithReplicatedPersistence());</code></example>
public static class DevelopmentNode
{
    private const string Call = "WithDevelopmentNode()";
    private const string Advice = "call WithReplicatedNode(...) instead";

    private const string Defaults = """
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.cluster.downing-provider-class = ""
        akka.cluster { periodic-tasks-initial-delay = 100 ms, leader-actions-interval = 100 ms }    # a stop waits for them (Akka: 1 s)
        """;

    /// <summary>Replaces <c>WithRemoting</c>, <c>WithClustering</c> and <c>WithReplication</c>. The data is in <c>data/dev</c>.</summary>
    /// <remarks>
    /// Outside the environment <c>Development</c>, the start of the host fails with a <see cref="ConfigurationException"/>. The
    /// application stops when its Akka cluster gets a second member, because each member would have its own data.
    /// </remarks>
    public static AkkaConfigurationBuilder WithDevelopmentNode(this AkkaConfigurationBuilder builder) =>
        builder.WithDevelopmentNode(_ => { });

    /// <inheritdoc cref="WithDevelopmentNode(AkkaConfigurationBuilder)"/>
    /// <param name="builder">The builder. Its own settings of Akka.Remote and Akka.Cluster win.</param>
    /// <param name="configure">Adds groups and keyspaces, or changes the names and the data folder.</param>
    /// <exception cref="ConfigurationException">An option is not valid, or names other nodes.</exception>
    public static AkkaConfigurationBuilder WithDevelopmentNode(this AkkaConfigurationBuilder builder, Action<ReplicationOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        return builder.WithDevelopmentNode(configure, NodeStore.Open);
    }

    internal static AkkaConfigurationBuilder WithDevelopmentNode(
        this AkkaConfigurationBuilder builder, Action<ReplicationOptions> configure, Func<NodeSettings, NodeStore> open)
    {
        var options = new ReplicationOptions { Cluster = "dev", Node = "dev", DataDirectory = "data/dev" };
        options.Direct = new DirectConnectionSettings { Enabled = false };
        options.HasOwnTls = Listening.HasTls(builder.Configuration.GetOrElse(Config.Empty));
        configure(options);
        if (options.Nodes.Count + options.Seeds.Count + options.InitialNodes.Count > 0)
            throw new ConfigurationException($"{Call} is a single node: remove Nodes, Seeds and InitialNodes, or {Advice}");
        options.InitialNodes = [options.Node];
        return builder
            .AddHocon(Defaults, HoconAddMode.Append)
            .WithNode(options.Validated(), (settings, _) => new ReplicationSetup(settings, system =>
            {
                // Only the running system knows its host's environment. So the folder opens late, and a refused node leaves none.
                RequireDevelopment(system);
                StayAlone(Cluster.Get(system));
                return open(settings);
            }))
            .WithClustering();
    }

    private static void RequireDevelopment(ActorSystem system)
    {
        var host = DependencyResolver.For(system).Resolver.GetService<IHostEnvironment>();
        if (host?.IsDevelopment() is not true)
        {
            throw new ConfigurationException(
                $"{Call} is refused in the environment '{host?.EnvironmentName}': set DOTNET_ENVIRONMENT=Development, or {Advice}");
        }
    }

    private static void StayAlone(Cluster cluster)
    {
        var (self, seeds) = (cluster.SelfAddress, cluster.Settings.SeedNodes);
        if (seeds.Find(seed => seed != self) is { } other)
            throw new ConfigurationException($"{Call} is a single node, but akka.cluster.seed-nodes names {other}: remove it, or {Advice}");
        cluster.System.SystemActorOf(Props.Create(() => new MemberWatch(cluster)), "replication-development");

        // A process that may look for others must not join itself, or it would never learn of them.
        var hasBootstrap = cluster.System.Settings.Config.HasPath("akka.management.cluster.bootstrap");
        if (seeds.IsEmpty && !hasBootstrap && new NodeAddress(self.Host, 1).IsLoopback)
            cluster.Join(self);
    }

    private sealed class MemberWatch(Cluster cluster) : UntypedActor
    {
        protected override void PreStart() => cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));

        protected override void PostStop() => cluster.Unsubscribe(Self);

        protected override void OnReceive(object message)
        {
            if (message is not ClusterEvent.IMemberEvent { Member.Address: var other } || other == cluster.SelfAddress)
                return;
            Context.GetLogger().Error("{0} stops, because the Akka cluster has a second member, {1}: {2}", Call, other, Advice);

            // With this reason, Akka hands no shard to the other member, and the exit code is not 0.
            _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
            Context.Stop(Self);
        }
    }
}
