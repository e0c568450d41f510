namespace Actors.Persistence;

/// <summary>The writes and deletions that a journal plugin has under way, by persistence id.</summary>
/// <remarks>An actor that restarts recovers at once. Without waiting, it would miss its last write and use that number again.</remarks>
internal sealed class PendingChanges
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task> _changes = [];

    /// <summary>Ends when all changes of <paramref name="id"/> that have begun have ended. It never fails.</summary>
    public async Task EndedAsync(string id)
    {
        Task? changes;
        lock (_lock)
            changes = _changes.GetValueOrDefault(id);
        await (changes ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Notes a change that has begun, and waits for it.</summary>
    public async Task TrackAsync(string id, Task change)
    {
        Task all;
        lock (_lock)
            _changes[id] = all = _changes.TryGetValue(id, out var earlier) ? Task.WhenAll(earlier, change) : change;
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (_changes.GetValueOrDefault(id) == all)
                _changes.Remove(id);
        }

        await change.ConfigureAwait(false);
    }
}
