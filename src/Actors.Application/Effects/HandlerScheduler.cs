namespace Actors.Hosting;

/// <summary>Runs a handler of effects on threads of its own, also after each plain <c>await</c>. So the handler may block.</summary>
/// <remarks>
/// The thread pool runs the replicas and renews the claims, and it replaces a blocked thread only after about a second.
/// Here, the last idle thread starts a spare one before it takes a task. So a handler that never blocks needs only a few threads, and a
/// burst of calls does not make the pool wait for the start of threads.
/// </remarks>
/// <param name="maxThreads">While so many threads are busy, further tasks wait.</param>
/// <param name="idleTimeout">A thread ends when it has had no task for so long.</param>
internal sealed class HandlerScheduler(int maxThreads, TimeSpan idleTimeout) : TaskScheduler
{
    [ThreadStatic]
    private static bool IsHandlerThread;

    private readonly Queue<Task> _tasks = new();      // also the lock
    private int _threads;
    private int _idleThreads;       // with those that are starting

    public int ThreadCount => Volatile.Read(ref _threads);

    protected override void QueueTask(Task task)
    {
        lock (_tasks)
        {
            _tasks.Enqueue(task);
            Monitor.Pulse(_tasks);
        }

        EnsureIdleThread();
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => IsHandlerThread && TryExecuteTask(task);

    protected override IEnumerable<Task> GetScheduledTasks()
    {
        lock (_tasks)
            return [.. _tasks];
    }

    private void EnsureIdleThread()
    {
        lock (_tasks)
        {
            if (_idleThreads > 0 || _threads == maxThreads)
                return;
            _threads++;
            _idleThreads++;
        }

        try
        {
            new Thread(Run) { Name = "actors.effects", IsBackground = true }.UnsafeStart();
        }
        catch (OutOfMemoryException)
        {
            Retire();       // the system allows no more threads, so the task waits for a busy one
        }
    }

    private void Run()
    {
        IsHandlerThread = true;
        while (Take() is { } task)
        {
            EnsureIdleThread();
            TryExecuteTask(task);
            lock (_tasks)
                _idleThreads++;
        }
    }

    /// <summary>Null when the thread must end.</summary>
    private Task? Take()
    {
        lock (_tasks)
        {
            while (_tasks.Count == 0)
            {
                var hasTimedOut = !Monitor.Wait(_tasks, idleTimeout);
                if (hasTimedOut && _tasks.Count == 0)
                {
                    Retire();
                    return null;
                }
            }

            _idleThreads--;
            return _tasks.Dequeue();
        }
    }

    private void Retire()
    {
        lock (_tasks)
        {
            _threads--;
            _idleThreads--;
        }
    }
}
