using Actors.EntityRuntime;

namespace Actors.Persistence.Projections;

/// <summary>Waits until a projection has the events of one entity.</summary>
internal sealed class EntityProjectionWait(HostedProjections projections, EntityHost entities)
{
    /// <inheritdoc cref="ProjectionHosting.WaitForProjectionAsync" path="/exception"/>
    public Task RunAsync(string projection, Type entity, string id, TimeSpan? timeout, CancellationToken stop) =>
        ProjectionWait.RunAsync(
            projections.PartsOf(projection), storedIn: entities.Journal.Settled, entities.ClassOf(entity).PersistenceIdOf(id),
            timeout ?? ProjectionWait.DefaultTimeout, stop);
}
