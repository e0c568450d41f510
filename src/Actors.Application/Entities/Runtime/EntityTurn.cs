using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Text;
using Actors.Hosting.NamedTypes;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Timing;
using Actors.Typed;
using Akka.Persistence.Journal;

namespace Actors.EntityRuntime;

/// <summary>Takes what a handler does: for the journal, or for a test.</summary>
internal interface ITurnOutput
{
    void Record(object change);

    void Erase();

    void Send(SentMessage message);

    /// <param name="delay">The least time after the commit, by the clocks of the journal.</param>
    void Schedule(ScheduledTimer timer, TimeSpan delay);

    void Cancel(string name);

    void Emit(object effect, string? key);
}

/// <summary>One run of a handler. A task that outlives it cannot reach the next one.</summary>
internal sealed class EntityTurn(DurableEntity entity, ITurnOutput output, Upgrades upgrades) : CausedWrites
{
    private const string OnlyInHandlers =
        "Record, Send, Schedule, Context and the like work only while a handler runs: await its tasks, and keep them out of Apply";

    /// <summary>A key in the data of an exception.</summary>
    private const string LoggedKey = "Actors.IsLogged";

    private readonly Lock _lock = new();        // the tasks of one handler may run in parallel
    private readonly DurableEntity _entity = entity;
    private ExceptionDispatchInfo? _failure;
    private HandlerResources? _resources;
    private string? _request;
    private bool _isApplying;
    private bool _isErased;
    private volatile bool _hasEnded;

    /// <summary>Null outside of a handler.</summary>
    public static new EntityTurn? Current => OfThisFlow is { _hasEnded: false } turn ? turn : null;

    /// <summary>The turn that has started this code, also after its end.</summary>
    public static EntityTurn? OfThisFlow => CausedWrites.Current as EntityTurn;

    public required DateTimeOffset WallTime { get; init; }

    public required CallerContext Context { get; init; }

    /// <summary>Null in a test that has given none.</summary>
    public required IServiceProvider? Services { get; init; }

    public Upgrades Upgrades => upgrades;

    public required MutationCheck Mutations { get; init; }

    /// <summary>Null in a test without a host.</summary>
    public CallOrigin? Origin { get; init; }

    /// <summary>Gets the state after a handler that has changed it; null when that has ended with an erasure.</summary>
    public Action<object?>? Index { get; set; }

    /// <summary>True when <c>Apply</c> has run, so that a mutable state may have changed.</summary>
    public bool HasApplied { get; private set; }

    private bool IsInApply => _isApplying && _lock.IsHeldByCurrentThread;

    /// <param name="method">The method of the entity that needs the turn.</param>
    public static EntityTurn Of(DurableEntity entity, string method)
    {
        var turn = OfThisFlow?._entity == entity ? OfThisFlow : null;
        if (turn is { _hasEnded: true })
            throw turn.LateCall(method);
        if (turn is { IsInApply: false })
            return turn;
        var failure = new InvalidOperationException(OnlyInHandlers);
        if (turn is null)
            entity.LogStray($"{method} was called outside of a handler, and is lost", failure);
        throw failure;
    }

    public static bool IsLogged(Exception failure) => failure.Data.Contains(LoggedKey);

    public static object Untagged(object change) => change is Tagged tagged ? tagged.Payload : change;

    /// <summary>Returns the reply, or throws what the handler throws.</summary>
    public async ValueTask<object?> RunAsync(object message)
    {
        MakeCurrent();
        Context.MakeCurrent();
        _request = message.GetType().Name;
        try
        {
            Mutations.BeginTurn(_entity.Value);
            var reply = await LimitAsync(CallHandlerAsync(message)).ConfigureAwait(false);
            End();
            _failure?.Throw();
            if (HasApplied)
                Index?.Invoke(_isErased ? null : _entity.Value);
            Mutations.RequireUnchanged(_entity.Value);
            return reply;
        }
        finally
        {
            End();
            _ = _resources?.EndAsync(_entity.LogStray);
        }
    }

    /// <summary>Takes an exception that nobody awaits. It fails the turn, or is logged after its end.</summary>
    public void OnStrayException(Exception failure)
    {
        lock (_lock)
        {
            if (!_hasEnded)
            {
                _failure ??= ExceptionDispatchInfo.Capture(failure);
                return;
            }
        }

        if (!IsLogged(failure))
            _entity.LogStray($"its handler of {_request} has left code behind that has thrown: await each task", failure);
    }

