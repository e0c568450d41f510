using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Actors.EntityRuntime;
using Actors.Replication;
using Actors.Typed;

namespace Actors;

/// <summary>The part of an <see cref="Entity{TState}"/> that does not depend on its state. Derive from that class.</summary>
public abstract class DurableEntity
{
    private string? _id;
    private Action<string, Exception>? _logStray;

    private protected DurableEntity()
    {
    }

    internal abstract object Value { get; set; }

    internal int StateVersion => Version;

    /// <summary>A field of the application's class that <c>Apply</c> has changed, or that is too large to tell; usually null.</summary>
    internal string? FieldChangedByApply { get; private set; }

    internal TimeSpan TimeLimit => HandlerTimeout;

    /// <summary>An asynchronous handler that takes longer counts as one that has thrown. Default 30 s.</summary>
    protected virtual TimeSpan HandlerTimeout => TimeSpan.FromSeconds(30);

    /// <summary>The id of this entity. A constructor that needs it takes it as a parameter.</summary>
    protected string Id => _id ?? throw new InvalidOperationException($"a constructor cannot use {nameof(Id)}: give it a parameter");

    /// <summary>A higher one outdates the snapshots. A change of the code does that by itself, but one of a setting does not.</summary>
    protected virtual int Version => 1;

    /// <summary>The time of the request. In the handler of a timer, it is never before the timer's time.</summary>
    protected DateTimeOffset WallTime => TurnFor().WallTime;

    /// <summary>Who has asked. A message, a timer, a return and a result have the context of the request that has caused them.</summary>
    protected CallerContext Context => TurnFor().Context;

    /// <summary>The services of a scope that ends with this handler. Those of the constructor last as long as the object.</summary>
    protected IServiceProvider HandlerServices => TurnFor().HandlerServices();

    /// <summary>Cancelled after the <see cref="HandlerTimeout"/>, and when the handler has ended.</summary>
    protected CancellationToken HandlerCancellation => TurnFor().HandlerCancellation();

    /// <param name="logStray">Takes what happens after a handler has ended, and so reaches no caller.</param>
    internal void Attach(string id, Action<string, Exception>? logStray = null)
    {
        _id = id;
        _logStray = logStray;
    }

    internal void LogStray(string problem, Exception cause) => _logStray?.Invoke(problem, cause);

    internal abstract void Reset();

    internal void Replay(object change)
    {
        var watch = FieldChangedByApply is null ? EntityClass.Of(GetType()).Fields.Watch(this) : null;
        try
        {
            ApplyToState(change);
        }
        finally
        {
            FieldChangedByApply ??= watch?.FindChanged();
        }
    }

    internal abstract void Convert(object? snapshot, int version);

    internal void Return(ReturnedMessage message) => OnReturned(message);

    private protected abstract void ApplyToState(object change);

    private protected EntityTurn TurnFor([CallerMemberName] string method = "") => EntityTurn.Of(this, method);

    /// <summary>Refuses the request, so that nothing of it is stored. It always throws, and may also follow a <c>throw</c>.</summary>
    /// <param name="reason">The caller gets it, or the sender of a message.</param>
    /// <exception cref="CommandRejectedException">Always.</exception>
    [DoesNotReturn]
    protected static Exception Refuse(string reason) => throw new CommandRejectedException(reason);

    /// <summary>Removes all events so far, the snapshots, the timers and the stored replies. The state is reset at once.</summary>
    /// <remarks>Messages and effects are still delivered, but their returns and results are dropped. Later events stay.</remarks>
    protected void Erase() => TurnFor().Erase();

    /// <summary>Applies an event to the state now, and stores it with the request. Akka's <c>Tagged</c> gives it tags.</summary>
    protected void Record(object change) => TurnFor().Record(change);

    /// <summary>Sends a message to another entity, exactly once. Messages to the same entity keep their order.</summary>
    /// <exception cref="InvalidOperationException">That entity has no handler for the message, or was not added.</exception>
    protected void Send<TEntity>(string id, object message) where TEntity : DurableEntity =>
        TurnFor().Send(typeof(TEntity), id, message);

    /// <inheritdoc cref="Send{TEntity}(string, object)"/>
    protected void Send<TEntity>(Guid id, object message) where TEntity : DurableEntity => Send<TEntity>(IdTypes.TextOf(id), message);

    /// <inheritdoc cref="Send{TEntity}(string, object)"/>
    protected void Send<TEntity>(long id, object message) where TEntity : DurableEntity => Send<TEntity>(IdTypes.TextOf(id), message);

    /// <summary>Gives this entity a message after a delay, exactly once. It replaces the timer with the same name.</summary>
    /// <remarks><see cref="Timeout.InfiniteTimeSpan"/> cancels the timer.</remarks>
    protected void Schedule(string name, TimeSpan delay, object message)
    {
        var now = TurnFor().WallTime;
        if (delay == Timeout.InfiniteTimeSpan)
            Cancel(name);
        else if (delay > DateTimeOffset.MaxValue - now)
            Schedule(name, DateTimeOffset.MaxValue, message);
        else
            TurnFor().Schedule(new ScheduledTimer(name, now + delay, message), delay);
    }

    /// <summary>Gives this entity a message at a time, exactly once. It replaces the timer with the same name.</summary>
    protected void Schedule(string name, DateTimeOffset time, object message) =>
        TurnFor().Schedule(new ScheduledTimer(name, time, message), delay: TimeSpan.Zero);

    /// <summary>Removes a timer, also one that is due and has not been handled.</summary>
    protected void Cancel(string name) => TurnFor().Cancel(name);

    /// <summary>Called as a handler when the target has refused a message. Undo the sender's part here.</summary>
    /// <param name="message">The message, after its upgrades.</param>
    /// <param name="reason">The target's reason.</param>
    /// <exception cref="CommandRejectedException">Parks the return for an operator. That is the default.</exception>
    protected virtual void OnReturned(object message, string reason) =>
        Refuse($"{GetType().Name} does not override {nameof(OnReturned)}, and has got: {reason}");

    /// <summary>Override this one instead to learn the target too. The default calls the other overload.</summary>
    protected virtual void OnReturned(ReturnedMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        OnReturned(TurnFor().Upgrades.ToNewest(message.Read<object>()), message.Reason);
    }
}
