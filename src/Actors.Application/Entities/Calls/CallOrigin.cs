using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Actors.Persistence.EntityStore;
using Actors.Transactions;
using Akka.Actor;

namespace Actors.EntityRuntime;

/// <summary>What the asks of a handler inherit from its request.</summary>
/// <param name="entity">Such as <c>Cart 'ann'</c>.</param>
/// <param name="request">The same in each run of the handler.</param>
/// <param name="callers">The entities that wait for this one.</param>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "It has no timer.")]
internal sealed class CallOrigin(string entity, RequestId request, IReadOnlyList<string> callers)
{
    /// <summary>A request must fit a frame. The timeout ends a cycle that stays hidden among more.</summary>
    private const int MaxWaiters = 16;

    private ImmutableHashSet<string> _waiters = [];
    private AskTokens? _tokens;
    private CancellationTokenSource? _interruption;

    public RequestId Request => request;

    public AskTokens Tokens => LazyInitializer.EnsureInitialized(ref _tokens, () => new AskTokens(entity, request));

    public CallerContext Context { get; init; } = CallerContext.Empty;

    /// <summary>Null unless the handler runs in a transaction.</summary>
    public TransactionScope? Transaction { get; set; }

    /// <summary>True when the handler has asked an <see cref="Entity{TState}"/> outside of a transaction.</summary>
    public bool HasAskedEntity => _tokens is not null && Transaction is null;

    /// <summary>True when the handler has asked an entity or written to a group, which may have changed by that.</summary>
    public bool HasAsked { get; private set; }

    public bool HaveAsksSwapped => _tokens is { HaveSwapped: true } && Transaction is null;

    /// <inheritdoc cref="AskTokens.Mismatch"/>
    public Exception? Mismatch => _tokens?.Mismatch;

    /// <summary>True when an ask can get no answer, because its region has stopped. Nothing of this run may count then.</summary>
    public bool HasLostRegion { get; private set; }

    /// <summary>Cancelled when the node's shutdown can wait no longer for the handler.</summary>
    public CancellationToken Interruption => LazyInitializer.EnsureInitialized(ref _interruption).Token;

    /// <summary>True when the turn has stopped waiting for its handler. Nothing of this run is stored then.</summary>
    public bool WasInterrupted { get; set; }

    /// <summary>True when the stop of this node has ended the turn, so that it must run again elsewhere.</summary>
    public bool WasCutOff => HasLostRegion || WasInterrupted;

    public void NoteAsk() => HasAsked = true;

    /// <summary>Does nothing unless the handler has begun to wait.</summary>
    public void Interrupt() => _ = Volatile.Read(ref _interruption)?.CancelAsync();

    /// <summary>A node stops all its regions at once. A handler that waited for its timeout would hold up the move of its shard.</summary>
    /// <exception cref="InvalidOperationException">The region has stopped.</exception>
    public void RequireRunning(IActorRef region)
    {
        if (region is not ActorRefWithCell { Underlying.IsTerminated: true })
            return;
        HasLostRegion = true;
        throw new InvalidOperationException("this node stops, so the handler runs again on another one");
    }

    /// <summary>Notes a request of other entities that waits behind this handler. Repetitions carry that news around a cycle.</summary>
    public void AddWaiters(IReadOnlyList<string> waiters) => ImmutableInterlocked.Update(ref _waiters, known => known.Union(waiters));

    /// <summary>The entities that wait for the target if this handler asks it. This entity is the last.</summary>
    /// <exception cref="InvalidOperationException">The target is one of them.</exception>
    public List<string> CallersOf(string target)
    {
        List<string> chain = [.. callers, entity];
        if (chain.Contains(target))
            throw Cycle($"{string.Join(" asks ", chain)} asks {target}");
        return _waiters.Contains(target)
            ? throw Cycle($"{entity} asks {target}, which waits for {entity}")
            : [.. _waiters.Except(chain).Take(MaxWaiters), .. chain];

        static InvalidOperationException Cycle(string text) => new($"a cycle of asks: {text}: use Send for one of them");
    }

    /// <summary>Call it before the handler runs again because its asks have swapped.</summary>
    public void BeginNextRun() => _tokens = Tokens.ForNextRun();
}
