using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Persistence.Projections;

/// <summary>Projections of the replicated journal, in an application that is assembled with Akka.Hosting.</summary>
public static class ProjectionHosting
{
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
        return builder.WithFeatures(new ProjectionFeature<T>(name, source, settings));
    }

    /// <summary>The operations on the projections of an actor system that was started with <see cref="WithProjection"/>.</summary>
    public static ProjectionAdmin GetProjections(this ActorSystem system) => new(
        HostedProjections.Of(system).Control, SystemEnd.Of(system).Time, IHostedNode.Of(system).Projections,
        name => IDeclaresProjection.Find(system, name));

    /// <summary>Waits until a projection has the events that a persistent actor has stored before this call.</summary>
    /// <param name="system">The actor system of any node that has the projection.</param>
    /// <param name="name">The name of the projection.</param>
    /// <param name="persistenceId">The id of the actor.</param>
    /// <param name="timeout">Null for 10 s.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <exception cref="KeyNotFoundException">This node's program has no such projection.</exception>
    /// <exception cref="OperationFailedException">The time is up, or a group does not answer. The events stay stored.</exception>
    /// <exception cref="InvalidOperationException">The projection is of another class, or no event of the actor has its tag.</exception>
    public static Task WaitForProjectionAsync(
        this ActorSystem system, string name, string persistenceId, TimeSpan? timeout = null, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(persistenceId);
        var parts = HostedProjections.Of(system).PartsOf(name);
        return ProjectionWait.RunAsync(parts, persistenceId, timeout ?? ProjectionWait.DefaultTimeout, cancellation);
    }
}
