using System.Data.Common;
using System.Reflection;
using Actors.Broadcast;
using Actors.Contracts;
using Actors.Delivery;
using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Persistence;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Sharding;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors;

/// <summary>Declares what an application has, once for nodes, client nodes, development and tests. The order is free.</summary>
/// <remarks>Unless a switch says otherwise, it is on after <c>AddActors</c>, and off after <c>AddReplication</c>.</remarks>
public sealed class ActorsBuilder
{
    private bool? _directCalls;
    private bool? _fastFailover;
    private bool? _restrictRemoting;
    private bool? _requireNames;

    internal ActorsBuilder(bool isNewApplication)
    {
        IsNewApplication = isNewApplication;
        BufferedTransport = FailureStatuses = isNewApplication;
        ExactRouteValues = isNewApplication;
        HealthPath = isNewApplication ? "/healthz" : null;
    }

    /// <summary>The entities and singletons of a dead node answer again within seconds. An evicted process needs a restart.</summary>
    /// <remarks>With <c>AddReplication</c>, an application with an Akka cluster must set it.</remarks>
    public bool FastFailover
    {
        get => _fastFailover ?? IsNewApplication;
        set => _fastFailover = value;
    }

    /// <summary>Akka.Remote sends and receives many messages with one system call.</summary>
    /// <remarks>
    /// The transport talks to Akka's own, so nodes can change one by one. It runs on the thread pool, so a blocked pool delays the
    /// heartbeats of the Akka cluster. Of <c>akka.remote.dot-netty.tcp</c>, it uses the hosts, the ports, <c>tcp-reuse-addr</c>,
    /// <c>connection-timeout</c> and <c>maximum-frame-size</c>. Its TLS is that of <c>actors.tls.folder</c>, or that of Akka.Remote.
    /// </remarks>
    public bool BufferedTransport { get; set; }

    /// <summary>Calls of entities take connections of their own, at the port of Akka.Remote. A shard's move then loses none.</summary>
    /// <remarks>It needs <see cref="BufferedTransport"/>, and is off by default without that.</remarks>
    public bool DirectCalls
    {
        get => _directCalls ?? (IsNewApplication && BufferedTransport);
        set => _directCalls = value;
    }

    /// <summary>Peers cannot deploy actors or name types. So each message between nodes needs a name, or a serializer of its own.</summary>
    /// <remarks>With <c>AddReplication</c>, you must set it.</remarks>
    public bool RestrictRemoting
    {
        get => _restrictRemoting ?? IsNewApplication;
        set => _restrictRemoting = value;
    }

    /// <summary>The journal refuses a new event or snapshot that has no name and no serializer of its own. It reads all old ones.</summary>
    /// <remarks>With <c>AddReplication</c>, you must set it.</remarks>
    public bool RequireNames
    {
        get => _requireNames ?? IsNewApplication;
        set => _requireNames = value;
    }

    /// <summary>A web request that fails in a group or an entity gets a status, and learns whether it may have counted.</summary>
    public bool FailureStatuses { get; set; }

    /// <summary>A web request gets 400 if a route value has <c>%2F</c>, or bytes that are no UTF-8.</summary>
    /// <remarks>The web server does not decode these, so the ids <c>a/b</c> and <c>a%2Fb</c> would be the same entity.</remarks>
    public bool ExactRouteValues { get; set; }

    /// <summary>The path of the health checks in the web server, unless the application maps it itself. Null for none.</summary>
    /// <remarks>The probes <c>ready</c> and <c>live</c> are below it.</remarks>
    public string? HealthPath { get; set; }

    /// <summary>Serves the dashboard and the HTTP API at <c>Http:Port</c>, or 8081 in development. On after both calls.</summary>
    public bool Dashboard { get; set; } = true;

    /// <summary>The codec for a reliable link whose messages and replies are texts, or types with a <see cref="NameAttribute"/>.</summary>
    public IPayloadCodec NamedTypeCodec => Codec;

    internal NamedCodec Codec { get; } = new();

    /// <summary>The switches that nobody has set, although Akka's own way may lose data or give a wrong answer.</summary>
    internal IEnumerable<string> OpenSwitches(bool needsFailover)
    {
        if (IsNewApplication)
            yield break;
        if (_fastFailover is null && needsFailover)
            yield return $"{nameof(FastFailover)}, without which a node that was frozen may answer with old state";
        if (_requireNames is null)
            yield return $"{nameof(RequireNames)}, without which an event or snapshot may lose members";
        if (_restrictRemoting is null)
            yield return $"{nameof(RestrictRemoting)}, without which a peer may name types and so run code";
    }

    internal bool IsNewApplication { get; }

