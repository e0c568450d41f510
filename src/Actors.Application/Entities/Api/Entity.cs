using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Actors.EntityRuntime;
using Actors.Typed;
using Akka.Persistence.Journal;

namespace Actors;

/// <summary>An event-sourced entity. The events, the reply, the messages and the timers of a request are stored in one write.</summary>
/// <remarks>Implement <see cref="IHandles{TRequest, TReply}"/> for each request, and add the class with <c>AddEntity</c>.</remarks>
/// <typeparam name="TState">It needs a <see cref="NameAttribute"/>, because snapshots store it.</typeparam>
public abstract class Entity<TState> : DurableEntity where TState : notnull
{
    private static readonly bool IsUnion = UnionType.Is(typeof(TState));

    internal override object Value
    {
        get => IsUnion ? UnionType.Unwrap(State)! : State;
        set => State = UnionType.Wrap<TState>(value);
    }

    /// <summary>The state after all recorded events. Only <see cref="Apply"/> may change it.</summary>
    protected TState State { get; private set; } = default!;

    /// <summary>A new state without events. The default calls the constructor that needs no arguments.</summary>
    /// <remarks>If entities share a mutable object through it, and one of them changes that, all of them fail.</remarks>
    protected virtual TState Initial => (TState)EntityClass.Of(GetType()).State.Create();

    internal override void Reset() => State = Required(Initial, nameof(Initial));

    private protected override void ApplyToState(object change) => State = Required(Apply(State, change), nameof(Apply));

    internal override void Convert(object? snapshot, int version) =>
        State = Required(ConvertSnapshot(snapshot, version), nameof(ConvertSnapshot));

    /// <summary>Returns the state after an event. It also runs in each recovery, so it must do nothing else.</summary>
    protected abstract TState Apply(TState state, object change);

    /// <summary>Called only when old events are missing, so that the entity cannot replay them.</summary>
    /// <param name="snapshot">The snapshot that stands for those events; null if there is none.</param>
    /// <param name="version">Its <see cref="DurableEntity.Version"/>; 0 for that of an ordinary actor.</param>
    protected virtual TState ConvertSnapshot(object? snapshot, int version)
    {
        if (version == 0 && Version == 1 && UnionType.TryWrap<TState>(snapshot, out var state))
            return state;
        throw new InvalidOperationException(
            $"old events are missing: override {nameof(ConvertSnapshot)} for {snapshot?.GetType().Name ?? "null"} of version {version}");
    }

    private static TState Required(TState state, string source)
    {
        var isMissing = state is null || (IsUnion && UnionType.Unwrap(state) is null);
        return isMissing ? throw new InvalidOperationException($"{source} has returned null: return the new state") : state!;
    }

    /// <summary>An entity that declares its events. The compiler names each one that a <c>switch</c> in <c>Apply</c> forgets.</summary>
    /// <typeparam name="TEvent">
    /// A union, a closed class, or the only event. The journal stores each event under its own <see cref="NameAttribute"/>.
    /// </typeparam>
    [SuppressMessage("Design", "CA1034:Nested types should not be visible", Justification = "The second parameter is that of effects.")]
    public abstract class WithEvents<TEvent> : Entity<TState> where TEvent : notnull
    {
        /// <inheritdoc cref="Entity{TState}.Apply"/>
        protected abstract TState Apply(TState state, TEvent change);

        /// <inheritdoc/>
        protected sealed override TState Apply(TState state, object change)
        {
            ArgumentNullException.ThrowIfNull(change);
            return UnionType.TryWrap<TEvent>(change, out var declared)
                ? Apply(state, declared)
                : throw new InvalidOperationException($"{change.GetType().Name} is no {typeof(TEvent).Name}: add it, or an Upgrade to one");
        }

        /// <summary>Applies an event to the state now, and stores it with the request.</summary>
        /// <param name="change">The event.</param>
        /// <param name="tags">For Akka's queries by tag.</param>
        protected void Record(TEvent change, params ReadOnlySpan<string> tags) =>
            base.Record(tags.IsEmpty ? change : new Tagged(change, tags.ToArray()));

        /// <summary>Keeps other events from the untyped method of the base class.</summary>
        [Obsolete("this is none of the entity's events: add it to the type in WithEvents", error: true)]
        [EditorBrowsable(EditorBrowsableState.Never)]
        [OverloadResolutionPriority(-1)]
        protected new void Record(object change) => base.Record(change);
    }
}

/// <summary>An entity that calls outside services. Add their handler with <c>AddEffectHandler</c>, under the entity's name.</summary>
public abstract class Entity<TState, TEffect> : Entity<TState> where TState : notnull where TEffect : notnull
{
    /// <summary>Stores an effect with the request. Its handler is called at least once, and its result comes exactly once.</summary>
    /// <param name="effect">It needs a <see cref="NameAttribute"/>.</param>
    /// <param name="key">See <see cref="Effect{TEffect}.Key"/>.</param>
    protected void Emit(TEffect effect, string? key = null) => TurnFor().Emit(effect, key);

    /// <inheritdoc cref="Entity{TState}.WithEvents{TEvent}"/>
    [SuppressMessage("Design", "CA1034:Nested types should not be visible", Justification = "The second parameter is that of effects.")]
    public new abstract class WithEvents<TEvent> : Entity<TState>.WithEvents<TEvent> where TEvent : notnull
    {
        /// <inheritdoc cref="Entity{TState, TEffect}.Emit"/>
        protected void Emit(TEffect effect, string? key = null) => TurnFor().Emit(effect, key);
    }
}
