namespace Actors;

/// <summary>Gives the listeners of a topic their turns on the thread pool, in a round.</summary>
/// <remarks>
/// All listeners together have one item in the pool's queue, so a call waits for one turn, and not for one of each listener. The next turn
/// is queued before the present one runs, so a listener that blocks its thread holds up no other.
/// </remarks>
/// <param name="dispatch">Puts an item at the end of the pool's queue.</param>
internal sealed class ListenerScheduler(Action<IThreadPoolWorkItem> dispatch) : IThreadPoolWorkItem
{
    private readonly Lock _lock = new();
    private readonly Queue<TaskCompletionSource> _turns = new();

    public static ListenerScheduler OnThreadPool() => new(item => ThreadPool.UnsafeQueueUserWorkItem(item, preferLocal: false));

    /// <param name="turn">Its listener must continue on the thread that completes it.</param>
    public void Add(TaskCompletionSource turn)
    {
        lock (_lock)
        {
            _turns.Enqueue(turn);
            if (_turns.Count == 1)
                dispatch(this);
        }
    }

    public void Execute()
    {
        TaskCompletionSource turn;
        lock (_lock)
        {
            turn = _turns.Dequeue();
            if (_turns.Count > 0)
                dispatch(this);
        }

        turn.SetResult();
    }
}
