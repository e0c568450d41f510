using Actors.Hosting;
using Actors.Replication;
using Akka.Hosting;

namespace Actors.Persistence;

/// <summary>The replicated lease, for an application that has a node.</summary>
public static class PersistenceHosting
{
    /// <summary>Adds the lease <see cref="ReplicatedLease"/>. A singleton, a shard region or the split brain resolver uses it when its <c>LeaseImplementation</c> is a <see cref="ReplicatedLeaseOption"/>.</summary>
    /// <param name="builder">The builder of <c>ConfigureAkka</c> or <c>AddAkka</c>.</param>
    /// <param name="group">Changes the settings of the group <c>leases</c>. At first they are those of <c>ReplicationOptions.AddGroup</c>.</param>
    public static AkkaConfigurationBuilder WithReplicatedLease(this AkkaConfigurationBuilder builder, Func<GroupSettings, GroupSettings>? group = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.WithFeatures(new LeaseFeature(group));
    }
}
