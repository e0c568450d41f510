using Actors.Hosting;
using Actors.Persistence.Failover;
using Actors.Replication;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Persistence;

/// <summary>The journal and leases in single calls of Akka.Hosting. <c>AddActors</c> of Actors.Application includes the journal.</summary>
/// <example><code>builder.AddActors("shop", shop => shop.AddEntity&lt;Cart&gt;("carts"));</code></example>
public static class PersistenceHosting
{
    /// <summary>
    /// Makes a replicated group the journal and the snapshot store of all persistent actors. Sharding then stores remembered entities there too, because they are otherwise forgotten when all nodes stop.
    /// The application's own settings of <c>akka.persistence.journal.plugin</c>, <c>akka.persistence.snapshot-store.plugin</c> and <c>akka.cluster.sharding.remember-entities-store</c> win.
    /// Akka's defaults in its HOCON do not, unless they name the local snapshot store and that has snapshots.
    /// </summary>
    /// <param name="builder">The builder, after the call that adds the node.</param>
    /// <param name="group">Changes the settings of the journal's groups. At first they are those of <c>ReplicationOptions.AddGroup</c>.</param>
    public static AkkaConfigurationBuilder WithReplicatedPersistence(this AkkaConfigurationBuilder builder, Func<GroupSettings, GroupSettings>? group = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.WithFeatures(new JournalFeature(group, keepsShardingStore: false));
    }

    /// <summary>Adds the lease <see cref="ReplicatedLease"/>. A singleton, a shard region or the split brain resolver uses it when its <c>LeaseImplementation</c> is a <see cref="ReplicatedLeaseOption"/>.</summary>
    /// <param name="builder">The builder, after the call that adds the node.</param>
    /// <param name="group">Changes the settings of the group <c>leases</c>. At first they are those of <c>ReplicationOptions.AddGroup</c>.</param>
    public static AkkaConfigurationBuilder WithReplicatedLease(this AkkaConfigurationBuilder builder, Func<GroupSettings, GroupSettings>? group = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.WithFeatures(new LeaseFeature(group));
    }

    /// <summary>
    /// Lets the journal decide which members are alive, so that the entities and singletons of a dead member answer again within seconds.
    /// Each member holds a lease, and its entities and singletons pause without it. Adds the health check <c>failover</c>.
    /// </summary>
    /// <remarks>An evicted process needs a restart. The application's resolver acts only while a member lacks this call.</remarks>
    /// <param name="builder">The builder, after its clustering and <see cref="WithReplicatedPersistence"/>.</param>
    /// <exception cref="ConfigurationException">The call comes too early, or the application has its own default mailbox.</exception>
    public static AkkaConfigurationBuilder WithFastFailover(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var plan = NodePlan.Of(builder);
        if (plan.Has<FailoverFeature>())
            return builder;
        if (!NodeRole.HasClustering(builder) || !plan.Has<JournalFeature>())
            throw new ConfigurationException(FailoverSettings.Order);
        return builder.WithFeatures(new FailoverFeature(builder.Hocon()));
    }
}
