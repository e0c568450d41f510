using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>A cluster of one node, for a developer's machine.</summary>
/// <example><code>services.AddAkka("shop", akka => akka.WithDevelopmentNode().WithReplicatedPersistence());</code></example>
public static class DevelopmentNode
{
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
        var hasTls = Listening.HasTls(builder.Hocon());
        var options = new ReplicationOptions { Cluster = "dev", Node = "dev", DataDirectory = "data/dev", HasOwnTls = hasTls };
        return builder.WithFeatures(DevelopmentFeature.Of(options, configure, "call WithReplicatedNode(...) instead").WithParts());
    }
}