    internal bool IsThinClient { get; init; }

    internal Dictionary<string, TopicFeature> Topics { get; } = [];

    internal List<ServiceDescriptor> Services { get; } = [];

    /// <summary>See <see cref="IdTypes.Of"/>.</summary>
    internal Dictionary<string, Type?> IdTypeByName { get; } = [];

    /// <summary>The names of the entities, by their classes.</summary>
    internal Dictionary<Type, string> Entities { get; } = [];

    /// <summary>The classes that derive from <see cref="Entity{TState}"/>, by their names.</summary>
    internal Dictionary<string, HostedClass> Durable { get; } = [];

    /// <summary>The numbers of shards, by the names of the entities.</summary>
    internal Dictionary<string, int> Shards { get; } = [];

    internal Func<GroupSettings, GroupSettings>? Journal { get; private set; }

    internal NamedAssemblies Assemblies { get; } = new();

    internal NamedTypeOptions Names { get; } = new() { Strict = true };

    internal DataNames DataNames { get; } = new();

    internal Upgrades Upgrades { get; } = new();

    internal List<Action<ReplicationOptions, IServiceProvider>> NodeSteps { get; } = [];

    internal List<Action<AkkaConfigurationBuilder, IServiceProvider>> AkkaSteps { get; } = [];

    internal List<(DbDataSource Database, SqlImportOptions? Options)> Imports { get; } = [];

    /// <summary>Make the features that follow the node and its journal.</summary>
    internal List<Func<IServiceProvider, NodeFeature>> Features { get; } = [];

    internal List<(Type Handler, string Name, EffectSettings? Settings)> EffectHandlers { get; } = [];

