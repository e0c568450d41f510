using Actors.Hosting.Joining;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>A node that is alone in its cluster, for development and tests.</summary>
/// <param name="advice">How the application becomes a node of a cluster.</param>
internal sealed class DevelopmentFeature(NodeSettings settings, string advice) : DiskNodeFeature(settings)
{
    /// <summary>The settings that name the node, unless the application has others.</summary>
    public const string Names = "actors { cluster = dev, node = dev, data-directory = data/dev }";

    private const string Variable = "DOTNET_ENVIRONMENT";

    private const string Defaults = """
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.cluster.downing-provider-class = ""
        akka.cluster { periodic-tasks-initial-delay = 100 ms, leader-actions-interval = 100 ms }    # a stop waits for them (Akka: 1 s)
        """;

    /// <exception cref="ConfigurationException">An option is not valid, or names other nodes.</exception>
    public static DevelopmentFeature Of(ReplicationOptions options, Action<ReplicationOptions> configure, string advice)
    {
        options.Direct = new DirectConnectionSettings { Enabled = false };
        configure(options);
        if (options.Nodes.Count + options.Seeds.Count + options.InitialNodes.Count > 0)
            throw new ConfigurationException($"a development node is alone: remove Nodes, Seeds and InitialNodes, or {advice}");
        options.InitialNodes = [options.Node];
        options.IsAlone = true;
        return new DevelopmentFeature(options.Validated(), advice);
    }

    /// <exception cref="ConfigurationException">The host is not in the environment <c>Development</c>.</exception>
    public static void RequireDevelopment(IServiceProvider services, string advice) =>
        RequireDevelopment(services, advice, Environment.GetEnvironmentVariable(Variable));

    public static void RequireDevelopment(IServiceProvider services, string advice, string? variable)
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

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        base.Configure(akka.AddHocon(Defaults, HoconAddMode.Append).WithoutCreatorCheck());
        akka.WithClustering();
    }

    // Only the running system knows whether it is alone. So the folder opens late, and a refused node leaves none.
    protected override void TakeResources(AkkaConfigurationBuilder akka)
    {
    }

    protected override void Prepare(HostParts parts)
    {
        StayAlone(Cluster.Get(parts.System), advice, isTest: parts.Plan.Kind is NodeKind.Test);
        base.Prepare(parts);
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
