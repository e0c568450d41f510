namespace Actors.Timing;

/// <summary>The task of a request to an actor. It also completes when the actor system ends, because no actor answers after that.</summary>
internal sealed class PendingCall<T>
{
    private readonly TaskCompletionSource<T> _done;
    private readonly T _resultAtEnd;
    private readonly CancellationTokenRegistration _atEnd;

    /// <param name="resultAtEnd">The result when no actor has completed the call, not even as it stopped.</param>
    /// <param name="ended">Cancelled when the actors have stopped.</param>
    public PendingCall(T resultAtEnd, TaskCreationOptions continuations, CancellationToken ended)
    {
        _done = new TaskCompletionSource<T>(continuations);
        _resultAtEnd = resultAtEnd;
        _atEnd = ended.UnsafeRegister(static call => ((PendingCall<T>)call!).End(), this);
    }

    public Task<T> Task => _done.Task;

    public void Complete(T result)
    {
        _atEnd.Unregister();
        _done.TrySetResult(result);
    }

    private void End() => _done.TrySetResult(_resultAtEnd);
}
