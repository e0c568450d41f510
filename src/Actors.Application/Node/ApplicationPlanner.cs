using Actors.Calls;
using Actors.Contracts;
using Actors.EntityRuntime;
using Actors.Erasing;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Indexes;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Actors.Persistence.Import;
using Actors.Persistence.Members;
using Actors.ThinClients;
using Actors.Transactions;
using Actors.Wire;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors;

/// <summary>Turns the settings and the declarations of an application into its plan. It changes nothing, and opens nothing.</summary>
internal sealed class ApplicationPlanner(ActorsBuilder declared, AkkaConfigurationBuilder akka, IServiceProvider services)
{
    private readonly NodeChoice _choice = new(akka, services, node => declared.NodeSteps.ForEach(step => step(node, services)));
    private readonly Mistakes _mistakes = new();
    private readonly bool _isTool = DesignTimeTools.Of(services) is not null;
    private NodePlan _plan = NodePlan.Of(akka);

    private bool IsTest => _plan.Kind is NodeKind.Test;

    private ILogger Log => services.GetRequiredService<ILoggerFactory>().CreateLogger("Actors");

    private bool HasCluster => _choice.HasCluster || _plan.JoinsByAddress || _plan.Has<DevelopmentFeature>();

    /// <param name="akka">The builder with the settings, and with all of the application's own calls.</param>
    /// <exception cref="ConfigurationException">One line with all mistakes.</exception>
    public static NodePlan Plan(ActorsBuilder declared, AkkaConfigurationBuilder akka, IServiceProvider services)
    {
        var planner = new ApplicationPlanner(declared, akka, services);
        if (declared.IsThinClient)
        {
            planner.AddThinClient();
        }
        else
        {
            planner.AddNode();
            planner.AddJournal();
            planner.AddDeclarations();
            planner.RequireSwitches();
        }

        var program = services.GetService<IHostEnvironment>()?.ApplicationName;
        planner.Add(() => new ContractFeature(declared, services.GetService<IHostApplicationLifetime>(), program));
        planner.AddGatewayAndTopics();
        planner._mistakes.Check(() => AkkaCheck.RequireSafety(akka.Hocon(), planner._plan.AkkaUses));
        planner._mistakes.ThrowIfAny();
        return planner._plan;
    }

    private void Add(Func<NodeFeature> make) => _mistakes.Check(() =>
    {
        var feature = make();
        feature.RequireServices(services, akka.Hocon());
        _plan = _plan.With(feature);
    });

    private void AddNode()
    {
        Add(() => new ApplicationFeature(declared, services));
        var addsDashboard = declared.Dashboard && !_plan.Has<HttpApiFeature>();
        _mistakes.Check(() => _plan = _choice.AddTo(_plan, development: addsDashboard ? "actors.http.port = 8081" : Config.Empty));
        if (addsDashboard && _plan.Settings?.Http is not null)
            Add(() => new HttpApiFeature(port: null, host: null, new ReplicationApiOptions()) { IsImplicit = true });
        if (declared.BufferedTransport && _plan.Platform.HasSockets)
            Add(() => new AkkaSettings(builder => builder.WithBufferedTransport()));
        if (declared.IsNewApplication && _plan is { Kind: NodeKind.Node, Platform.HasSockets: true })
            Add(() => new HeapLimit());
        if (declared.IsNewApplication && HasCluster)
            Add(() => new AkkaSettings(builder => builder.WithAkkaClusterReadinessCheck()));
    }

    private void AddThinClient()
    {
        Add(() => new ApplicationFeature(declared, services));
        _mistakes.Check(() => _plan = _isTool ? _choice.AddTo(_plan, Config.Empty) : _choice.AddThinClientTo(_plan));
        if (declared.Features.Count + declared.EffectHandlers.Count + declared.Imports.Count > 0 || declared.Journal is not null)
            _mistakes.Add("a thin client runs no entities, projections, effects or journal: declare them in AddActors on the nodes");
        if (!declared.Upgrades.IsEmpty)
            _mistakes.Add("a thin client reads nothing that Upgrade acts on: call it in AddActors on the nodes");
    }

    private void AddGatewayAndTopics()
    {
        var isClient = _plan.Kind is NodeKind.Client;
        if (declared.IsThinClient || (isClient && declared.Topics.Count > 0))
            Add(() => new GatewayClientFeature(declared.IsThinClient, declared.Topics.Keys, Log));
        else if (!isClient && !IsTest && declared.Entities.Count + declared.Topics.Count > 0)
            Add(() => new GatewayFeature(declared));
        foreach (var topic in declared.Topics.Values)
            Add(() => topic);
    }

    private void AddJournal()
    {
        // Akka's default store for remembered entities is a folder, which tests would share.
        Add(() => new JournalFeature(declared.Journal, keepsShardingStore: !declared.IsNewApplication && !IsTest));
        if (declared.FastFailover && HasCluster && !IsTest)
            Add(() => new FailoverFeature(akka.Hocon()));

        // Later features look at the plugins that an import changes.
        foreach (var (database, options) in _isTool ? [] : declared.Imports)
            Add(() => new ImportFeature(database, options, _plan, akka.Hocon()));
    }

    // Code may start sharding or a singleton at any time, so each Akka cluster counts.
    private void RequireSwitches()
    {
        var needsFailover = _choice.HasCluster || declared.Entities.Count > 0;
        if (!IsTest && !_isTool && declared.OpenSwitches(needsFailover).ToList() is [_, ..] open)
            _mistakes.Add($"set these to true or false in the function of AddReplication: {string.Join("; ", open)}");
    }

    private void AddDirectCalls()
    {
        var hasPeers = _plan.Kind is NodeKind.Node or NodeKind.Client && HasCluster;
        if (declared.DirectCalls && !declared.BufferedTransport)
            _mistakes.Add("DirectCalls needs BufferedTransport: turn both on, or DirectCalls off");
        else if (declared.DirectCalls && hasPeers && declared.Entities.Count > 0)
            Add(() => new DirectCallsFeature(declared.Entities.Values));
    }

    private void AddDeclarations()
    {
        var lacksCluster = _plan.Kind is not null && !HasCluster;
        if (lacksCluster && declared.Entities.Values.FirstOrDefault() is { } first)
            _mistakes.Add($"actors.address is missing: the entity '{first}' needs an Akka cluster, and so an address");
        AddDirectCalls();
        foreach (var entity in declared.Durable.Values)
            Add(() => new DurableFeature(entity));
        if (declared.Durable.Count > 0)
            Add(() => new InboxFeature());
        if (declared.Durable.Values.Any(entity => entity.Class.Indexes.Length > 0))
            Add(() => new IndexFeature(declared, services));
        if (declared.Durable.Values.Any(entity => entity.Class.HasTransactions))
            Add(() => new TransactionFeature());

        Add(() => new BacklogHealth(declared.Durable.Values));
        Add(() => new ErasureFeature(declared));
        foreach (var make in declared.Features)
            Add(() => make(services));
        if (HasCluster && !IsTest)
            Add(() => new MemberFeature(declared.Shards, services.GetService<IHostApplicationLifetime>()));
        foreach (var (handler, owner, settings) in _isTool ? [] : declared.EffectHandlers)
        {
            var name = declared.DataNames.StoredNameOf(owner);
            if (declared.Durable.TryGetValue(name, out var entity))
                Add(() => new EntityEffects(handler, entity, settings));
            else if (_plan.Kind is not NodeKind.Client)
                Add(() => new EffectFeature(handler, name, settings));
        }

        if (!_isTool)
            Add(() => new EffectHandlerCheck(declared));
    }
}
