using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors;

/// <summary>Lets a <see cref="StateMachine{TCommand, TReply}"/> get a command for each event and erasure, exactly once.</summary>
/// <typeparam name="TEntity">The class of the entities.</typeparam>
/// <typeparam name="TCommand">The command of the state machine.</typeparam>
[SuppressMessage("Design", "CA1033:Interface methods should be callable by child types", Justification = "The methods are internal.")]
public interface IProjection<TEntity, TCommand> : IEntityProjection where TEntity : DurableEntity where TCommand : class
{
    /// <inheritdoc cref="IProjection{TCommand}.CommandOf"/>
    TCommand? CommandOf(ProjectedEvent change);

    IProjectionTarget IProjection.TargetIn(IReplicatedGroup group) =>
        MachineTarget.Of(this, group, envelope => CommandOf((ProjectedEvent)envelope.Event));

    Type IEntityProjection.Entity => typeof(TEntity);
}

/// <summary>A <see cref="DatabaseProjection"/> of the events and erasures of one class of entities.</summary>
/// <param name="database">Opens the connections.</param>
[SuppressMessage("Design", "CA1033:Interface methods should be callable by child types", Justification = "The method is internal.")]
public abstract class DatabaseProjection<TEntity>(DbDataSource database) : DatabaseProjection(database), IEntityProjection
    where TEntity : DurableEntity
{
    Type IEntityProjection.Entity => typeof(TEntity);

    /// <inheritdoc cref="DatabaseProjection.HandleAsync"/>
    protected abstract Task HandleAsync(IReadOnlyList<ProjectedEvent> changes, DbTransaction transaction, CancellationToken cancellation);

    /// <inheritdoc/>
    protected sealed override Task HandleAsync(
        IReadOnlyList<EventEnvelope> events, DbTransaction transaction, CancellationToken cancellation) =>
        HandleAsync([.. events.Select(envelope => (ProjectedEvent)envelope.Event)], transaction, cancellation);
}

/// <summary>An <see cref="AtLeastOnceProjection"/> of the events and erasures of one class of entities.</summary>
[SuppressMessage("Design", "CA1033:Interface methods should be callable by child types", Justification = "The method is internal.")]
public abstract class AtLeastOnceProjection<TEntity> : AtLeastOnceProjection, IEntityProjection where TEntity : DurableEntity
{
    Type IEntityProjection.Entity => typeof(TEntity);

    /// <summary>Handles one event. A repetition has the same id and number.</summary>
    protected abstract Task HandleAsync(ProjectedEvent change, CancellationToken cancellation);

    /// <inheritdoc/>
    protected sealed override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(envelope);
        return HandleAsync((ProjectedEvent)envelope.Event, cancellation);
    }
}
