using Actors.Calls;
using Actors.Contracts;
using Actors.EntityRuntime;
using Actors.Erasing;
using Actors.Flow;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Hosting.NamedTypes;
using Actors.Hosting.Projections;
using Actors.Indexes;
using Actors.Inspection;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Actors.Persistence.Import;
using Actors.Persistence.Members;
using Actors.Persistence.Monitoring;
using Actors.Persistence.Moves;
using Actors.Persistence.Projections;
using Actors.ThinClients;
using Actors.Transactions;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors;

/// <summary>Constructs the parts of an application's node, each at its first use. It continues <see cref="HostParts"/>.</summary>
internal static class ApplicationParts
{
    // Named types.
    extension(HostParts parts)
    {
        public Declarations Declarations => parts.Once(() => parts.Setup<Declarations>() ?? new Declarations());

        public Upgrades Upgrades => parts.Once(() => parts.Setup<Upgrades>() ?? new Upgrades());

        private IServiceProvider Services => DependencyResolver.For(parts.System).Resolver.GetService<IServiceProvider>();

        private ActorsBuilder? Declared => parts.Plan.Find<ApplicationFeature>()?.Declared;

        private T? Setup<T>() where T : Setup => parts.System.Settings.Setup.Get<T>().GetOrElse(fallbackValue: null!);
    }

    // The journal, and the import from SQL.
    extension(HostParts parts)
    {
        public JournalCodecs Codecs =>
            parts.Once(() => new JournalCodecs(parts.System, parts.Declarations, parts.Upgrades, parts.Plan.Contracts, parts.ImportPlans));

        public PersistenceGroups Journals =>
            parts.Once(host => new PersistenceGroups(parts.System, host, parts.Plan, parts.ImportPlans, parts.UnfinishedImports));

        public JournalViews JournalViews =>
            parts.Once(host => new JournalViews(host.Node, parts.Plan.Has<JournalFeature>() ? parts.Journals : null));

        public SqlImports Imports => parts.Once(host =>
            new SqlImports(parts.System, host, parts.Journals, parts.ImportPlans, parts.UnfinishedImports, parts.Reports));

        private List<ImportPlan> ImportPlans => [.. parts.Plan.Features.OfType<ImportFeature>().Select(import => import.Plan)];

        private UnfinishedImports UnfinishedImports => parts.Once(() => new UnfinishedImports(parts.ImportPlans));
    }

    // The members of the Akka cluster, and fast failover.
    extension(HostParts parts)
    {
        public bool IsMember => MemberMonitor.IsMember(parts.System);

        /// <summary>Null without fast failover.</summary>
        public Gates? Gates => parts.Setup<Gates>();

        public FastFailover Failover => parts.Once(host => new FastFailover(
            parts.System, host, parts.Plan.Platform, parts.Journals.DefaultJournal, parts.Gates!, parts.Setup<HeldJoins>()!,
            parts.Regions, parts.Lifecycle));

        public MemberMonitor Member =>
            parts.Once(_ => new MemberMonitor(parts.System, parts.Programs, parts.Regions, () => parts.Existing<FastFailover>()?.Monitor));

        public MemberPrograms Programs =>
            parts.Once(host => new MemberPrograms(parts.System, host, parts.Reports, parts.Declarations, parts.ShardGuard));

        public MemberSurvey Survey =>
            parts.Once(_ => new MemberSurvey(parts.System, parts.Disk, parts.Reports, hasJournal: parts.Plan.Has<JournalFeature>()));

        /// <summary>Null in a program without entities.</summary>
        public ShardCountGuard? ShardGuard => parts.Plan.Find<MemberFeature>() is { Shards.Count: > 0 } feature
            ? parts.Once(() => new ShardCountGuard(
                parts.System, feature.Shards, parts.Clock, parts.Plan.ContractGate, feature.Lifetime, parts.Refusal))
            : null;

        public RegionHolds RegionHolds => parts.Once(() => new RegionHolds(parts.System.ActorPipelineResolver));

        public StandbyCoordinators Standby => parts.Once(_ => new StandbyCoordinators(parts.System, parts.Programs, parts.RegionHolds));

        public EntityHealth EntityHealth =>
            parts.Once(host => new EntityHealth(parts.System, host, parts.Programs, parts.Standby, parts.ShardGuard));

