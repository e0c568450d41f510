using Actors.Hosting.Joining;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>A cluster of one node, for a developer's machine.</summary>
/// <example><code>services.AddAkka("shop", akka => akka.WithDevelopmentNode().WithReplicatedPersistence());</code></example>
public static class DevelopmentNode
{
    /// <summary>The settings that name the node, unless the application has others.</summary>
    internal const string Names = "actors { cluster = dev, node = dev, data-directory = data/dev }";

    private const string Variable = "DOTNET_ENVIRONMENT";

    private const string Defaults = """
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.cluster.downing-provider-class = ""
        akka.cluster { periodic-tasks-initial-delay = 100 ms, leader-actions-interval = 100 ms }    # a stop waits for them (Akka: 1 s)
        """;

    /// <summary>Replaces <c>WithRemoting</c>, <c>WithClustering</c> and <c>WithReplication</c>. The data is in <c>data/dev</c>.</summary>
    /// <remarks>
    /// Outside the environment <c>Development</c>, the start of the host fails with a <see cref="ConfigurationException"/>. The
    /// application stops when its Akka cluster gets a second node with a disk, because each would have its own data.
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
        return builder.WithDevelopmentNode(configure, store: null);
    }

    /// <param name="store">Null for the data folder.</param>
    internal static AkkaConfigurationBuilder WithDevelopmentNode(
        this AkkaConfigurationBuilder builder, Action<ReplicationOptions> configure, NodeStore? store)
    {
        var options = new ReplicationOptions { Cluster = "dev", Node = "dev", DataDirectory = "data/dev" };
        return builder.WithDevelopmentNode(options, configure, "call WithReplicatedNode(...) instead", store);
    }

    /// <param name="advice">How the application becomes a node of a cluster.</param>
    internal static AkkaConfigurationBuilder WithDevelopmentNode(
        this AkkaConfigurationBuilder builder,
        ReplicationOptions options,
        Action<ReplicationOptions> configure,
        string advice,
        NodeStore? store = null)
    {
        options.Direct = new DirectConnectionSettings { Enabled = false };
        options.HasOwnTls = Listening.HasTls(builder.Configuration.GetOrElse(Config.Empty));
        configure(options);
        if (options.Nodes.Count + options.Seeds.Count + options.InitialNodes.Count > 0)
            throw new ConfigurationException($"a development node is alone: remove Nodes, Seeds and InitialNodes, or {advice}");
        options.InitialNodes = [options.Node];
        return builder
            .AddHocon(Defaults, HoconAddMode.Append)
            .WithoutCreatorCheck()
            .WithNode(options.Validated(), (settings, _) => new ReplicationSetup(settings, system =>
            {
                // Only the running system knows its host's environment. So the folder opens late, and a refused node leaves none.
                var services = DependencyResolver.For(system).Resolver.GetService<IServiceProvider>();
                var test = services.GetService<InMemoryNode>();
                if (test is null)
                    RequireDevelopment(services, advice);
                StayAlone(Cluster.Get(system), advice, isTest: test is not null);
                return store ?? test?.Store ?? NodeStore.Open(settings);
            }))
            .WithClustering();
    }

    /// <exception cref="ConfigurationException">The host is not in the environment <c>Development</c>.</exception>
    internal static void RequireDevelopment(IServiceProvider services, string advice) =>
        RequireDevelopment(services, advice, Environment.GetEnvironmentVariable(Variable));

    internal static void RequireDevelopment(IServiceProvider services, string advice, string? variable)
    {
        var host = services.GetService<IHostEnvironment>();
        var isInVariable = Environments.Development.Equals(variable, StringComparison.OrdinalIgnoreCase);

        // 'new HostBuilder()' reads no variables, and calls its environment Production although nobody has set one.
        var isUnset = host?.IsProduction() is not false && services.GetService<IConfiguration>()?[HostDefaults.EnvironmentKey] is null;
        if (host?.IsDevelopment() is true || (isUnset && isInVariable))
            return;
        var cure = isInVariable ? $"remove the host's setting that overrides {Variable}" : $"set {Variable}=Development";
        throw new ConfigurationException(
            $"a development node is refused in the environment '{host?.EnvironmentName}': {cure}, or {advice}");
    }

    private static void StayAlone(Cluster cluster, string advice, bool isTest)
    {
        var (self, seeds) = (cluster.SelfAddress, cluster.Settings.SeedNodes);
        if (seeds.Find(seed => seed != self) is { } other)
            throw new ConfigurationException(
                $"a development node is alone, but akka.cluster.seed-nodes names {other}: remove it, or {advice}");
        cluster.System.SystemActorOf(Props.Create(() => new SecondNodeWatch(cluster, advice)), "replication-development");

        // A process that may look for others must not join itself, or it would never learn of them.
        var looksForOthers = ClusterJoin.HasBootstrap(cluster.System.Settings.Config) || !new NodeAddress(self.Host, 1).IsLoopback;
        if (seeds.IsEmpty && (isTest || !looksForOthers))
            cluster.Join(self);
    }
}
