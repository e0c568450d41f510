using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using System.Runtime.Serialization;
using Actors.EntityRuntime;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Transactions;

/// <summary>Why a run must begin again.</summary>
internal enum Conflict
{
    /// <summary>It has made way for an older one, or has lost an entity.</summary>
    Yielded,

    /// <summary>An entity that it has read has changed.</summary>
    Outdated,
}

/// <summary>The asks of one handler in a transaction. They run one at a time, and their answers add up to its parts.</summary>
/// <param name="inherited">The kept turns of the handlers above this one.</param>
/// <param name="releaseLate">Gets the parts of an ask whose answer has come after the end.</param>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "It has no timer.")]
internal sealed class TransactionScope(RunInfo run, IReadOnlyDictionary<long, long> inherited, Action<List<TransactionPart>> releaseLate)
{
    /// <summary>Both limits include the root.</summary>
    public const int MaxChanged = 100, MaxParts = 1_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, TransactionPart> _parts = [];
    private readonly ConcurrentQueue<FailedAsk> _failedAsks = [];
    private CancellationTokenSource? _interruption;
    private Task _lastAsk = Task.CompletedTask;
    private Task? _call;
    private bool _mustYield;
    private volatile bool _hasEnded;

    public RunInfo Run => run;

    /// <summary>True when it takes no further ask or answer. The next three properties no longer change then.</summary>
    public bool HasEnded => _hasEnded;

    public Conflict? Conflict { get; private set; }

    /// <summary>What has ended the whole run, even if a handler has caught it; usually null.</summary>
    public Exception? Failure { get; private set; }

    public IReadOnlyCollection<TransactionPart> Parts => _parts.Values;

    /// <param name="send">Sends the ask, and repeats it.</param>
    /// <param name="failureOf">Gets an answer that is no reply.</param>
    /// <param name="cancellation">It stops only an ask that is not sent yet, because the entity may have a draft of any other.</param>
    public Task<TReply> AskAsync<TReply>(
        Func<TransactionAsk, Task<EntityAnswer>> send, Func<EntityAnswer, Exception> failureOf, Func<EntityAnswer, TReply> read,
        CancellationToken cancellation)
    {
        var reply = new TaskCompletionSource<TReply>();
        var done = new TaskCompletionSource();
        _ = RunAsync(earlier: Interlocked.Exchange(ref _lastAsk, done.Task));
        return reply.Task;

        async Task RunAsync(Task earlier)
        {
            await earlier.ConfigureAwait(false);
            try
            {
                cancellation.ThrowIfCancellationRequested();
                var answer = await ExchangeAsync(send).ConfigureAwait(false);
                Take(answer, failureOf);
                var value = answer.Kind is AnswerKind.Replied ? read(answer) : throw failureOf(answer);
                done.SetResult();
                reply.SetResult(value);
            }
            catch (Exception e)
            {
                _failedAsks.Enqueue(new FailedAsk(e));
                done.SetResult();
                reply.SetException(e);
            }
        }
    }

    /// <summary>The task of an ask that cannot be sent.</summary>
    public Task<TReply> FailAsync<TReply>(Exception failure)
    {
        _failedAsks.Enqueue(new FailedAsk(failure));
        return Task.FromException<TReply>(failure);
    }

    /// <summary>Call it when the handler has returned. It throws the failure of an ask that nobody has awaited.</summary>
    public async ValueTask WaitForAsksAsync()
    {
        while (Volatile.Read(ref _lastAsk) is { IsCompleted: false } last)
            await last.ConfigureAwait(false);
        if (_failedAsks.FirstOrDefault(ask => !ask.WasAwaited) is { } lost)
            ExceptionDispatchInfo.Throw(lost.Failure);
    }

    /// <summary>An older run waits for this one. A handler that asks nothing more may finish, because it waits for nobody.</summary>
    public void Yield()
    {
        lock (_lock)
        {
            _mustYield = true;
            if (_call is { IsCompleted: false })
                EndIn(Transactions.Conflict.Yielded);
        }
    }

