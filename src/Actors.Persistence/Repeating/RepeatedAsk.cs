using Actors.Hosting;
using Akka.Actor;

namespace Actors.Persistence;

/// <summary>One call of <c>AskRepeating</c>. It is the sender of all attempts, so a late reply to an earlier one counts.</summary>
internal sealed class RepeatedAsk<T> : FutureActorRef<T>
{
    private readonly ExtendedActorSystem _system;
    private readonly TaskCompletionSource<T> _reply;
    private volatile EntityFailedException? _transientFailure;
    private volatile bool _wasRepeated;

    public RepeatedAsk(ExtendedActorSystem system)
        : this(system, new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously))
    {
    }

    private RepeatedAsk(ExtendedActorSystem system, TaskCompletionSource<T> reply)
        : base(reply, system.Provider.TempPath(), system.Provider)
    {
        _system = system;
        _reply = reply;
    }

    public async Task<T> RunAsync(IActorRef recipient, object message, TimeSpan timeout, CancellationToken cancellation)
    {
        var ended = SystemEnd.Of(_system).Ended;
        if (ended.IsCancellationRequested)
            throw Unanswered("the request was not sent, because the actor system has ended");

        using var atEnd = ended.UnsafeRegister(static call => ((RepeatedAsk<T>)call!).OnSystemEnd(), this);
        Provider.RegisterTempActor(this, Path);
        try
        {
            recipient.Tell(message, this);
            AskRepeater.Of(_system).Add(_reply.Task, () => Repeat(recipient, message));
            return await _reply.Task.WaitAsync(timeout, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException e) when (e != _reply.Task.Exception?.InnerException)
        {
            var lastFailure = _transientFailure is { } failure ? $"; the last failure: {failure.Message}" : "";
            throw Unanswered($"Timeout after {timeout.TotalSeconds:F2} seconds{lastFailure}");
        }
        catch (Exception e) when (_wasRepeated)
        {
            e.With(FailureMark.MayBeApplied);
            throw;
        }
        finally
        {
            _reply.TrySetCanceled(CancellationToken.None);      // ends the repetitions
            Provider.UnregisterTempActor(Path);
        }
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is Status.Failure { Cause: EntityFailedException { IsTransient: true } failure })
            _transientFailure = failure;
        else
            base.TellInternal(message, sender);
    }

    private static AskTimeoutException Unanswered(string reason) => new AskTimeoutException(reason).With(FailureMark.Repeatable);

    private void OnSystemEnd() =>
        _reply.TrySetException(Unanswered("the actor system has ended before a reply came: the request may still take effect"));

    // A repetition that is sent after a refusal could count, although the caller hears that nothing was applied.
    private void Repeat(IActorRef recipient, object message)
    {
        _wasRepeated = true;
        Interlocked.MemoryBarrier();
        if (!_reply.Task.IsCompleted)
            recipient.Tell(message, this);
    }
}
