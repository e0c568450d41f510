using System.Diagnostics;

namespace Actors.Flow;

/// <summary>The credit that this process gives each caller with its answers. Thread-safe.</summary>
/// <remarks>It shrinks while work piles up here. The calls then wait at their callers, where a refusal costs least.</remarks>
/// <param name="hasPoolBacklog">True when much work waits for a thread.</param>
internal sealed class NodeCredit(Func<bool> hasPoolBacklog, Func<long> memoryBytes)
{
    /// <summary>One reply of the largest size.</summary>
    public const int Least = 128 << 10;

    private const int ManyWorkItems = 1_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly long _start = Stopwatch.GetTimestamp();
    private long _step;
    private long _credit = FlowControl.MaxCredit;

    /// <summary>True when many entities wait for their recovery.</summary>
    public Func<bool> HasRecoveryBacklog { get; set; } = () => false;

    /// <summary>The connections of clients. They share half of <c>actors.memory</c>.</summary>
    public int Clients { get; set; }

    public long Current => At(Stopwatch.GetElapsedTime(_start));

    public static bool HasPoolBacklog() => ThreadPool.PendingWorkItemCount > ManyWorkItems;

    public long At(TimeSpan now)
    {
        var step = now.Ticks / Interval.Ticks;
        var passed = step == Volatile.Read(ref _step) ? 0 : step - Interlocked.Exchange(ref _step, step);
        if (passed <= 0)
            return Volatile.Read(ref _credit);
        var most = Math.Clamp(memoryBytes() / 2 / Math.Max(1, Clients), Least, FlowControl.MaxCredit);
        var next = hasPoolBacklog() || HasRecoveryBacklog() ? 0.6 * _credit : Math.Pow(1.2, passed) * _credit;
        Volatile.Write(ref _credit, (long)Math.Clamp(next, Least, most));
        return _credit;
    }
}
