using Actors.EntityRuntime;
using Akka.Actor;

namespace Actors.Persistence.Projections;

/// <summary>Waits until a projection has the events of one entity.</summary>
internal static class EntityProjectionWait
{
    /// <inheritdoc cref="ProjectionHosting.WaitForProjectionAsync" path="/exception"/>
    public static Task RunAsync(ActorSystem system, string projection, string persistenceId, TimeSpan? timeout, CancellationToken stop) =>
        ProjectionWait.RunAsync(
            HostedProjections.Of(system).PartsOf(projection), storedIn: EntityHost.Of(system).Journal.Settled, persistenceId,
            timeout ?? ProjectionWait.DefaultTimeout, stop);
}
