namespace Actors.Hosting;

/// <summary>Raises the minimum of the thread pool by one for each of its threads that runs a handler's code at the moment.</summary>
/// <remarks>
/// A handler leaves its <see cref="HandlerScheduler"/> with <c>ConfigureAwait(false)</c> or <c>Task.Run</c>, and may block then.
/// Its execution context follows it there, so an <see cref="AsyncLocal{T}"/> sees each thread that enters or leaves its code.
/// The pool ignores this class when the application has fixed its minimum with <c>ThreadPoolMinThreads</c>.
/// </remarks>
internal static class PoolCompensation
{
    /// <summary>A parallel loop takes every thread that it can get, so it must not get them without end.</summary>
    private const int MaxThreadsPerCall = 4;

    private static readonly AsyncLocal<Call?> Current = new(OnSwitch);
    private static readonly Lock Lock = new();
    private static int Added;
    private static int LastMinimum;
    private static int OwnMinimum;      // of the application

    /// <summary>Covers the rest of the calling async method, and all work that it starts.</summary>
    public static void BeginCall() => Current.Value = new Call();

    private static void OnSwitch(AsyncLocalValueChangedArgs<Call?> change)
    {
        if (!Thread.CurrentThread.IsThreadPoolThread)
            return;
        lock (Lock)
        {
            change.PreviousValue?.Count(-1);
            change.CurrentValue?.Count(1);
            ThreadPool.GetMinThreads(out var minimum, out var ports);
            if (minimum != LastMinimum)
                OwnMinimum = minimum;
            var wanted = OwnMinimum + Added;
            LastMinimum = ThreadPool.SetMinThreads(wanted, ports) ? wanted : minimum;
        }
    }

    private sealed class Call
    {
        private int _threads;

        public void Count(int change)
        {
            Added -= Math.Min(_threads, MaxThreadsPerCall);
            _threads += change;
            Added += Math.Min(_threads, MaxThreadsPerCall);
        }
    }
}
