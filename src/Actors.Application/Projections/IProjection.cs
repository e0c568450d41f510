using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Actors.Replication;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>An <see cref="IProjection{TCommand}"/>, a <see cref="DatabaseProjection"/> or an <see cref="AtLeastOnceProjection"/>.</summary>
/// <remarks>All slices on a node call the same object, and may do so at the same time.</remarks>
public interface IProjection
{
    /// <param name="group">The group of a state machine, or else the group <c>projections</c>.</param>
    /// <remarks>If the generic interfaces implemented it, a class with two of them would get a compiler error about this member.</remarks>
    internal IProjectionTarget TargetIn(IReplicatedGroup group) => ProjectionForm.Of(GetType()).MachineTargetOf(this, group);
}

/// <summary>A projection that gets the events of one class of entities, and hears of their erasures.</summary>
public interface IEntityProjection : IProjection;

/// <summary>Lets a <see cref="StateMachine{TCommand, TReply}"/> get a command for each event, exactly once.</summary>
public interface IProjection<TCommand> : IProjection where TCommand : class
{
    /// <summary>The command for an event, or null to pass over it. This runs outside of the group, so it cannot use the state.</summary>
    /// <remarks>An event's commands must fit into <c>max-command-bytes</c>. Those of a batch share one <c>Context.Index</c>.</remarks>
    TCommand? CommandOf(EventEnvelope envelope);
}

/// <summary>Changes an SQL database exactly once for each event. The offset is in its table <c>actors_projections</c>.</summary>
/// <param name="database">Opens the connections.</param>
[SuppressMessage("Design", "CA1033:Interface methods should be callable by child types", Justification = "The method is internal.")]
public abstract class DatabaseProjection(DbDataSource database) : IProjection
{
    IProjectionTarget IProjection.TargetIn(IReplicatedGroup group) => new DatabaseTarget(database, HandleAsync, ClearAsync, IsTransient);

    /// <summary>Makes the changes for some events. Do not commit: the offset is written in the same transaction.</summary>
    protected abstract Task HandleAsync(IReadOnlyList<EventEnvelope> events, DbTransaction transaction, CancellationToken cancellation);

    /// <summary>Empties the read model for a rebuild.</summary>
    protected abstract Task ClearAsync(DbTransaction transaction, CancellationToken cancellation);

    /// <summary>True if a failure is not the event's fault. The event then comes again without limit, and is never skipped.</summary>
    /// <remarks>
    /// By default, these are the time-outs, deadlocks and lost connections of PostgreSQL, MySQL, SQL Server and SQLite, a group's
    /// outcomes <c>Unavailable</c>, <c>Overloaded</c> and <c>Expired</c>, a full <see cref="RequestMemory"/>, and the time-out of
    /// <c>AskRepeating</c>. <c>Unknown</c> and the time-out of a plain <c>Ask</c> are not transient, because each retry could apply the
    /// command again.
    /// </remarks>
    protected virtual bool IsTransient(Exception failure) => TransientFailures.Include(failure);
}

/// <summary>Handles each event at least once. The cluster keeps the offset, so the last batch may come again after a failure.</summary>
[SuppressMessage("Design", "CA1033:Interface methods should be callable by child types", Justification = "The method is internal.")]
public abstract class AtLeastOnceProjection : IProjection
{
    IProjectionTarget IProjection.TargetIn(IReplicatedGroup group) =>
        new HandlerTarget(new OffsetsInGroup(group), HandleAsync, ClearAsync, IsTransient);

    /// <summary>Handles one event. A repetition has the same persistence id and sequence number.</summary>
    protected abstract Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation);

    /// <summary>Called before a rebuild repeats all events.</summary>
    protected virtual Task ClearAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <inheritdoc cref="DatabaseProjection.IsTransient"/>
    protected virtual bool IsTransient(Exception failure) => TransientFailures.Include(failure);
}
