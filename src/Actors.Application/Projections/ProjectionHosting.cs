using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Persistence.Projections;

/// <summary>The projections of a running application.</summary>
public static class ProjectionHosting
{
    /// <summary>The operations on the projections that <c>AddProjection</c> has declared.</summary>
    public static ProjectionAdmin GetProjections(this ActorSystem system)
    {
        var parts = HostParts.Of(system);
        return parts.ProjectionAdmins.Of(parts.Projections.Control, parts.End.Time);
    }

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
        var parts = HostParts.Of(system).Projections.PartsOf(name);
        return ProjectionWait.RunAsync(parts, persistenceId, timeout ?? ProjectionWait.DefaultTimeout, cancellation);
    }
}
