using System.Collections.Concurrent;

namespace Actors.Edge.Fetching;

/// <summary>The origins from which this edge gets no answer at all. Any thread may use it.</summary>
/// <param name="pause">After this time without a try, a path gets another one.</param>
internal sealed class DeadPaths(TimeSpan pause)
{
    /// <summary>A single miss may be a slow page.</summary>
    private const int MissesInRow = 2;

    private readonly ConcurrentDictionary<string, (int Misses, TimeSpan At)> _silent = [];

    public bool Contains(string origin, TimeSpan now) =>
        _silent.TryGetValue(origin, out var path) && path.Misses >= MissesInRow && now - path.At < pause;

    /// <summary>A dead path stays dead while it is tried, so that only one request waits for it.</summary>
    public void Tried(string origin, TimeSpan now)
    {
        if (_silent.TryGetValue(origin, out var path))
            _silent.TryUpdate(origin, (path.Misses, now), path);
    }

    public void Missed(string origin, TimeSpan now) =>
        _silent.AddOrUpdate(origin, (1, now), (_, path) => (Math.Min(path.Misses + 1, MissesInRow), now));

    public void Answered(string origin) => _silent.TryRemove(origin, out _);
}
