using Actors.EntityRuntime;
using Actors.Typed;

namespace Actors;

/// <summary>An event-sourced entity. The events, the reply, the messages and the timers of a request are stored in one write.</summary>
/// <remarks>Implement <see cref="IHandles{TRequest, TReply}"/> for each request, and add the class with <c>AddEntity</c>.</remarks>
/// <typeparam name="TState">It needs a <see cref="NameAttribute"/>, because snapshots store it.</typeparam>
public abstract class Entity<TState> : DurableEntity where TState : notnull
{
    internal override object Value
    {
        get => State;
        set => State = (TState)value;
    }

    /// <summary>The state after all recorded events. Only <see cref="Apply"/> may change it.</summary>
    protected TState State { get; private set; } = default!;

    /// <summary>A new state without events. The default calls the constructor that needs no arguments.</summary>
    /// <remarks>If entities share a mutable object through it, and one of them changes that, all of them fail.</remarks>
    protected virtual TState Initial => (TState)EntityClass.Of(GetType()).State.Create();

    internal override void Reset() => State = Initial;

    private protected override void ApplyToState(object change) =>
        State = Apply(State, change) ?? throw new InvalidOperationException($"{nameof(Apply)} has returned null: return the new state");

    internal override void Convert(object? snapshot, int version) => State = ConvertSnapshot(snapshot, version);

    /// <summary>Returns the state after an event. It also runs in each recovery, so it must do nothing else.</summary>
    protected abstract TState Apply(TState state, object change);

    /// <summary>Called only when old events are missing, so that the entity cannot replay them.</summary>
    /// <param name="snapshot">The snapshot that stands for those events; null if there is none.</param>
    /// <param name="version">Its <see cref="DurableEntity.Version"/>; 0 for that of an ordinary actor.</param>
    protected virtual TState ConvertSnapshot(object? snapshot, int version) => snapshot is TState state && version == 0 && Version == 1
        ? state
        : throw new InvalidOperationException(
            $"old events are missing: override {nameof(ConvertSnapshot)} for {snapshot?.GetType().Name ?? "null"} of version {version}");
}

/// <summary>An entity that calls outside services. Add their handler with <c>AddEffectHandler</c>, under the entity's name.</summary>
public abstract class Entity<TState, TEffect> : Entity<TState> where TState : notnull where TEffect : notnull
{
    /// <summary>Stores an effect with the request. Its handler is called at least once, and its result comes exactly once.</summary>
    /// <param name="effect">It needs a <see cref="NameAttribute"/>.</param>
    /// <param name="key">See <see cref="Effect{TEffect}.Key"/>.</param>
    protected void Emit(TEffect effect, string? key = null) => TurnFor().Emit(effect, key);
}
