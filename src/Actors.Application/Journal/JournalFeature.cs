using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Members;
using Actors.Persistence.Monitoring;
using Actors.Replication;
using Actors.Wire;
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
internal sealed class JournalFeature(Func<GroupSettings, GroupSettings>? group, bool keepsShardingStore) : NodeFeature
{
    private const string Sharding = "akka.cluster.sharding";
    private const string Store = "remember-entities-store";

    public static readonly Config Defaults =
        ConfigurationFactory.FromResource("Actors.Application.reference.conf", typeof(JournalFeature).Assembly);

    private bool _remembersEntities;
    private bool _hasAkkasStore;

    public Func<GroupSettings, GroupSettings> Group => group ?? (same => same);

    public override IEnumerable<Func<IStateMachine>> Machines => [() => new JournalMachine()];

    /// <summary>Chosen by <see cref="Configure"/>, because the choice depends on the HOCON so far.</summary>
    public DefaultPlugins Plugins { get; private set; } = null!;

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Persistence, Start), StartStep.In(NodeStage.Serving, StandBy)];

    public override IEnumerable<FeatureCheck> HealthChecks =>
        [new("journal", (parts, _) => JournalHealth.CheckAsync(parts.Journals.DefaultData))];

    public override IEnumerable<AkkaUse> AkkaUses => [AkkaInternals.MailboxAccess.Use];

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        var isOpen = !SetsStore(akka.Hocon());
        _remembersEntities = isOpen && !keepsShardingStore;
        _hasAkkasStore = isOpen && keepsShardingStore;
        if (_remembersEntities)
            akka.AddHocon($"{Sharding}.{Store} = eventsourced", HoconAddMode.Prepend);
        Plugins = new DefaultPlugins(akka);
        akka.AddHocon(Defaults, HoconAddMode.Append);
    }

    public override string? WhyShutOut(HostParts parts) => parts.Imports.Refusal();

    public override async Task<ProcessReport> AddToReportAsync(HostParts parts, ProcessReport report) => report with
    {
        Member = parts.IsMember ? await parts.Member.ReportAsync().ConfigureAwait(false) : null,
        Sql = parts.Imports.Report(),
    };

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

    private void StandBy(HostParts parts)
    {
        if (!parts.IsMember)
            return;
        parts.AkkaCheck.Require(AkkaInternals.RegionPlugins.ForStandby);
        var jobs = parts.Host.Node.Jobs;
        parts.Standby.Start(jobs);
        var lifetime = DependencyResolver.For(parts.System).Resolver.GetService<IHostApplicationLifetime>();
        if (_hasAkkasStore)
            new RememberedEntityCheck(parts.System, parts.JournalViews, lifetime, parts.Refusal).Start(jobs);
    }

    private void Start(HostParts parts)
    {
        const string Line = "{0}.{1} = eventsourced: sharding remembers entities in the replicated journal, also while all nodes are down";
        Plugins.Log(parts.System);
        parts.Journals.StartPlugins();     // the other nodes need these replicas
        if (parts.IsMember)
            new MemberMeter(parts.System, parts.Host, parts.Member, parts.Reports).Start();
        if (_remembersEntities)
            parts.System.Log.Info(Line, Sharding, Store);
    }
}
