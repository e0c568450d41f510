using System.Collections.Concurrent;

namespace Actors.Edge.Fetching;

/// <summary>The origins from which this edge gets no answer at all. Any thread may use it.</summary>
internal sealed class DeadPaths
{
    /// <summary>A single miss may be a lost packet.</summary>
    private const int MissesInRow = 2;

    private readonly ConcurrentDictionary<string, (int Misses, TimeSpan At, TimeSpan Pause)> _silent = [];

    public string[] All(TimeSpan now) => [.. _silent.Keys.Where(origin => Contains(origin, now))];

    public bool Contains(string origin, TimeSpan now) =>
        _silent.TryGetValue(origin, out var path) && path.Misses >= MissesInRow && now - path.At < path.Pause;

    public bool HasMissed(string origin) => _silent.ContainsKey(origin);

    /// <summary>A dead path stays dead while it is tried, so that only one request waits for it.</summary>
    public void Tried(string origin, TimeSpan now)
    {
        if (_silent.TryGetValue(origin, out var path))
            _silent.TryUpdate(origin, path with { At = now }, path);
    }

    /// <param name="pause">After this time without a try, the path gets another one.</param>
    public void Missed(string origin, TimeSpan now, TimeSpan pause) =>
        _silent.AddOrUpdate(origin, (1, now, pause), (_, path) => (Math.Min(path.Misses + 1, MissesInRow), now, pause));

    public void Answered(string origin) => _silent.TryRemove(origin, out _);
}
