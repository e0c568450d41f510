using Actors.Storage;

namespace Actors.Flow;

/// <summary>Refuses the asks of a member's own application while they would flood it. Thread-safe: a lost write does no harm.</summary>
/// <remarks>
/// A call of a local entity takes no credit, and a busy caller slows the journal for all nodes. The calls then wait in many short
/// queues, of which none looks overloaded. The thread pool shows such a flood.
/// </remarks>
/// <param name="waitingWork">The length of the thread pool's queue.</param>
internal sealed class NodeAdmission(long heapBytes, Func<long> waitingWork, TimeProvider time)
{
    /// <summary>What a work item or an open call may hold, with its reply.</summary>
    private const int BytesOfWork = 32 << 10;

    /// <summary>The length of the queue is slow to read, so only one call in so many reads it.</summary>
    private const int CallsPerLook = 16;

    /// <summary>After a flood, the limit of open calls doubles at this interval.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(2);

    private readonly long _maxWork = Math.Max(heapBytes / 16, 16 << 20) / BytesOfWork;
    private readonly long _maxOpenCalls = Math.Max(heapBytes / 8, 32 << 20) / Backlog.Overhead;
    private int _calls;
    private long _failedWhenIdle;
    private long _floodSeenAt;
    private int _longCalls;
    private volatile bool _isLimited;

    public NodeAdmission() : this(MemoryBudget.Available, () => ThreadPool.PendingWorkItemCount, TimeProvider.System)
    {
    }

    /// <param name="openCalls">Those of the whole process.</param>
    /// <param name="failedCalls">Those that have ended without a reply, since the start.</param>
    public bool Admits(int openCalls, long failedCalls)
    {
        if (++_calls % CallsPerLook == 0 && IsFlooded(failedCalls))
        {
            _floodSeenAt = time.GetTimestamp();
            _longCalls = openCalls;
            _isLimited = true;
        }

        return openCalls < _maxOpenCalls && (!_isLimited || openCalls < LimitAfterFlood(openCalls));
    }

    // One slow entity refuses thousands of calls at once. Their callers wait for a thread too, but that is no flood.
    private bool IsFlooded(long failedCalls)
    {
        var work = waitingWork();
        if (work <= _maxWork)
            _failedWhenIdle = failedCalls;
        return work - (failedCalls - _failedWhenIdle) > _maxWork;
    }

    // The first step drains the flood. The calls that stay open beyond it, such as long polls, must not keep the others out.
    private double LimitAfterFlood(int openCalls)
    {
        _longCalls = Math.Min(_longCalls, openCalls);
        var steps = Math.Floor(time.GetElapsedTime(_floodSeenAt) / Step);
        var limit = _maxWork * Math.Pow(2, steps);
        if (limit >= _maxOpenCalls)
            _isLimited = false;
        return steps == 0 ? limit : _longCalls + limit;
    }
}
