using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Persistence;

/// <summary>Wakes live queries when the journal has changed. One watch of the group serves all queries of a node.</summary>
internal sealed class JournalNews(JournalClient journal, CancellationToken end)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private TaskCompletionSource _next = NewSignal();
    private bool _isWatching;

    /// <summary>Ends at the next change. Take it before a read: then no change is missed between the read and the waiting.</summary>
    public Task Next
    {
        get
        {
            lock (_lock)
            {
                if (!_isWatching)
                    _ = WatchAsync();
                _isWatching = true;
                return _next.Task;
            }
        }
    }

    private async Task WatchAsync()
    {
        while (!end.IsCancellationRequested)
        {
            try
            {
                var seen = await journal.PresentAsync().ConfigureAwait(false);
                Signal();       // waiting queries have perhaps read before this index
                await foreach (var _ in journal.Group.WatchAsync(JournalMachine.News, seen, end).ConfigureAwait(false))
                    Signal();
            }
            catch (Exception e) when (e is CompactedException or OperationFailedException)
            {
                // The group was away, or changed faster than the watch. Waiting queries read again.
            }
            catch (OperationCanceledException)
            {
                return;
            }

            await Task.Delay(Pause, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Signal()
    {
        TaskCompletionSource ended;
        lock (_lock)
            (ended, _next) = (_next, NewSignal());
        ended.SetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
