using System.Collections.Concurrent;
using Actors.Timing;

namespace Actors.Storage;

/// <summary>Shows other threads that a write has failed or hangs. Such a node still answers, but others must take its copies.</summary>
internal sealed class DiskWatch(IClock clock)
{
    /// <summary>The end of the fault in the status of each replica on such a node.</summary>
    public const string Stuck = "the disk takes no writes";

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly ConcurrentQueue<TimeSpan> _insertions = new();     // when each open one began
    private long _dueAt;
    private long _endedAt;      // a simulated write ends in the future of other actors

    public bool IsStuck => WriteIsStuck || (_insertions.TryPeek(out var began) && clock.Elapsed - began > Patience);

    private bool WriteIsStuck =>
        clock.Elapsed.Ticks is var now && now < Volatile.Read(ref _endedAt) && now > Volatile.Read(ref _dueAt);

    public void WriteBegins(TimeSpan now)
    {
        Volatile.Write(ref _dueAt, (now + Patience).Ticks);
        Volatile.Write(ref _endedAt, long.MaxValue);
    }

    public void InsertionBegins(TimeSpan now) => _insertions.Enqueue(now);

    public void InsertionEnds() => _insertions.TryDequeue(out _);

    public void WriteSucceeds() => Volatile.Write(ref _endedAt, clock.Elapsed.Ticks);
}
