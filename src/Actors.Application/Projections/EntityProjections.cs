using System.Data.Common;
using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors;

/// <summary>Lets a <see cref="StateMachine{TCommand, TReply}"/> get a command for each event and erasure, exactly once.</summary>
/// <typeparam name="TEntity">The class of the entities.</typeparam>
/// <typeparam name="TCommand">The command of the state machine.</typeparam>
public interface IProjection<TEntity, TCommand> : IEntityProjection where TEntity : DurableEntity where TCommand : class
{
    /// <inheritdoc cref="IProjection{TCommand}.CommandOf"/>
    TCommand? CommandOf(ProjectedEvent change);
}

/// <summary>A <see cref="DatabaseProjection"/> of the events and erasures of one class of entities.</summary>
/// <param name="database">Opens the connections.</param>
public abstract class DatabaseProjection<TEntity>(DbDataSource database) : DatabaseProjection(database), IEntityProjection
    where TEntity : DurableEntity
{
    /// <inheritdoc cref="DatabaseProjection.HandleAsync"/>
    protected abstract Task HandleAsync(IReadOnlyList<ProjectedEvent> changes, DbTransaction transaction, CancellationToken cancellation);

    /// <inheritdoc/>
    protected sealed override Task HandleAsync(
        IReadOnlyList<EventEnvelope> events, DbTransaction transaction, CancellationToken cancellation) =>
        HandleAsync([.. events.Select(envelope => (ProjectedEvent)envelope.Event)], transaction, cancellation);
}

/// <summary>An <see cref="AtLeastOnceProjection"/> of the events and erasures of one class of entities.</summary>
public abstract class AtLeastOnceProjection<TEntity> : AtLeastOnceProjection, IEntityProjection where TEntity : DurableEntity
{
    /// <summary>Handles one event. A repetition has the same id and number.</summary>
    protected abstract Task HandleAsync(ProjectedEvent change, CancellationToken cancellation);

    /// <inheritdoc/>
    protected sealed override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(envelope);
        return HandleAsync((ProjectedEvent)envelope.Event, cancellation);
    }
}