    /// <summary>Spreads entities with <c>Cluster.Sharding</c>. The services then have <see cref="Entities{TEntity}"/>.</summary>
    /// <typeparam name="TEntity">
    /// An <see cref="Entity{TState}"/> or any actor. Its constructor may take the id as a text, a <see cref="Guid"/> or an integer,
    /// and gets all else from a scope of its own.
    /// </typeparam>
    /// <param name="name">The name of the shard region.</param>
    /// <param name="options">Akka's options, such as <c>RememberEntities</c>.</param>
    /// <param name="shards">About ten for each node that the cluster will have. To change it, stop all nodes, or the new ones end.</param>
    /// <param name="formerName">After a rename, the name under which the data is stored. The cluster and its tools keep that one.</param>
    /// <exception cref="ConfigurationException">The class or the name is added twice.</exception>
    public ActorsBuilder AddEntity<TEntity>(string name, ShardOptions? options = null, int shards = 50, string? formerName = null)
        where TEntity : class
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(shards, 1);
        name = DataNames.Add(NameSet.Entity, name, formerName);
        if (Entities.ContainsValue(name) || !Entities.TryAdd(typeof(TEntity), name))
            throw new ConfigurationException($"the entity '{name}' appears twice: give each entity its own class and its own name");
        if (EntityClass.Find(typeof(TEntity)) is { } durable)
            Durable[name] = new HostedClass(name, durable);
        else if (!typeof(TEntity).IsAssignableTo(typeof(ActorBase)))
            throw new ConfigurationException($"the entity '{name}': {typeof(TEntity).Name} must derive from Entity<TState> or an actor");
        if (typeof(TEntity).GetInterfaces().FirstOrDefault(each => (RegionClient.NameOfContract(each) ?? name) != name) is { } contract)
            throw new ConfigurationException($"the entity '{name}' has the contract {contract.Name}: give both the same name");
        IdTypeByName[name] = IdTypes.Of(typeof(TEntity));
        Shards[name] = shards;
        Features.Add(services => new EntityFeature<TEntity>(services, name, options ?? new ShardOptions(), shards));
        return AddNamedTypes(typeof(TEntity).Assembly);
    }

    /// <summary>Adds publish and subscribe between all nodes and clients. The services then have <see cref="Topic{TMessage}"/>.</summary>
    /// <param name="name">The name of its broadcast group. The nodes and the clients all need this call.</param>
    /// <param name="spec">Null for a uniform total order, with which a listener continues at another node without a gap.</param>
    /// <param name="formerName">After a rename, the name under which the data is stored. The cluster and its tools keep that one.</param>
    /// <param name="retention">How long the topic keeps a message at most, from 1 s on. Null for <c>actors.erase-within</c>.</param>
    /// <exception cref="ConfigurationException">The type or the name is added twice, or the retention is out of range.</exception>
    public ActorsBuilder AddTopic<TMessage>(string name, BroadcastSpec? spec = null, string? formerName = null, TimeSpan? retention = null)
        where TMessage : class
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        if (retention < TimeSpan.FromSeconds(1) || retention > ErasureBound.Longest)
            throw new ConfigurationException($"the topic '{name}': its retention must be from 1 s to {ErasureBound.Longest.Days} days");
        name = DataNames.Add(NameSet.Topic, name, formerName);
        var topic = new TopicFeature(name, typeof(TMessage), Topics.Values, retention);
        if (Topics.Values.Any(other => other.Messages == typeof(TMessage)) || !Topics.TryAdd(name, topic))
            throw new ConfigurationException($"the topic '{name}' appears twice: give each topic its own type and its own name");
        Services.Add(ServiceDescriptor.Singleton(all => new Topic<TMessage>(topic, Codec, all.GetRequiredService<WebServerStop>())));
        var chosen = spec ?? new BroadcastSpec(Reliability.UniformReliable, Ordering.Total);
        NodeSteps.Add((node, _) =>
            node.AddBroadcastDefaults(name, group => group with { AllNodes = true, Spec = chosen, HasRetention = true }));
        return typeof(TMessage).Assembly == typeof(string).Assembly ? this : AddNamedTypes(typeof(TMessage).Assembly);
    }

    /// <summary>Runs a projection once in the cluster. The services get the typed group of a state machine.</summary>
    /// <remarks>To give that group other settings, add it yourself in <see cref="ConfigureNode"/>.</remarks>
    /// <typeparam name="TProjection">Its constructor may ask for services.</typeparam>
    /// <param name="name">The name of the projection, and of the group of a state machine.</param>
    /// <param name="source">Null for all events.</param>
    /// <param name="settings">Null for the defaults.</param>
    /// <param name="formerName">After a rename, the name under which the data is stored. The cluster and its tools keep that one.</param>
    public ActorsBuilder AddProjection<TProjection>(
        string name, Source? source = null, ProjectionSettings? settings = null, string? formerName = null)
        where TProjection : class, IProjection
    {
        if (UnionPatterns.WhyNeverMatched(new CodeWalk(typeof(TProjection))) is { } mistake)
            throw new ConfigurationException($"the projection '{name}': {mistake}");
        MachineDeterminism.RequireSameOnAllReplicas(name, typeof(TProjection));
        MachineFields.RequireNoState(name, typeof(TProjection));
        var stored = DataNames.Add(NameSet.Projection, name, formerName);
        Features.Add(_ => new ProjectionFeature<TProjection>(stored, source ?? Source.All, settings) { NameInCode = name });
        return AddNamedTypes(typeof(TProjection).Assembly);
    }

    /// <summary>Replicates a state machine. For a typed one, the services then have <see cref="TypedGroup{TCommand, TReply}"/>.</summary>
    /// <typeparam name="TMachine">Its constructor may ask for services.</typeparam>
    /// <param name="name">The name of the group.</param>
    /// <param name="with">Changes the group's settings.</param>
    /// <param name="formerName">After a rename, the name under which the data is stored. The cluster and its tools keep that one.</param>
    public ActorsBuilder AddGroup<TMachine>(string name, Func<GroupSettings, GroupSettings>? with = null, string? formerName = null)
        where TMachine : class, IStateMachine
    {
        MachineDeterminism.RequireSameOnAllReplicas(name, typeof(TMachine));
        MachineFields.RequireNoState(name, typeof(TMachine));
        name = DataNames.Add(NameSet.Group, name, formerName);
        NodeSteps.Add((node, services) => HostedMachines<TMachine>.Instance.AddGroup(node, services, name, with));
        return this;
    }

    /// <summary>Spreads a state machine over many groups. The services then have <see cref="TypedKeyspace{TCommand, TReply}"/>.</summary>
    /// <typeparam name="TMachine">Its constructor may ask for services.</typeparam>
    /// <param name="name">The name of the keyspace.</param>
    /// <param name="with">Changes the keyspace's settings.</param>
    /// <param name="formerName">After a rename, the name under which the data is stored. The cluster and its tools keep that one.</param>
    public ActorsBuilder AddKeyspace<TMachine>(
        string name, Func<KeyspaceSettings, KeyspaceSettings>? with = null, string? formerName = null)
        where TMachine : class, IStateMachine
    {
        MachineDeterminism.RequireSameOnAllReplicas(name, typeof(TMachine));
        MachineFields.RequireNoState(name, typeof(TMachine));
        name = DataNames.Add(NameSet.Keyspace, name, formerName);
        NodeSteps.Add((node, services) => HostedMachines<TMachine>.Instance.AddKeyspace(node, services, name, with));
        return this;
    }

    /// <summary>Says that a name has left the program, and that no new one replaces it. It deletes no data.</summary>
    /// <param name="name">That of an entity, group, keyspace, projection or topic, or a format of persistence ids.</param>
    public ActorsBuilder DeclareRemoved(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        DataNames.Removed.Add(name);
        return this;
    }

    /// <summary>Lets a handler carry out the effects of an entity, group, keyspace or projection.</summary>
    /// <remarks>Client nodes run only those of entities.</remarks>
    /// <typeparam name="THandler">
    /// An <see cref="IEffectHandler{TEffect}"/> or <see cref="IEffectHandler{TEffect, TCommand}"/>. Each call has its own scope of the
    /// services. The handler comes from that scope, or is made for the call if it is not registered.
    /// </typeparam>
    /// <param name="name">The name of the entity, group, keyspace or projection.</param>
    /// <param name="settings">Null for the defaults.</param>
    public ActorsBuilder AddEffectHandler<THandler>(string name, EffectSettings? settings = null) where THandler : class
    {
        EffectHandlers.Add((typeof(THandler), name, settings));
        return this;
    }

    /// <summary>
    /// Copies the rows of Akka.Persistence.Sql into an empty journal, with their order, times and offsets, and follows the running
    /// application. Call it on every node, and keep the settings of the SQL plugins. <see cref="SqlImportOptions.Switch"/> ends it.
    /// </summary>
    /// <param name="database">From the application's own driver. It is only read, and may be a standby.</param>
    /// <param name="options">Null for the defaults.</param>
    public ActorsBuilder ImportFromSql(DbDataSource database, SqlImportOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(database);
        Imports.Insert(0, (database, options));
        return this;
    }

    /// <summary>Looks for types with a <see cref="NameAttribute"/> in a further assembly, such as that of a plugin.</summary>
    /// <remarks>The application, the caller, the assemblies of entities and projections, and all that they use need no call.</remarks>
    public ActorsBuilder AddNamedTypes(Assembly assembly)
    {
        ArgumentNullException.ThrowIfNull(assembly);
        Assemblies.Add(assembly);
        return this;
    }

    /// <summary>Replaces a type of event, snapshot, message, timer or effect. Readers get the new type; the stored data stays.</summary>
    /// <remarks>
    /// It serves entities, and the persistent actors, projections and queries of replicated journals. Upgrades can be chained. An entity
    /// that has a handler for the old type itself still gets such messages. A change of the upgrades outdates the entities' snapshots.
    /// </remarks>
    /// <example><code>Upgrade&lt;PricedV1, Priced&gt;(old => new Priced(old.Euros * 100))</code></example>
    /// <param name="upgrade">It runs for each read, also on several threads, and must always give the same result for a value.</param>
    /// <exception cref="ConfigurationException">
    /// A type lacks a <see cref="NameAttribute"/>, the old one has an upgrade already, the upgrades form a cycle, a reply changes,
    /// or the function is not deterministic. The start fails with it when the upgrade could never act.
    /// </exception>
    public ActorsBuilder Upgrade<TOld, TNew>(Func<TOld, TNew> upgrade) where TOld : notnull where TNew : notnull
    {
        ArgumentNullException.ThrowIfNull(upgrade);
        Upgrades.Add(NamedUpgrade.Of(upgrade));
        return AddNamedTypes(typeof(TOld).Assembly).AddNamedTypes(typeof(TNew).Assembly);
    }

    /// <summary>Changes how the types with a <see cref="NameAttribute"/> are written. They are strict by default.</summary>
    public ActorsBuilder ConfigureNamedTypes(Action<NamedTypeOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        configure(Names);
        return this;
    }

    /// <summary>Changes the node's options after the settings were read, for example to add a broadcast group.</summary>
    public ActorsBuilder ConfigureNode(Action<ReplicationOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        NodeSteps.Add((node, _) => configure(node));
        return this;
    }

    /// <summary>Changes the settings of the journal's groups.</summary>
    public ActorsBuilder ConfigureJournal(Func<GroupSettings, GroupSettings> with)
    {
        ArgumentNullException.ThrowIfNull(with);
        var earlier = Journal;
        Journal = earlier is null ? with : group => with(earlier(group));
        return this;
    }

    /// <summary>Makes calls of Akka.Hosting: for HOCON, serializers, singletons and other actors. Those start after the entities.</summary>
    public ActorsBuilder ConfigureAkka(Action<AkkaConfigurationBuilder> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return ConfigureAkka((akka, _) => configure(akka));
    }

    /// <inheritdoc cref="ConfigureAkka(Action{AkkaConfigurationBuilder})"/>
    public ActorsBuilder ConfigureAkka(Action<AkkaConfigurationBuilder, IServiceProvider> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        AkkaSteps.Add(configure);
        return this;
    }
}