        private ErasureRoles ErasureRoles => parts.Once(host => new ErasureRoles(parts.System, host));

        private RegionQueries Regions => parts.Once(() => new RegionQueries(parts.System));
    }

    // The calls of entities.
    extension(HostParts parts)
    {
        public AskRepeater Repeater => parts.Once(() =>
            new AskRepeater(TimeProvider.System, parts.IsMember ? AskRepeater.RemovalsOf(Cluster.Get(parts.System)) : () => false));

        public CallTable Calls => parts.Once(
            () => new CallTable(parts.System.Provider, parts.Repeater, parts.Refusal, parts.System.EventStream, parts.End.Ended));

        public MessageCheck MessageCheck =>
            parts.Once(() => new MessageCheck(parts.System, isOnSingleNode: parts.Plan.Kind is NodeKind.Development or NodeKind.Test));

        public MessageCodec Messages =>
            parts.Once(() => new MessageCodec(parts.System, parts.Declarations, parts.Upgrades, parts.Plan.Contracts));

        public NodeCredit Credit =>
            parts.Once(() => new NodeCredit(NodeCredit.HasPoolBacklog, () => parts.Host.Node.Memory?.Bytes ?? long.MaxValue));

        public GatewayRouter Router =>
            parts.Once(() => new GatewayRouter(parts.System, parts.Calls, parts.Repeater, parts.Plan.Find<ContractFeature>()!.MayCall));

        /// <param name="type">The class of the entities, or their contract.</param>
        public RegionClient NewRegionClient(Type type)
        {
            var entity = RegionClient.ClassOf(type, parts.Declared);
            var region = parts.Declared is { IsThinClient: true } && RegionClient.NameOfContract(type) is { } name
                ? Task.FromResult<IActorRef>(new GatewayRef(parts.Router, new GatewayTarget(name)))
                : ActorRegistry.For(parts.System).GetAsync(entity);
            return new RegionClient(
                parts.System, entity, region, parts.Calls, parts.MessageCheck, parts.Messages, parts.Upgrades,
                parts.Plan.Find<DirectCallsFeature>(), () => parts.EntityWaits);
        }
    }

    // The entities of this node.
    extension(HostParts parts)
    {
        public EntityHost Entities => parts.Once(host => new EntityHost(
            parts.System, host, parts.Journals, parts.Codecs, parts.Messages, parts.Declarations, parts.Upgrades, parts.Plan.Contracts)
        {
            Recoveries = parts.Recoveries,
            Inboxes = parts.Inboxes,
            Erasures = parts.ErasureRoles,
            Transactions = new TransactionHost(parts.ErasureRoles, parts.LogOf<EntityRef>()),
            OnErased = parts.Plan.Find<ErasureFeature>()!.OnErased,
            Ids = parts.Plan.Features.OfType<IEntityFeature>().ToDictionary(feature => feature.Type, feature => feature.Ids),
            Indexes = parts.HostedIndexes.ToLookup(index => index.Owner.Name),
            ChecksStates = parts.MessageCheck.IsOnSingleNode || !parts.Plan.Platform.HasSockets,
        });

        public EntityViews EntityViews => parts.Once(_ => new EntityViews(
            parts.Declared is { Durable.Count: > 0 } ? parts.Entities : null, parts.Declared, parts.Services,
            (id, group, stop) => parts.ErasureReport.OfAsync(id, group, stop)));

        // A simulated node must not depend on the real heap.
        public Passivator Passivator => parts.Once(() => new Passivator(
            TimeProvider.System,
            () => parts.System.Scheduler.MonotonicClock,
            parts.Plan.Platform.HasSockets ? new HeapWatch(parts.LogOf<EntityRef>()).CapacityFor : _ => int.MaxValue));

        private InboxGuard Inboxes => parts.Once(_ =>
            new InboxGuard(parts.System, new UncleanStops(parts.System, parts.Plan.Has<FailoverFeature>() ? parts.Failover : null)));