    /// <summary>Call it after the handler's turn. An open ask is given up.</summary>
    public void Close()
    {
        lock (_lock)
            End(failure: null);
    }

    private async Task<EntityAnswer> ExchangeAsync(Func<TransactionAsk, Task<EntityAnswer>> send)
    {
        Task<EntityAnswer> call;
        lock (_lock)
        {
            if (_mustYield)
                EndIn(Transactions.Conflict.Yielded);
            RequireOpen();
            _interruption ??= new CancellationTokenSource();
            _call = call = send(new TransactionAsk(run, Turn: Random.Shared.NextInt64(1, long.MaxValue), KeptTurns()));
        }

        await ((Task)call).WaitAsync(_interruption.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (_hasEnded)
                _ = ReleaseLateAsync(call);
            else if (!call.IsCompletedSuccessfully)
                End(UnansweredFailure(call.Exception?.InnerException));
            else
                call.Result.Parts?.ForEach(Add);
            RequireOpen();
        }

        return await call.ConfigureAwait(false);
    }

    // The entity may have a draft of the ask, so no handler can go on without it.
    private static Exception UnansweredFailure(Exception? cause) => cause as SerializationException as Exception
        ?? new OperationFailedException(
            Outcome.Unavailable, $"nothing of the transaction is stored: {cause?.Message}");

    private async Task ReleaseLateAsync(Task<EntityAnswer> call)
    {
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (call.IsCompletedSuccessfully && (await call.ConfigureAwait(false)).Parts is { } parts)
            releaseLate(parts);
    }

    private void Take(EntityAnswer answer, Func<EntityAnswer, Exception> failureOf)
    {
        lock (_lock)
        {
            if (answer.Kind is AnswerKind.Conflict)
                EndIn(Enum.Parse<Conflict>(answer.Reason));
            else if (answer.EndsRun)
                End(failureOf(answer));
            else if (_parts.Count >= MaxChanged && WhyTooLarge() is { } reason)
                End(new CommandRejectedException($"{reason}: use Send for the others"));
            RequireOpen();
        }
    }

    private string? WhyTooLarge()
    {
        if (_parts.Count >= MaxParts)
            return $"a transaction may read {MaxParts} entities";
        return _parts.Values.Count(part => part.HasDraft) >= MaxChanged ? $"a transaction may change {MaxChanged} entities" : null;
    }

    // A read, or a turn that was left out, keeps the earlier draft.
    private void Add(TransactionPart part)
    {
        var id = part.Id;
        var known = _parts.GetValueOrDefault(id);
        if (known is not null && known.Stored.Version != part.Stored.Version)
            EndIn(Transactions.Conflict.Outdated);
        var keepsDraft = known is { HasDraft: true } && !part.HasDraft;
        if (!keepsDraft || _hasEnded)
            _parts[id] = part;
    }

    private Dictionary<long, long> KeptTurns()
    {
        Dictionary<long, long> turns = new(inherited);
        foreach (var part in _parts.Values.Where(part => part.HasDraft))
            turns[TransactionAsk.HashOf(part.Stored.PersistenceId)] = part.Turn;
        return turns;
    }

    private void EndIn(Conflict conflict)
    {
        if (_hasEnded)
            return;
        Conflict = conflict;
        End(new OperationFailedException(Outcome.Unavailable, "the transaction has met another one, and runs again"));
    }

    private void End(Exception? failure)
    {
        if (_hasEnded)
            return;
        Failure = failure;
        _hasEnded = true;
        if (_call is { IsCompleted: false })
            _ = _interruption!.CancelAsync();
    }

    private void RequireOpen()
    {
        if (_hasEnded)
            throw Failure ?? new InvalidOperationException("the transaction has ended, so this ask is not sent: await each task");
    }

    /// <summary>A task does not tell whether its exception was observed. But an <c>await</c> adds to the stack trace.</summary>
    private sealed class FailedAsk(Exception failure)
    {
        private readonly string? _trace = failure.StackTrace;

        public Exception Failure => failure;

        public bool WasAwaited => failure.StackTrace != _trace;
    }
}
