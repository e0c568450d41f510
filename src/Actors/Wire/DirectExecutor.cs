using Akka.Configuration;
using Akka.Dispatch;

namespace Actors.Wire;

/// <summary>Runs an actor on the thread that sent it a message, instead of waking another thread.</summary>
/// <remarks>
/// <para>
/// A message from another node passes through four actors before it reaches a replica, and an answer through three. Each of them runs only a few instructions,
/// but waking a thread costs ten microseconds or more. Run one after the other on one thread, these actors cost almost nothing.
/// </para>
/// <para>
/// Messages that an actor sends while it runs are handled after it, not within it, so the stack stays flat. After <see cref="MaxInTurn"/> runs, the thread
/// gives the rest to the thread pool, because it usually belongs to the network or the disk. For the same reason, only actors that never block may use this
/// executor.
/// </para>
/// </remarks>
internal sealed class DirectExecutor(string id) : ExecutorService(id)
{
    private const int MaxInTurn = 64;

    [ThreadStatic]
    private static Queue<IRunnable>? Waiting;     // runs that were added while this thread was running another one; otherwise null

    [ThreadStatic]
    private static Queue<IRunnable>? Spare;

    public override void Execute(IRunnable run)
    {
        if (Waiting is { } waiting)
        {
            waiting.Enqueue(run);
            return;
        }

        using var cork = Cork.Begin();
        waiting = Waiting = Spare ??= new Queue<IRunnable>();
        try
        {
            run.Run();
            for (var turns = 1; turns < MaxInTurn && waiting.TryDequeue(out var next); turns++)
                next.Run();
        }
        finally
        {
            Waiting = null;
            while (waiting.TryDequeue(out var next))
                ThreadPool.UnsafeQueueUserWorkItem(static rest => rest.Run(), next, preferLocal: false);
        }
    }

    public override void Shutdown()
    {
    }
}

/// <summary>The type that the configuration of a dispatcher names as its executor.</summary>
internal sealed class DirectExecutorConfigurator(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new DirectExecutor(id);
}
