namespace Actors.Typed;

/// <summary>An effect of a committed command, as its handler gets it.</summary>
/// <param name="Value">The value that the state machine has emitted.</param>
/// <param name="Id">The same in each attempt, also after a move or a restore. No other effect has it.</param>
public sealed record Effect<TEffect>(TEffect Value, Guid Id)
{
    /// <summary>The key that was given to <c>Emit</c>, or null. It is the same when an effect is emitted again.</summary>
    public string? Key { get; init; }

    /// <summary>The shard key of the command; empty in a group.</summary>
    public string ShardKey { get; init; } = "";

    /// <summary>Counts the calls from 1. A restore sets it back, so even a first attempt may be a repetition.</summary>
    public int Attempt { get; init; } = 1;
}

/// <summary>Carries out the effects of a group or keyspace. Those of one shard key come one after the other, in their order.</summary>
/// <remarks>
/// A handler runs on its own threads, also after an <c>await</c>. After <c>ConfigureAwait(false)</c> or in <c>Task.Run</c>, it shares the
/// thread pool with the replicas, and the node raises the pool's minimum unless <c>ThreadPoolMinThreads</c> fixes it.
/// </remarks>
public interface IEffectHandler<TEffect>
{
    /// <summary>Called at least once for each effect. After an exception it is tried again, and later ones of its key wait.</summary>
    /// <param name="effect">Pass its key or id to the outside service, so that a repetition does no harm.</param>
    /// <param name="cancellation">Cancelled when the time is over, the claim lapses, or the node stops.</param>
    Task HandleAsync(Effect<TEffect> effect, CancellationToken cancellation);
}

/// <summary>As <see cref="IEffectHandler{TEffect}"/>, with a result that the state machine gets as a command, exactly once.</summary>
public interface IEffectHandler<TEffect, TCommand>
{
    /// <inheritdoc cref="IEffectHandler{TEffect}.HandleAsync"/>
    /// <returns>A command for the group or shard key of the effect; null for none.</returns>
    Task<TCommand?> HandleAsync(Effect<TEffect> effect, CancellationToken cancellation);
}
