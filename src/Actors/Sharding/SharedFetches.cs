using Actors.Replication;
using Actors.Storage;

namespace Actors.Sharding;

/// <summary>The reads of keys that are on their way to another region. Readers of the same key wait for one read.</summary>
/// <param name="time">Measures the age of an answer, from the moment at which its read began.</param>
internal sealed class SharedFetches(TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<byte[], Fetch> _open = new(BytesComparer.Instance);

    /// <summary>Calls <paramref name="fetch"/>, or waits for an earlier call with the same key and time-out.</summary>
    public async Task<GroupReply> GetAsync(byte[] key, TimeSpan? timeout, Func<Task<GroupReply>> fetch)
    {
        var own = new Fetch(timeout, []);
        if (JoinOrOpen(key, own) is { } shared)
            return await shared.ConfigureAwait(false);
        var (asked, reply) = (time.GetTimestamp(), new GroupReply(Outcome.Unavailable, default, 0, default, "the read of the key has failed"));
        try
        {
            return reply = await fetch().ConfigureAwait(false) with { Age = time.GetElapsedTime(asked) };
        }
        finally
        {
            Close(key, own);
            own.Waiting.ForEach(reader => reader.SetResult(reply));
        }
    }

    // Each reader gets a task of its own. With one task for all, the runtime would continue them on other threads, which a simulation cannot repeat.
    private Task<GroupReply>? JoinOrOpen(byte[] key, Fetch own)
    {
        lock (_lock)
        {
            if (_open.TryAdd(key, own) || _open[key].Timeout != own.Timeout)
                return null;
            var reader = new TaskCompletionSource<GroupReply>();
            _open[key].Waiting.Add(reader);
            return reader.Task;
        }
    }

    private void Close(byte[] key, Fetch own)
    {
        lock (_lock)
        {
            if (ReferenceEquals(_open.GetValueOrDefault(key), own))
                _open.Remove(key);
        }
    }

    private sealed record Fetch(TimeSpan? Timeout, List<TaskCompletionSource<GroupReply>> Waiting);
}
