using Actors.Replication;
using Actors.Replication.Client;

namespace Actors.Persistence;

/// <summary>Wakes the live queries that a change of the journal concerns. One watch of the group serves all queries of a node.</summary>
/// <param name="key">Limits the watch to the changes with this key; null for all.</param>
internal sealed class JournalNews(JournalClient journal, Jobs jobs, byte[]? key = null)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, HashSet<Listener>> _listeners = [];      // by topic
    private bool _isWatching;

    /// <summary>In a simulation, code that waits continues at once, as after an answer of the group.</summary>
    public static TaskCreationOptions ContinuationsOf(IReplicatedGroup group) =>
        (group as GroupHandle)?.Continuations ?? TaskCreationOptions.RunContinuationsAsynchronously;

    /// <summary>Listens for the changes of one of the <see cref="Topics"/>, until <paramref name="stop"/> is cancelled.</summary>
    public Listener Listen(int topic, CancellationToken stop)
    {
        var listener = new Listener(ContinuationsOf(journal.Group));
        lock (_lock)
        {
            (_listeners.GetValueOrDefault(topic) ?? (_listeners[topic] = [])).Add(listener);
            if (!_isWatching)
                jobs.Repeat($"wake the queries of {journal.Group.Id}", Pause, WatchAsync);
            _isWatching = true;
        }

        stop.Register(() => Remove(topic, listener));
        return listener;
    }

    private void Remove(int topic, Listener listener)
    {
        lock (_lock)
        {
            if (_listeners[topic].Remove(listener) && _listeners[topic].Count == 0)
                _listeners.Remove(topic);
        }

        listener.Wake();
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        var seen = await journal.PresentAsync().ConfigureAwait(false);
        Wake([]);       // waiting queries have perhaps read before this index
        var changes = journal.Group.WatchReplicaAsync(key ?? JournalMachine.News, seen, withPositions: false, stop);
        await foreach (var change in changes.ConfigureAwait(false))
            Wake(Topics.Decode(change.Payload));
    }

    private void Wake(List<int> topics)
    {
        lock (_lock)
        {
            var concerned = topics.Count == 0 ? _listeners.Values : topics.Where(_listeners.ContainsKey).Select(topic => _listeners[topic]);
            foreach (var listener in concerned.SelectMany(listeners => listeners).ToList())
                listener.Wake();
        }
    }

    /// <summary>The news for one query.</summary>
    internal sealed class Listener(TaskCreationOptions continuations)
    {
        private volatile TaskCompletionSource? _next;

        /// <summary>Ends at the next change. Call it before a read: then no change is missed between the read and the waiting.</summary>
        public Task NextAsync() => (_next = new TaskCompletionSource(continuations)).Task;

        public void Wake() => _next?.TrySetResult();
    }
}
