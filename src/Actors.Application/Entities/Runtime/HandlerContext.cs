using System.Runtime.CompilerServices;

namespace Actors.EntityRuntime;

/// <summary>Sees the <c>async void</c> lambdas of one handler, as in <c>ForEach(async …)</c>. They report to their context.</summary>
/// <remarks>Without a context, nobody would wait for such a lambda, and its exception would end the process.</remarks>
internal sealed class HandlerContext(EntityTurn turn) : SynchronizationContext
{
    /// <summary>A library may start an <c>async void</c> method that never ends, and that must not fail the handler.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private TaskCompletionSource? _idle;
    private int _operations;

    private Task Idle => Volatile.Read(ref _idle)?.Task ?? Task.CompletedTask;

    /// <summary>Waits until no such lambda runs, and each exception of one has reached the turn.</summary>
    public ConfiguredTaskAwaitable WaitForLambdasAsync() => Idle.WaitAsync(MaxWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public override SynchronizationContext CreateCopy() => this;

    public override void OperationStarted()
    {
        lock (_lock)
        {
            if (_operations++ == 0)
                _idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    public override void OperationCompleted()
    {
        lock (_lock)
        {
            if (--_operations == 0)
                _idle!.SetResult();
        }
    }

    // A lambda posts its exception, and completes at once. So a post counts as an operation while a lambda runs.
    public override void Post(SendOrPostCallback d, object? state)
    {
        var isCounted = !Idle.IsCompleted;
        if (isCounted)
            OperationStarted();
        ThreadPool.QueueUserWorkItem(_ => Run(d, state, isCounted));
    }

    private void Run(SendOrPostCallback callback, object? state, bool isCounted)
    {
        SetSynchronizationContext(this);
        try
        {
            callback(state);
        }
        catch (Exception e)
        {
            turn.OnStrayException(e);
        }
        finally
        {
            SetSynchronizationContext(null);
            if (isCounted)
                OperationCompleted();
        }
    }
}
