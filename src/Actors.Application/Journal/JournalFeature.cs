using Actors.Hosting;
using Actors.Hosting.Journals;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Import;
using Actors.Persistence.Members;
using Actors.Persistence.Monitoring;
using Actors.Replication;
using Actors.Wire;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace Actors.Persistence;

/// <summary>Makes replicated groups the journal and the snapshot store of the persistent actors.</summary>
/// <param name="group">Changes the settings that each group has at first.</param>
/// <param name="keepsShardingStore">True leaves remembered entities in Akka's default store.</param>
internal sealed class JournalFeature(Func<GroupSettings, GroupSettings>? group, bool keepsShardingStore) : NodeFeature, IJournalFeature
{
    private const string Sharding = "akka.cluster.sharding";
    private const string Store = "remember-entities-store";

    public static readonly Config Defaults =
        ConfigurationFactory.FromResource("Actors.Application.reference.conf", typeof(JournalFeature).Assembly);

    private bool _remembersEntities;
    private bool _hasAkkasStore;

    public Func<GroupSettings, GroupSettings> Group => group ?? (same => same);

    public Func<IStateMachine> Machine => () => new JournalMachine();

    /// <summary>Chosen by <see cref="Configure"/>, because the choice depends on the HOCON so far.</summary>
    public DefaultPlugins Plugins { get; private set; } = null!;

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Persistence, Start), StartStep.In(NodeStage.Serving, StandBy)];

    public override IEnumerable<AkkaUse> AkkaUses => [AkkaInternals.MailboxAccess.Use];

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        var isOpen = !SetsStore(akka.Hocon());
        (_remembersEntities, _hasAkkasStore) = (isOpen && !keepsShardingStore, isOpen && keepsShardingStore);
        if (_remembersEntities)
            akka.AddHocon($"{Sharding}.{Store} = eventsourced", HoconAddMode.Prepend);
        Plugins = new DefaultPlugins(akka);
        akka.AddHocon(Defaults, HoconAddMode.Append);
    }

    public override string? WhyShutOut(ActorSystem system) => SqlImports.Of(system).Refusal();

    public IReadOnlyList<IJournalView> FindViews(ActorSystem system) => JournalView.AllOf(system);

    public Task<MemberReport?> ReportMemberAsync(ActorSystem system) => MemberMonitor.ReportAsync(system);

    public SqlReport ReportSql(ActorSystem system) => SqlImports.Of(system).Report();

    public Task<ImportVerification>? VerifyImport(ActorSystem system, string journal, CancellationToken stop) =>
        SqlImports.Of(system).Find(journal)?.VerifyAsync(stop);

    public Task<DiscardedImport>? DiscardImport(ActorSystem system, string journal, long? confirmed) =>
        ImportDiscard.Start(system, journal, confirmed);

    /// <summary>True when the application has set where sharding remembers entities. Akka's defaults do not count.</summary>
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

    private void StandBy(ActorSystem system)
    {
        if (!MemberMonitor.IsMember(system))
            return;
        AkkaCheck.Of(system).Require(AkkaInternals.RegionPlugins.ForStandby);
        StandbyCoordinators.Of(system).Start();
        if (_hasAkkasStore)
            new RememberedEntityCheck(system, DependencyResolver.For(system).Resolver.GetService<IHostApplicationLifetime>()).Start();
    }

    private void Start(ActorSystem system)
    {
        const string Line = "{0}.{1} = eventsourced: sharding remembers entities in the replicated journal, also while all nodes are down";
        Plugins.Log(system);
        PersistenceGroups.Of(system).StartPlugins();     // the other nodes need these replicas
        if (MemberMonitor.IsMember(system))
            MemberMeter.Start(system);
        if (_remembersEntities)
            system.Log.Info(Line, Sharding, Store);
    }
}