    public void Record(object change)
    {
        change = change is Tagged tagged
            ? new Tagged(UnionType.UnwrapRequired(tagged.Payload, nameof(change)), tagged.Tags)
            : UnionType.UnwrapRequired(change);
        using var scope = Enter();
        Mutations.RequireUnchanged(_entity.Value);
        output.Record(change);
        _isErased = false;
        try
        {
            _isApplying = true;
            HasApplied = true;
            _entity.Replay(upgrades.ToNewest(Untagged(change)));        // as a recovery will
        }
        catch (Exception e)
        {
            _failure = ExceptionDispatchInfo.Capture(e);        // the event would fail each recovery, even if the handler catches this
            throw;
        }
        finally
        {
            _isApplying = false;
        }

        Mutations.OnApplied(_entity.Value);
    }

    public void Erase()
    {
        using var scope = Enter();
        Mutations.RequireUnchanged(_entity.Value);
        HasApplied = true;
        _entity.Reset();
        output.Erase();
        _isErased = true;
        Mutations.OnApplied(_entity.Value);
    }

    public IServiceProvider HandlerServices()
    {
        using var scope = Enter();
        return (_resources ??= new HandlerResources(Services)).OpenScope();
    }

    public CancellationToken HandlerCancellation()
    {
        using var scope = Enter();
        return (_resources ??= new HandlerResources(Services)).Cancellation;
    }

    public void Send(Type target, string id, object message)
    {
        message = UnionType.UnwrapRequired(message);
        var other = EntityClass.Of(target);
        other.RequireHandlerFor(message, upgrades);
        using var scope = Enter();
        output.Send(new SentMessage(target, IdTypes.Normalize(target.Name, other.IdType, id), message));
    }

    public void Schedule(ScheduledTimer timer, TimeSpan delay)
    {
        RequireName(timer.Name, "name of a timer");
        timer = timer with { Message = UnionType.UnwrapRequired(timer.Message, "message") };
        EntityClass.Of(_entity.GetType()).RequireHandlerFor(timer.Message, upgrades);
        using var scope = Enter();
        output.Schedule(timer, delay);
    }

    public void Cancel(string name)
    {
        RequireName(name, "name of a timer");
        using var scope = Enter();
        output.Cancel(name);
    }

    public void Emit(object effect, string? key)
    {
        effect = UnionType.UnwrapRequired(effect);
        RequireName(key ?? "", "key of an effect");
        using var scope = Enter();
        output.Emit(effect, key);
    }

    protected override void RequireMayWrite()
    {
        if (Origin?.Transaction is not null && !_hasEnded)
            throw new InvalidOperationException("a transaction cannot take a command or a published message back: emit an effect for it");
    }

    private static void RequireName(string? text, string what)
    {
        if (text is null || Encoding.UTF8.GetByteCount(text) > KeyValueLimits.MaxKeyBytes)
            throw new CommandRejectedException($"the {what} must be a text of at most {KeyValueLimits.MaxKeyBytes} bytes");
    }

    // An async method restores the context of its caller when it returns or waits.
    private async ValueTask<object?> CallHandlerAsync(object message)
    {
        var handler = EntityClass.Of(_entity.GetType()).HandlerOf(message);
        var context = new HandlerContext(this);
        SynchronizationContext.SetSynchronizationContext(context);
        var reply = await handler(_entity, message).ConfigureAwait(false);
        await context.WaitForLambdasAsync();
        if (Origin?.Transaction is { } transaction)
            await transaction.WaitForAsksAsync().ConfigureAwait(false);
        return UnionType.Unwrap(reply);
    }

    private async ValueTask<object?> LimitAsync(ValueTask<object?> work)
    {
        if (work.IsCompleted || Debugger.IsAttached)
            return await work.ConfigureAwait(false);
        var handler = work.AsTask();
        var interruption = Origin?.Interruption ?? CancellationToken.None;
        await ((Task)handler).WaitAsync(_entity.TimeLimit, interruption).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (handler.IsCompleted)
            return await handler.ConfigureAwait(false);
        Origin?.WasInterrupted = interruption.IsCancellationRequested;
        throw new TimeoutException($"it has not ended within its HandlerTimeout of {_entity.TimeLimit}: use an effect for slow work");
    }

    private void End()
    {
        lock (_lock)
            _hasEnded = true;
    }

    private InvalidOperationException LateCall(string method)
    {
        var logged = ExceptionDispatchInfo.SetCurrentStackTrace(new InvalidOperationException(OnlyInHandlers));
        _entity.LogStray($"{method} was called after its handler of {_request} had ended, and is lost: await each task", logged);
        return new InvalidOperationException(OnlyInHandlers) { Data = { [LoggedKey] = true } };
    }

    private Lock.Scope Enter([CallerMemberName] string method = "")
    {
        var scope = _lock.EnterScope();
        if (!_hasEnded)
            return scope;
        scope.Dispose();
        throw LateCall(method);
    }
}
