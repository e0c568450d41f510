using Actors.Hosting.Journals;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Failover;
using Actors.Persistence.Import;
using Actors.Persistence.Members;
using Actors.Persistence.Monitoring;
using Actors.Replication;
using Actors.Timing;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;

namespace Actors.Persistence;

/// <summary>Persistent actors, sharding and leases on replicated groups, in an application that is assembled with Akka.Hosting.</summary>
/// <example>
/// <code>
/// services.AddAkka("shop", akka => akka
///     .WithReplicatedNode(configuration.GetActorsConfig()!)
///     .WithReplicatedPersistence());
/// </code>
/// </example>
public static class PersistenceHosting
{
    private const string Sharding = "akka.cluster.sharding";
    private const string Store = "remember-entities-store";

    internal static readonly Config Defaults =
        ConfigurationFactory.FromResource("Actors.Persistence.reference.conf", typeof(PersistenceHosting).Assembly);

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
        return builder.WithJournalGroups(group, keepsShardingStore: false);
    }

    /// <summary>True after <see cref="WithReplicatedPersistence"/>.</summary>
    internal static bool HasJournalGroups(this AkkaConfigurationBuilder builder) =>
        builder.Setups.OfType<GroupSetup<JournalMachine>>().Any();

    /// <param name="keepsShardingStore">True leaves remembered entities in Akka's default store.</param>
    internal static AkkaConfigurationBuilder WithJournalGroups(
        this AkkaConfigurationBuilder builder, Func<GroupSettings, GroupSettings>? group, bool keepsShardingStore)
    {
        var remembers = !keepsShardingStore && !SetsStore(builder.Configuration.GetOrElse(Config.Empty));
        if (remembers)
            builder.AddHocon($"{Sharding}.{Store} = eventsourced", HoconAddMode.Prepend);
        var plugins = DefaultPlugins.AddTo(builder);
        return builder
            .AddHocon(Defaults, HoconAddMode.Append)
            .AddSetup(new GroupSetup<JournalMachine>(group))
            .AddSetup(new JournalViews(JournalView.AllOf, () => new JournalMachine()))
            .AddSetup(new MemberReporter(MemberMonitor.ReportAsync, system => SqlImports.Of(system).Report()))
            .AddSetup(new MemberReadiness(WhyShutOut))
            .AddSetup(new ImportDiscarder(ImportDiscard.Start))
            .AddStartup((system, _) =>
            {
                if (MemberMonitor.IsMember(system))
                    StandbyCoordinators.Of(system).Start();
            })
            .WithActors((system, registry) =>
            {
                plugins.CheckAndLog(system);
                PersistenceGroups.Of(system).StartPlugins();     // the other nodes need these replicas
                if (system.Settings.Setup.Get<FastFailover.Wanted>().HasValue)
                    _ = FastFailover.Of(system);        // now, because the next callback may wait for an entity
                if (MemberMonitor.IsMember(system))
                    MemberMeter.Start(system);
                if (remembers)
                    system.Log.Info("{0}.{1} = eventsourced: sharding remembers entities in the replicated journal, also while all nodes are down", Sharding, Store);
            });
    }

    /// <summary>Adds the lease <see cref="ReplicatedLease"/>. A singleton, a shard region or the split brain resolver uses it when its <c>LeaseImplementation</c> is a <see cref="ReplicatedLeaseOption"/>.</summary>
    /// <param name="builder">The builder, after the call that adds the node.</param>
    /// <param name="group">Changes the settings of the group <c>leases</c>. At first they are those of <c>ReplicationOptions.AddGroup</c>.</param>
    public static AkkaConfigurationBuilder WithReplicatedLease(this AkkaConfigurationBuilder builder, Func<GroupSettings, GroupSettings>? group = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder
            .AddHocon(Defaults, HoconAddMode.Append)
            .AddSetup(new GroupSetup<LeaseMachine>(group))
            .WithActors((system, registry) => _ = PersistenceGroups.Of(system).Leases);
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
        if (builder.Setups.OfType<FastFailover.Wanted>().Any())
            return builder;
        FailoverSettings.AddTo(builder);
        return builder
            .AddSetup(new FastFailover.Wanted())
            .AddSetup(new Gates(SystemClock.Instance))
            .AddSetup(new HeldJoins())
            .WithHealthCheck("failover", (system, _, _) => Task.FromResult(FastFailover.Of(system).Health), tags: ["replication"]);
    }

    private static string? WhyShutOut(ActorSystem system) =>
        SqlImports.Of(system).Refusal() ?? (system.HasExtension<FastFailover>() ? FastFailover.Of(system).WhyShutOut : null);

    /// <summary>True when the application has set where sharding remembers entities. Akka.Hosting adds Akka's defaults to the same configuration, and they do not count.</summary>
    private static bool SetsStore(Config config)
    {
        for (var part = config; part is not null; part = part.Fallback)
        {
            var own = part.ToString();      // without the fallback
            if (own.Contains(Store, StringComparison.Ordinal))
                return own != ClusterSharding.DefaultConfig().ToString();
        }

        return false;
    }
}
