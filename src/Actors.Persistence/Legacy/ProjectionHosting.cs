using System.Collections.Concurrent;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Persistence.Projections;

/// <summary>Projections of the replicated journal, in an application that is assembled with Akka.Hosting.</summary>
public static class ProjectionHosting
{
    private static readonly TimeSpan DefaultWait = TimeSpan.FromSeconds(10);

    /// <summary>Runs a projection once in the cluster. Call it on every node. Adds the health check <c>projections</c>.</summary>
    /// <typeparam name="T">Its constructor may ask for services. The services get the typed group of a state machine.</typeparam>
    /// <param name="builder">The builder, after <c>WithReplicatedPersistence</c>.</param>
    /// <param name="name">The name of the projection, and of the group of a state machine. That group is added if it is missing.</param>
    /// <param name="source">The events.</param>
    /// <param name="settings">Null for the defaults.</param>
    /// <exception cref="ConfigurationException">The name or a setting is not valid.</exception>
    public static AkkaConfigurationBuilder WithProjection<T>(
        this AkkaConfigurationBuilder builder, string name, Source source, ProjectionSettings? settings = null) where T : class, IProjection
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(source);
        if (!Name.IsValid(name) || name is "projections" or "leases" or PluginSettings.FirstGroup || ReservedGroups.Contains(new(name)))
        {
            throw new ConfigurationException(
                $"'{name}' is no name for a projection: write 1 to {Name.MaxLength} of a-z, 0-9, '-', '_' and '.', beginning with a letter "
                + $"or digit. 'projections', 'leases', '{PluginSettings.FirstGroup}' and '{ReservedGroups.Prefix}*' are taken");
        }

        settings = (settings ?? new ProjectionSettings()).Validated(name);
        FeatureOf<ProjectionControl>(ProjectionControl.Group.Value).AddTo(builder);
        if (typeof(T).IsAssignableTo(typeof(IStateMachine)))
            FeatureOf<T>(name).AddTo(builder);
        return builder
            .WithHealthCheck("projections", (system, _, stop) => CheckAsync(system, stop), tags: ["replication"])
            .WithActors((system, _) => Projections.Of(system).Start<T>(name, source, settings));
    }

    /// <summary>The operations on the projections of an actor system that was started with <see cref="WithProjection"/>.</summary>
    public static ProjectionAdmin GetProjections(this ActorSystem system) =>
        new(Projections.Of(system).Control, SystemEnd.Of(system).Time, IHostedNode.Of(system).Projections);

    /// <summary>Waits until a projection has the events that a persistent actor has stored before this call.</summary>
    /// <param name="system">The actor system of any node that has the projection.</param>
    /// <param name="name">The name of the projection.</param>
    /// <param name="persistenceId">The id of the actor.</param>
    /// <param name="timeout">Null for 10 s.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <exception cref="KeyNotFoundException">This node's program has no such projection.</exception>
    /// <exception cref="OperationFailedException">The time is up, or a group does not answer. The events stay stored.</exception>
    public static Task WaitForProjectionAsync(
        this ActorSystem system, string name, string persistenceId, TimeSpan? timeout = null, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(persistenceId);
        return ProjectionWait.RunAsync(Projections.Of(system).PartsOf(name), persistenceId, timeout ?? DefaultWait, cancellation);
    }

    private static Task<HealthCheckResult> CheckAsync(ActorSystem system, CancellationToken stop) =>
        ProjectionHealth.CheckAsync(system.GetProjections(), stop);

    private static FeatureGroup FeatureOf<T>(string name) where T : class =>
        new(name, typeof(T), system => Projections.Of(system).Create<T>(), system => Projections.Of(system).GroupOf<T>(name));

    /// <summary>The projections of one actor system.</summary>
    private sealed class Projections(ExtendedActorSystem system) : IExtension
    {
        private readonly IHostedNode _host = IHostedNode.Of(system);
        private readonly Dictionary<string, IReplicatedGroup> _groups = [];
        private readonly ConcurrentDictionary<string, ProjectionParts> _started = [];
        private readonly string _clientName = $"client-{Random.Shared.Next():x8}";

        public IReplicatedGroup Control => GroupOf<ProjectionControl>(ProjectionControl.Group.Value);

        private IServiceProvider Services => DependencyResolver.For(system).Resolver.GetService<IServiceProvider>();

        public static Projections Of(ActorSystem system) => system.WithExtension<Projections, Id>();

        public IReplicatedGroup GroupOf<T>(string name)
        {
            lock (_groups)
                return _groups.GetValueOrDefault(name) ?? (_groups[name] = FindOrAdd<T>(new GroupId(name)));
        }

        public ProjectionParts PartsOf(string name) => _started.GetValueOrDefault(name)
            ?? throw new KeyNotFoundException($"this node has no projection '{name}'; {Nearest.Hint(name, [.. _started.Keys.Order()])}");

        public void Start<T>(string name, Source source, ProjectionSettings settings) where T : IProjection
        {
            if (_started.ContainsKey(name))
                throw new ConfigurationException($"the projection '{name}' appears twice: give each its own name");
            var plugins = new PluginSettings(system.Settings.Config);
            if (!plugins.Ids.Contains(source.Plugin))
            {
                throw new ConfigurationException(
                    $"projection '{name}': {source.Plugin} is no replicated journal: check the id, and call WithReplicatedPersistence()");
            }

            var (journals, projection) = (PersistenceGroups.Of(system), Create<T>());
            var worker = new ProjectionWorker(new ProjectionParts
            {
                Name = name,
                Node = _host.Node.Id.IsNone ? _clientName : _host.Node.Id.Value,
                Source = source,
                Settings = settings,
                Control = Control,
                Target = projection.TargetIn(projection is IStateMachine ? GroupOf<T>(name) : Control),
                Journal = journals.DataOf(source.Plugin).Settled,
                FindJournal = journals.DataOf(source.Plugin).FindAsync,
                KeepsDeletedEventsFor = plugins.KeepsDeletedEventsFor(source.Plugin),
                NewsOf = journals.NewsOf,
                Decode = new EventDecoder(system, source.Plugin).Decode,
                SkipObstacle = unreadable => SkipGuard.Obstacle(system, unreadable.TypeName),
                Time = _host.Node.Time,
                Random = Random.Shared,
                Log = Logging.GetLogger(system, typeof(T)),
            }, journals.Jobs);
            _started[name] = worker.Parts;
            if (projection is not IStateMachine && DesignTimeTools.Of(Services) is not null)
                return;     // it would write to the real database
            worker.Start();
            _host.Projections?.Add(name);
            ProjectionMeter.Observe(worker, journals.Jobs.Stopping);
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, $"projection-{name}", async () =>
            {
                await worker.LeaveAsync().ConfigureAwait(false);
                return Done.Instance;
            });
        }

        private IReplicatedGroup FindOrAdd<T>(GroupId id) => _host.Node.DescriptorOf(id)?.MachineType switch
        {
            null => _host.AddGroup(id, id.Value, () => (IStateMachine)Create<T>()!, same => same),
            var type when type.IsAssignableTo(typeof(T)) => _host.Node.Connect(id),
            var other => throw new ConfigurationException(
                $"group '{id}' has the state machine {other.Name}, but a projection needs it for {typeof(T).Name}: rename one"),
        };

        public T Create<T>() => ActivatorUtilities.CreateInstance<T>(Services);

        private sealed class Id : ExtensionIdProvider<Projections>
        {
            public override Projections CreateExtension(ExtendedActorSystem system) => new(system);
        }
    }
}