        private Recoveries Recoveries => parts.Once(() =>
        {
            var passivator = parts.Passivator;
            var atOnce = parts.System.Settings.Config.GetInt("akka.persistence.max-concurrent-recoveries");
            var recoveries = new Recoveries(atOnce, parts.System.Scheduler, () => passivator.IsBehind);
            parts.Credit.HasRecoveryBacklog = () => recoveries.HasBacklog;
            return recoveries;
        });
    }

    // Indexes.
    extension(HostParts parts)
    {
        public HostedIndex[] HostedIndexes => parts.Plan.Find<IndexFeature>()?.All ?? [];

        public IndexNews IndexNews => parts.Once(host => new IndexNews(host.Node.Jobs));

        public IndexAdmin IndexAdmin => parts.Once(_ => new IndexAdmin(
            parts.HostedIndexes.ToDictionary(index => index, index => new IndexReader(index, parts.Entities.Journal, parts.IndexNews)),
            parts.Declared is { Durable.Count: > 0 } ? parts.Entities : null, parts.Services));

        /// <exception cref="ConfigurationException">The record is no index, or no entity of this node has it.</exception>
        public IndexAccess<TRow> NewIndexAccess<TRow>()
        {
            var layout = IndexLayout.Of(typeof(TRow)).RequireValid();
            var codec = new RowCodec<TRow>(parts.Declared?.Names ?? new NamedTypeOptions());
            var stopping = parts.Services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? parts.End.Ended;
            if (parts.Declared is { IsThinClient: true })
                return new(() => new GatewayIndex(parts.Router, layout, RegionClient.TimeoutOf(parts.System)), codec, stopping);
            var index = Array.Find(parts.HostedIndexes, each => each.Layout == layout)
                ?? throw new ConfigurationException(layout.WhyNotHosted);
            return new(() => parts.IndexAdmin.ReaderOf(index), codec, stopping);
        }
    }

    // Erasures.
    extension(HostParts parts)
    {
        public ConfirmedPurge ConfirmedPurge =>
            parts.Once(host => new ConfirmedPurge(host.Node, parts.ErasureSurvey, parts.Declared!.Topics.Values));

        public ErasureWatch ErasureWatch => parts.Once(host =>
        {
            var purge = new AutomaticPurge(
                host.Node, parts.ErasureBound, parts.ErasureSurvey, parts.Declared!.Topics.Values, parts.LogOf<AutomaticPurge>());
            return new ErasureWatch(host.Node, parts.ErasureBound, parts.ErasureSurvey, purge, parts.ErasureListing);
        });

        private ErasureBound ErasureBound => ErasureBound.In(parts.System.Settings.Config);

        private ErasureListing ErasureListing => parts.Once(host => new ErasureListing(host.Node, parts.ErasureSurvey));

        private ErasureReport ErasureReport =>
            parts.Once(host => new ErasureReport(host.Node, parts.ErasureBound, parts.ErasureSurvey, parts.ErasureListing));

        private ErasureSurvey ErasureSurvey => parts.Once(host =>
        {
            var plugin = parts.System.Settings.Config.GetString(EntityHost.JournalSetting);
            var entities = parts.Declared!.Durable.Values;
            var projections = parts.Plan.Features.OfType<IDeclaresProjection>().ToList();
            var readModels = new ReadModels(host.Node, plugin, projections, entities, parts.ErasureRoles, parts.ProjectionAdmins);
            return new ErasureSurvey(host.Node, parts.Journals.DataOf(plugin), entities, readModels);
        });
    }

    // Projections.
    extension(HostParts parts)
    {
        public HostedProjections Projections => parts.Once(host => new HostedProjections(
            parts.System, host, parts.Services, parts.Journals, parts.Codecs, parts.ErasureRoles, parts.Lifecycle,
            new SkipGuard(parts.System, parts.IsMember ? parts.Programs : null, parts.Plan.JoinsByAddress),
            (source, entity) => new EntityEventDecoder(parts.Entities, source, entity)));

        public ProjectionAdmins ProjectionAdmins => parts.Once(host => new ProjectionAdmins(host, new RebuildPolicy(
            [.. parts.Plan.Features.OfType<IDeclaresProjection>()],
            plugin => MoveTraces.ReadOriginsAsync(parts.Journals.DataOf(plugin)))));

        public EntityProjectionWait EntityWaits => parts.Once(_ => new EntityProjectionWait(parts.Projections, parts.Entities));
    }
}
